//go:build integration || race

package systemtest

import (
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"godwit/internal/speedtest"
	"godwit/storage/backend/sftp/sftptest"
)

func TestMailboxKeepsFilesThatTheDestinationCannotTake_Long(t *testing.T) {
	speedtest.Long(t)
	for _, command := range []string{"sync BOX", "sync --remove-source BOX", "mv BOX*", "cp BOXf10"} {
		for _, destination := range []string{"FILE", "SERVER"} {
			t.Run(command+" "+destination, func(t *testing.T) {
				t.Parallel()
				mailbox := &sftptest.DeleteOnRead{}
				m := newMailboxTest(t, mailbox, 0, 10, 1000)
				writeDated(t, filepath.Join(m.got, "file"), "x", time.Now())
				dav := davHandler(m.got)
				readOnly := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
					if r.Method == http.MethodPut {
						w.WriteHeader(http.StatusForbidden)
						return
					}
					dav.ServeHTTP(w, r)
				}))
				defer readOnly.Close()
				places := strings.NewReplacer("BOX", m.box, "FILE", m.got+"file/", "SERVER", "webdav://"+readOnly.Listener.Addr().String()+"/")
				code, out := m.run(strings.Fields(places.Replace(command + " " + destination))...)
				for name := range m.files {
					if opens := mailbox.Opens("box/" + name); code == 0 || opens > 0 {
						t.Errorf("%s: exit code %d after %d opens:\n%s", name, code, opens, out)
					}
				}
			})
		}
	}
}

func TestUpdateLeavesAnOlderFileInAMailbox(t *testing.T) {
	mailbox := &sftptest.DeleteOnRead{}
	m := newMailboxTest(t, mailbox, 10)
	writeDated(t, m.got+"f10", strings.Repeat("x", 10), time.Now().Add(-time.Minute))
	code, out := m.run("sync", "--update", m.box, m.got)
	if opens := mailbox.Opens("box/f10"); code != 0 || opens > 0 || !strings.Contains(out, "1 skipped") {
		t.Errorf("exit code %d after %d opens:\n%s", code, opens, out)
	}
}
