//go:build integration || race

package systemtest

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"godwit/node/nodetest"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
)

// waitingRate is the limit of a waitingUpload, in bytes per second.
const waitingRate = 64 << 10

// waitingUpload replaces the file "a" on a server that is unreachable at first. With WebDAV it is a move.
type waitingUpload struct {
	*longRetryNode
	remote *absentPlace
	source string
}

func startWaitingUpload(t *testing.T, scheme, content string) *waitingUpload {
	u := &waitingUpload{remote: newAbsentPlace(t, scheme), longRetryNode: startLongRetryNode(t)}
	u.source = filepath.Join(u.root, "a")
	if err := os.WriteFile(u.source, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	u.edit("old")
	time.Sleep(time.Minute)
	want := &pb.Transfer{Id: "a", Source: &pb.Endpoint{Url: "file://" + u.source}, Destination: proto.CloneOf(u.remote.end)}
	want.RemoveSource = scheme == "webdav"
	want.LimitRate = waitingRate
	want.Destination.Url += "a"
	if scheme != "put" {
		want.IfExists = pb.ExistsPolicy_OVERWRITE
	}
	u.remote.budget.Store(0)
	u.start(want)
	time.Sleep(5 * time.Minute)
	return u
}

// edit writes the destination, and dates it by the virtual clock.
func (u *waitingUpload) edit(content string) {
	u.remote.put("a", []byte(content))
	if u.remote.folder == "" {
		return
	}
	if err := os.Chtimes(filepath.Join(u.remote.folder, "a"), time.Now(), time.Now()); err != nil {
		u.Fatal(err)
	}
}

// ends lets the server return, and checks the result.
func (u *waitingUpload) ends(code errcode.Code, content string) {
	u.Helper()
	u.remote.comeBack()
	time.Sleep(3 * time.Minute)
	status := pb.Transfer_COMPLETED
	if code != "" {
		status = pb.Transfer_FAILED
	}
	m := u.expect("a", status, code != "")
	if got := string(u.remote.get("a")); got != content || m.GetAttention().GetCode() != string(code) {
		u.Fatalf("the destination has %q, want %q with the code %q: %v", got, content, code, m)
	}
}

func TestTransferThatHasWaitedKeepsANewerFile(t *testing.T) {
	days := map[string]func(*waitingUpload){
		"nothing happens": func(u *waitingUpload) { u.ends("", "ordered") },
		"done by hand": func(u *waitingUpload) {
			u.edit("ordered")
			u.ends("", "ordered")
		},
		"edited": func(u *waitingUpload) {
			u.edit("ORDERED")
			if _, err := u.Resume(u.Context(), "a"); err != nil {
				u.Fatal(err)
			}
			u.ends(errcode.DestChanged, "ORDERED")
			if _, err := os.Stat(u.source); err != nil {
				u.Fatal(err)
			}
			if _, err := u.Retry(u.Context(), "a"); err != nil {
				u.Fatal(err)
			}
			u.ends("", "ordered")
		},
	}
	for _, scheme := range []string{"s3", "webdav", "sftp", "ftp", "put"} {
		for name, day := range days {
			t.Run(scheme+"/"+name, func(t *testing.T) {
				nodetest.InVirtualTime(t, func(t *testing.T) { day(startWaitingUpload(t, scheme, "ordered")) })
			})
		}
	}
}

// An endpoint for uploads need not respond to other requests.
func TestUploadThatHasWaitedNeedsNoLookAtItsDestination(t *testing.T) {
	for _, status := range []int{http.StatusUnauthorized, http.StatusForbidden, http.StatusMethodNotAllowed, http.StatusInternalServerError} {
		t.Run(http.StatusText(status), func(t *testing.T) {
			nodetest.InVirtualTime(t, func(t *testing.T) {
				u := startWaitingUpload(t, "put", "ordered")
				u.remote.refusesReads.Store(int64(status))
				u.ends("", "ordered")
			})
		})
	}
}

func TestUploadThatHasWaitedKeepsAnEditThatIsMadeWhileItRuns(t *testing.T) {
	for _, scheme := range []string{"webdav", "sftp", "ftp"} {
		t.Run(scheme, func(t *testing.T) {
			nodetest.InVirtualTime(t, func(t *testing.T) {
				u := startWaitingUpload(t, scheme, strings.Repeat("x", 150*waitingRate))
				u.remote.comeBack()
				time.Sleep(70 * time.Second)
				u.expect("a", pb.Transfer_RUNNING, false)
				u.edit("a day's work")
				u.ends(errcode.DestChanged, "a day's work")
			})
		})
	}
}

// This WebDAV server removes the destination of a MOVE before it looks for the source.
func TestLaterUploadWaitsForTheRenameOfAStalledOne(t *testing.T) {
	nodetest.InVirtualTime(t, func(t *testing.T) {
		u := startWaitingUpload(t, "webdav", "ordered")
		u.remote.moveDelay.Store(int64(5 * time.Second))
		u.remote.comeBack()
		if _, err := u.Resume(t.Context(), "a"); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Second)
		if u.remote.moveDelay.Load() != 0 {
			t.Fatal("the stalled upload has not sent its MOVE")
		}
		source := filepath.Join(u.root, "later")
		if err := os.WriteFile(source, []byte("later"), 0o600); err != nil {
			t.Fatal(err)
		}
		u.start(&pb.Transfer{
			Id:          "later",
			Source:      &pb.Endpoint{Url: "file://" + source},
			Destination: &pb.Endpoint{Url: u.remote.end.GetUrl() + "a"},
			IfExists:    pb.ExistsPolicy_OVERWRITE,
		})
		time.Sleep(time.Minute)
		u.expect("later", pb.Transfer_COMPLETED, false)
		if got := u.remote.get("a"); string(got) != "later" {
			t.Errorf("the server has %q, want the later file", got)
		}
	})
}
