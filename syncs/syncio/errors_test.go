package syncio_test

import (
	"net/http"
	"path"
	"strings"
	"testing"

	"godwit/storage/backend/s3/s3test"
	"godwit/syncs/plan"
	"godwit/transfer/errcode"
)

func TestUnreadableObjectFailsAlone(t *testing.T) {
	for _, destination := range []string{"file", "s3"} {
		p := newPair(t, "s3", destination)
		for _, name := range []string{"archived", "encrypted", "plain"} {
			p.from.put(name, "x")
		}
		p.fake.SetFaults(func(c s3test.Call) s3test.Fault {
			if c.Op != "GetObject" && c.Op != "CopyObject" {
				return s3test.Fault{}
			}
			return map[string]s3test.Fault{
				"archived":  {Status: http.StatusForbidden, Code: "InvalidObjectState"},
				"encrypted": {Status: http.StatusBadRequest, Code: "KMS.DisabledException"},
			}[path.Base(c.Name)]
		})
		p.run("archived=store.archived", "encrypted=store.key_unusable", "plain=new")

		p.spec.SkipArchived = true
		p.run("archived=skipped", "encrypted=store.key_unusable")
		large := plan.Entry{Path: "large", Action: plan.Copy, Source: p.index[0].Source}
		must(t, p.FinishFailed(t.Context(), &large, errcode.Errorf(errcode.StoreArchived, "archived")))
		var counts plan.Counts
		counts.Count(&p.index[0], p.number)
		counts.Count(&large, p.number)
		if counts.SkippedArchived != 2 {
			t.Errorf("the counts are %+v", counts)
		}
		if p.ConcernsRun(t.Context(), errcode.Errorf(errcode.StoreDenied, "one large file is protected")) {
			t.Error("a protected large file ends the run")
		}

		p.fake.SetFaults(nil)
		p.run("archived=new", "encrypted=new")
	}
}

func TestFailedBackupNamesTheArchivedObject(t *testing.T) {
	p := newPair(t, "file", "s3")
	p.spec.BackupDir = p.to.beside("backup").URL()
	p.from.put("f", "new")
	p.to.put("f", "the old one")
	p.fake.SetFaults(func(c s3test.Call) s3test.Fault {
		if strings.Contains(c.Op, "Copy") {
			return s3test.Fault{Status: http.StatusForbidden, Code: "InvalidObjectState"}
		}
		return s3test.Fault{}
	})
	p.run("f=store.archived")
	if err := p.index[0].Err; !strings.Contains(err.Message, "bucket/to/f is archived") {
		t.Errorf("got %v", err)
	}
}
