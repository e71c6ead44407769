//go:build integration || race

package systemtest

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"godwit/node/config"
	"godwit/node/nodetest"
	pb "godwit/protos/godwit/v1"
	"godwit/storage/backend/s3/s3test"
)

// refusesEverywhere checks that a place is refused in every field that can name a file or object.
func (p *parity) refusesEverywhere(place, server, code string) {
	p.Helper()
	there := &pb.Endpoint{Url: place}
	web := &pb.Endpoint{Url: server}
	file := &pb.Endpoint{Url: "file://" + p.file("copy")}
	form := &pb.Upload{Form: &pb.Form{Parts: []*pb.FormPart{{Name: "f", Source: there}}}}
	for field, want := range map[string]*pb.Transfer{
		"destination":      {Source: web, Destination: there},
		"source of a copy": {Source: there, Destination: file},
		"body":             {Source: web, Destination: file, Method: "POST", BodySource: there},
		"upload":           {Direction: pb.Transfer_UPLOAD, Source: there, Destination: web},
		"form":             {Direction: pb.Transfer_UPLOAD, Upload: form, Destination: web},
	} {
		if _, err := p.c.Create(p.ctx, want, false); err == nil || !strings.Contains(err.Error(), code) {
			p.Errorf("%s as %s: %v, want %s", place, field, err, code)
		}
	}
	_, err := p.c.Inspect(p.ctx, &pb.InspectSourceRequest{Transfer: &pb.Transfer{Source: there}})
	p.refused(err, code)
}

func TestStateInS3IsOutOfReach(t *testing.T) {
	fake := s3test.NewFake(t)
	t.Setenv("AWS_ACCESS_KEY_ID", s3test.AccessKey)
	t.Setenv("AWS_SECRET_ACCESS_KEY", s3test.SecretKey)
	server := newOrigin(t).URL("/f")
	p := newParityAlone(t, func(c *config.Config) { c.StateStore = "s3://state/godwit?endpoint=" + fake.Endpoint })
	for _, form := range []string{
		"state/@/x", "state//@/x", "state/./@/x", "state/results/../@/x", "state/../@/x", "state/@/../x", "other/../state/@/x",
		"state/%2F@/x", "state/%252e/@%2fx", "state/%2e/@/100%", `state/@\x`, `state/a\..\@/x`, "state/a%5C..%5C@/x",
		"STATE/@/x",
	} {
		for _, prefix := range []string{"godwit", "GODWIT", "%67odwit", "godwit-spool"} {
			p.refusesEverywhere("s3://"+strings.Replace(form, "@", prefix, 1), server, "key.reserved")
		}
	}

	// The place must not be accepted as a spooled source, because such a source is deleted with its
	// transfer.
	_, err := p.c.Create(p.ctx, &pb.Transfer{
		Direction: pb.Transfer_UPLOAD, Upload: &pb.Upload{Spooled: true},
		Source: &pb.Endpoint{Url: `s3://state/godwit-spool/..\godwit\cluster`}, Destination: &pb.Endpoint{Url: server},
	}, false)
	p.refused(err, "path.denied")

	for i, beside := range []string{"state/godwit2/x", "state/results/godwit/x", "state//x", "bucket/godwit/x"} {
		p.add(&pb.Transfer{Id: fmt.Sprint("t", i), Source: &pb.Endpoint{Url: server}, Destination: &pb.Endpoint{Url: "s3://" + beside}})
	}
}

func TestStateBelowAFileRootIsOutOfReach(t *testing.T) {
	server := newOrigin(t).URL("/f")
	p := newParity(t, func(c *config.Config) { c.FileRoots = append(c.FileRoots, c.DataDir) })
	data := p.cfg.DataDir
	if err := os.Symlink("state/spool", filepath.Join(data, "link")); err != nil {
		t.Fatal(err)
	}
	for _, path := range []string{"state", "state/x", "/state//x", "./state/new/x", "state/spool/x", "link/x", "link/new/x", "secrets.key"} {
		p.refusesEverywhere("file://"+data+"/"+path, server, "path.denied")
	}
	p.add(&pb.Transfer{Source: &pb.Endpoint{Url: server}, Destination: &pb.Endpoint{Url: "file://" + data + "/state2/x"}})
}

func TestFileRootInsideTheStateFolder(t *testing.T) {
	o := newOrigin(t)
	p := newParity(t, func(c *config.Config) { c.StateStore = "dir://" + filepath.Dir(c.FileRoots[0]) })
	p.create(p.spec("t", o.URL("/f")))
	p.completed("t", o)
}

// newParityWithDenied returns a node, and the address of a listener to which it may not connect.
func newParityWithDenied(t *testing.T) (*parity, string) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.2:0")
	if err != nil {
		t.Skip("there is no second loopback address:", err)
	}
	t.Cleanup(func() { _ = l.Close() })
	return newParity(t, func(c *config.Config) { c.EgressAllow = []string{"127.0.0.1"} }), l.Addr().String()
}

func TestRulesApplyToTasksOfWarmSets(t *testing.T) {
	p, denied := newParityWithDenied(t)
	list := newShelf(t, nil).URL + "/list"
	for code, group := range map[string]*pb.CompletionGroup{
		"egress.denied": {Webhook: &pb.Webhook{Url: "https://" + denied + "/hook"}},
		"path.denied": {Submit: &pb.SubmitTemplate{Transfer: &pb.Transfer{
			Source: &pb.Endpoint{Url: list}, Destination: &pb.Endpoint{Url: "file://" + p.state + "/spool/{name}"},
		}}},
	} {
		_, err := p.c.CreateWarmSet(p.ctx, &pb.WarmSet{Name: "w", CompletionGroup: group, Download: &pb.Transfer{
			Source: &pb.Endpoint{Url: list}, Destination: &pb.Endpoint{Url: "file://" + p.root + "/warm"},
		}})
		p.refused(err, code)
	}
}

// The template passes the access rules, but after the member's name is filled in, the destination
// is in the spool.
func TestRulesApplyAfterExpansion(t *testing.T) {
	o := newOrigin(t)
	p := newParity(t, func(c *config.Config) { c.FileRoots = append(c.FileRoots, c.DataDir) })
	nodetest.Must(p.c.CreateCompletionGroup(p.ctx, &pb.CompletionGroup{Id: "g", Submit: &pb.SubmitTemplate{Transfer: &pb.Transfer{
		Source: &pb.Endpoint{Url: o.URL("/f")}, Destination: &pb.Endpoint{Url: "file://" + p.cfg.DataDir + "/{name}/spool/x"},
	}}}))(p)
	member := p.spec("state", o.URL("/f"))
	member.CompletionGroup = "g"
	p.create(member)
	nodetest.Must(p.c.EnableCompletionGroup(p.ctx, "g"))(p)
	var task *pb.Task
	p.eventually("the task was attempted", func() bool {
		task, _ = p.c.Task(p.ctx, "task_g")
		return len(task.GetAttemptHistory()) > 0
	})
	if code := task.GetAttemptHistory()[0].GetError().GetCode(); code != "path.denied" || len(task.GetSubmitted()) > 0 {
		t.Errorf("the task: %v", task)
	}
}

func TestRulesApplyToChangedURLs(t *testing.T) {
	p, denied := newParityWithDenied(t)
	o := newOrigin(t)
	elsewhere := "http://" + denied + "/f"
	p.add(p.spec("idle", o.URL("/f")))
	_, err := p.c.Update(p.ctx, &pb.UpdateTransferRequest{Id: "idle", Url: &elsewhere})
	p.refused(err, "egress.denied")
}
