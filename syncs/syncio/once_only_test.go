package syncio_test

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"godwit/storage/backend/sftp/sftptest"
	"godwit/syncs/plan"
	"godwit/syncs/syncio"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

const lost = string(errcode.SourceMissing)

func TestOpenedFileHasNotVanished(t *testing.T) {
	for name, respond := range map[string]http.HandlerFunc{
		"cut response": func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Length", "4")
			_, _ = w.Write([]byte("da"))
		},
		"invalid response": func(w http.ResponseWriter, _ *http.Request) {
			conn, _, _ := http.NewResponseController(w).Hijack()
			_, _ = conn.Write([]byte("HTTP/1.1 200 OK\r\nContent-Le"))
			conn.Close()
		},
	} {
		t.Run(name, func(t *testing.T) {
			p := newPair(t, "http", "file")
			top := filepath.Dir(p.from.folder)
			addr := p.serve(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if strings.HasSuffix(r.URL.Path, "/once") && r.Method == http.MethodGet && os.Remove(top+r.URL.Path) == nil {
					respond(w, r)
					return
				}
				indexPages(top)(w, r)
			}))
			p.spec.Template.Source.Place = place.Of("http://" + addr + "/from/")
			for _, name := range []string{"gone", "once", "stays"} {
				p.from.put(name, "data")
			}
			entries := p.plan()
			p.from.remove("gone")
			p.finish(entries, syncio.Hooks{}, "gone=vanished", "once="+lost, "stays=new")
			p.spec.Rules(p.number, p.from.clock).PrepareStep(entries, plan.StepRetry)
			if entries[1].Action == plan.NoAction {
				t.Fatal("the run does not retry the file")
			}
			p.finish(entries, syncio.Hooks{}, "gone=vanished", "once="+lost, "stays=new")
			p.run()
		})
	}
}

func TestFileThatAnInterruptedAttemptMayHaveOpened(t *testing.T) {
	for source, want := range map[string]string{"sftp": lost, "ftp": lost, "webdav": lost, "file": "vanished", "s3": "vanished"} {
		p := newPair(t, source, "file")
		p.from.put("gone", "x")
		p.from.put("stays", "x")
		entries := p.plan()
		p.from.remove("gone")
		p.finish(entries, syncio.Hooks{Resumed: true}, "gone="+want, "stays=new")
	}
}

func newMailboxPair(t *testing.T, destination string) (*pair, *sftptest.DeleteOnRead) {
	p := newPair(t, "sftp", destination)
	mailbox := &sftptest.DeleteOnRead{LosesOpenFile: true}
	p.from.sftp.ServeDeleteOnRead(mailbox)
	p.from.put("f", "new")
	return p, mailbox
}

func TestMailboxFileIsComparedAndCopiedFromOneRead(t *testing.T) {
	p, mailbox := newMailboxPair(t, "file")
	p.to.put("other", "x")
	p.to.put("f", "old")
	p.spec.Compare = plan.CompareChecksum
	p.spec.IfExists = "OVERWRITE"
	p.run("f=changed")
	p.to.expect(map[string]string{"f": "new", "other": "x"})
	if n := mailbox.Opens("from/f"); n != 1 {
		t.Errorf("the file was opened %d times", n)
	}
}

func TestMailboxFileSurvivesAFailedWrite(t *testing.T) {
	p, _ := newMailboxPair(t, "sftp")
	var failed atomic.Bool
	p.to.sftp.Intercept(func(r sftptest.Request, serve func()) sftptest.Status {
		if r.Type == "write" && !failed.Swap(true) {
			return sftptest.Failure
		}
		serve()
		return sftptest.OK
	})
	p.run("f=new")
	p.to.expect(map[string]string{"f": "new"})
}

func TestPreviewTakesNothingFromAMailbox(t *testing.T) {
	p, _ := newMailboxPair(t, "file")
	p.to.put("other", "x")
	p.to.put("f", "old")
	p.spec.IfExists = "OVERWRITE"
	entries := p.plan()
	must(t, p.Preview(t.Context(), entries, syncio.Hooks{}))
	p.from.expect(map[string]string{"f": "new"})
	if entries[0].Action != plan.Copy {
		t.Errorf("got %+v", entries[0])
	}
}

func TestOverwritingCopyLeavesALargeFileToItsTransfer(t *testing.T) {
	p, _ := newMailboxPair(t, "file")
	large := strings.Repeat("n", plan.LargeFile+1)
	p.from.put("f", large)
	p.to.put("f", strings.Repeat("o", len(large)))
	p.spec.Name = "cp-0123456789abcdef"
	p.spec.Compare = plan.CompareChecksum
	p.spec.IfExists = "OVERWRITE"
	must(t, p.Apply(t.Context(), p.plan(), syncio.Hooks{}))
	p.from.expect(map[string]string{"f": large})
}

func TestPreviewOfAnOverwritingCopyTakesNothingFromAMailbox(t *testing.T) {
	p, _ := newMailboxPair(t, "file")
	p.to.put("f", "old")
	p.spec.Name = "cp-0123456789abcdef"
	p.spec.Compare = plan.CompareChecksum
	p.spec.IfExists = "OVERWRITE"
	must(t, p.Preview(t.Context(), p.plan(), syncio.Hooks{}))
	p.from.expect(map[string]string{"f": "new"})
}

func TestChangedMailboxFileIsPostponedUnopened(t *testing.T) {
	p, _ := newMailboxPair(t, "file")
	p.spec.RemoveSource = true
	entries := p.plan()
	p.from.put("f", "longer")
	p.finish(entries, syncio.Hooks{}, "f=unstable")
	p.from.expect(map[string]string{"f": "longer"})
}

func TestFileWithoutASizeIsLeftToATransferUnopened(t *testing.T) {
	for _, source := range []string{"sftp", "ftp"} {
		p := newPair(t, source, "file")
		p.from.put("empty", "")
		p.run("empty=pending")
		if p.index[0].Opened {
			t.Errorf("%s: the file was opened", source)
		}
	}
	p := newPair(t, "sftp", "file")
	p.from.recognize()
	p.from.put("empty", "")
	p.run("empty=new")
}

// refuseAtDestination lets the SFTP server of the destination respond to a type of request with a status.
func refuseAtDestination(p *pair, request string, status sftptest.Status) {
	p.to.sftp.Intercept(func(r sftptest.Request, serve func()) sftptest.Status {
		if r.Type == request {
			return status
		}
		serve()
		return sftptest.OK
	})
}

func TestMailboxKeepsItsOtherFilesAfterALoss(t *testing.T) {
	for _, status := range []sftptest.Status{sftptest.Failure, sftptest.Denied} {
		p, _ := newMailboxPair(t, "sftp")
		p.from.put("g", "second")
		p.from.put("h", "third")
		refuseAtDestination(p, "write", status)
		entries := p.plan()
		err := p.Apply(t.Context(), entries, syncio.Hooks{})
		if err == nil || !strings.Contains(err.Error(), "f was not copied and is gone") {
			t.Errorf("status %v: got %v", status, err)
		}
		p.from.expect(map[string]string{"g": "second", "h": "third"})
	}
}
