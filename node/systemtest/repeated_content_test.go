//go:build integration || race

package systemtest

import (
	"crypto/sha256"
	"fmt"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"godwit/client"
	"godwit/node/nodetest"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
)

func writeText(t *testing.T, path, text string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

func TestRepeatedCallComparesUploadedContent(t *testing.T) {
	for _, scheme := range []string{"s3", "az", "gs", "webdav", "sftp", "ftp"} {
		t.Run(scheme, func(t *testing.T) {
			nodetest.InVirtualTime(t, func(t *testing.T) {
				remote := newAbsentPlace(t, scheme)
				n := startLongRetryNode(t)
				remote.introduce(n.Client)
				writeText(t, n.root+"/a", "monday")
				if err := os.Chtimes(n.root+"/a", time.Time{}, time.Now().Add(-time.Hour)); err != nil {
					t.Fatal(err)
				}
				want := &pb.Transfer{
					Id:          "a",
					Source:      &pb.Endpoint{Url: "file://" + n.root + "/a"},
					Destination: proto.CloneOf(remote.end),
					Checksums:   &pb.Checksums{Sha256: fmt.Sprintf("%x", sha256.Sum256([]byte("monday")))},
				}
				want.Destination.Url += "a"
				n.start(want)
				time.Sleep(5 * time.Minute)
				if got := n.start(want); got.GetStatus() != pb.Transfer_COMPLETED {
					t.Errorf("with an intact copy: %v", got)
				}
				remote.put("a", []byte("friday"))
				if remote.folder != "" { // the file system does not know the virtual time
					if err := os.Chtimes(remote.folder+"/a", time.Time{}, time.Now()); err != nil {
						t.Fatal(err)
					}
				}
				if _, err := n.Create(t.Context(), want, true); client.CodeOf(err) != string(errcode.IDConflict) {
					t.Errorf("with a replaced copy: %v, want id.conflict", err)
				}
			})
		})
	}
}

func TestRepeatedMoveRejectsNewSource(t *testing.T) {
	nodetest.InVirtualTime(t, func(t *testing.T) {
		n := startLongRetryNode(t)
		move := n.download("a", "file://"+n.root+"/source")
		move.RemoveSource = true
		writeText(t, n.root+"/source", "monday")
		n.start(move)
		time.Sleep(time.Minute)
		n.start(move)
		writeText(t, n.root+"/source", "friday")
		if _, err := n.Create(t.Context(), move, true); client.CodeOf(err) != string(errcode.IDConflict) {
			t.Errorf("got %v, want id.conflict", err)
		}
	})
}

func TestRepeatedCallRenewsToken(t *testing.T) {
	nodetest.InVirtualTime(t, func(t *testing.T) {
		b := startBad(t, nil)
		b.origin.Handle("/private", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.Header.Get("Authorization") != "Bearer valid" {
				w.WriteHeader(http.StatusUnauthorized)
			}
		}))
		with := func(token, fields string) string {
			return b.downloadOf("a", "/private", `, "headers": [{"name": "Authorization", "value": "Bearer `+token+`"}]`+fields)
		}
		b.want("", createTransfer, with("expired", ""))
		b.awaitTransfer("a")
		b.want("", createTransfer, with("valid", ""))
		time.Sleep(5 * time.Minute) // the token must outlive the actor
		b.want("", "TransferService/RetryTransfer", `{"id": "a"}`)
		b.awaitTransfer("a")
		if got := b.want("", createTransfer, with("next", "")); got.field("status") != "COMPLETED" {
			t.Errorf("with a third token: %s", got.body)
		}
		if got := b.want(errcode.IDConflict, createTransfer, with("next", `, "limitRate": 100000`)); !strings.Contains(got.body, "(limit_rate)") {
			t.Errorf("the conflict does not name its setting: %s", got.body)
		}
	})
}

func TestErrorsHaveReasons(t *testing.T) {
	nodetest.InVirtualTime(t, func(t *testing.T) {
		b := startBad(t, nil)
		if got := b.want(errcode.JSON, createTransfer, `{"other": 1}`); !strings.Contains(got.body, `"unknown_field"`) {
			t.Errorf("an unknown field gives %s", got.body)
		}
		n := startLongRetryNode(t)
		want := n.download("a", "")
		want.Source = newAbsentPlace(t, "sftp").end
		want.Source.Url += "a"
		want.Source.Headers = []*pb.Header{{Name: "Authorization", Value: "Basic YTpi"}}
		n.start(want)
		time.Sleep(5 * time.Minute)
		if got := n.expect("a", pb.Transfer_FAILED, true).GetError(); got.GetReason() != "password_refused" {
			t.Errorf("a wrong password gives %v", got)
		}
	})
}
