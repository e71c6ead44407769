//go:build integration || race

package systemtest

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"godwit/internal/speedtest"
	"godwit/node/nodetest"
	pb "godwit/protos/godwit/v1"
	"godwit/storage/disk"
	"godwit/transfer/errcode"
)

const sourceSize = 3 << 20

// localSource is a local file that is uploaded to a server.
type localSource struct {
	*longRetryNode
	server   *absentPlace
	path     string
	modified time.Time
}

func newLocalSource(t *testing.T, scheme string) *localSource {
	s := &localSource{server: newAbsentPlace(t, scheme), longRetryNode: startLongRetryNode(t), modified: time.Now().Add(-time.Hour)}
	s.path = filepath.Join(s.root, "a.zip")
	s.write(s.path, 'a', s.modified)
	return s
}

func (s *localSource) must(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

func (s *localSource) write(path string, fill byte, modified time.Time) {
	s.must(errors.Join(os.WriteFile(path, bytes.Repeat([]byte{fill}, sourceSize), 0o600), os.Chtimes(path, modified, modified)))
}

// chmod changes the mode until the status change time, which follows a coarse real clock, has changed too.
func (s *localSource) chmod() {
	changed := func() time.Time {
		info, err := os.Stat(s.path)
		s.must(err)
		return disk.ChangeTime(info)
	}
	for before := changed(); changed().Equal(before); {
		s.must(os.Chmod(s.path, 0o640))
	}
}

func (s *localSource) upload() *pb.Transfer {
	to := proto.CloneOf(s.server.end)
	to.Url += "a.zip"
	return &pb.Transfer{Id: "a", Source: &pb.Endpoint{Url: "file://" + s.path}, Destination: to}
}

func (s *localSource) expectCopy(fill byte) {
	s.Helper()
	s.expect("a", pb.Transfer_COMPLETED, false)
	if got := s.server.get("a.zip"); !bytes.Equal(got, bytes.Repeat([]byte{fill}, sourceSize)) {
		s.Errorf("the copy has %d bytes, of which %d are %c", len(got), bytes.Count(got, []byte{fill}), fill)
	}
}

func TestSourceChangesWhileUploadWaits(t *testing.T) {
	speedtest.Full(t)
	changes := map[string]struct {
		apply func(*localSource)
		// want fills the copy. It is 0 if the upload must fail.
		want byte
	}{
		"mode and link": {func(s *localSource) { s.must(os.Link(s.path, s.path+".snapshot")) }, 'a'},
		"hidden write":  {func(s *localSource) { s.write(s.path, 'b', s.modified) }, 'b'},
		"write":         {func(s *localSource) { s.write(s.path, 'b', time.Now()) }, 0},
		"replaced": {func(s *localSource) {
			s.write(s.path+".new", 'b', s.modified)
			s.must(os.Rename(s.path+".new", s.path))
		}, 0},
	}
	for _, scheme := range []string{"put", "webdav", "sftp", "ftp"} {
		for name, change := range changes {
			for _, sent := range []int64{0, sourceSize * 2 / 3} {
				t.Run(fmt.Sprint(scheme, ", ", name, ", ", sent), func(t *testing.T) {
					nodetest.InVirtualTime(t, func(t *testing.T) {
						s := newLocalSource(t, scheme)
						want := s.upload()
						want.RemoveSource = scheme != "put"
						s.server.budget.Store(sent)
						s.start(want)
						time.Sleep(time.Minute)
						s.server.budget.Store(0)
						s.chmod()
						change.apply(s)
						s.server.comeBack()
						time.Sleep(5 * time.Minute)

						if change.want != 0 {
							s.expectCopy(change.want)
						} else if m := s.expect("a", pb.Transfer_FAILED, true); m.GetError().GetCode() != string(errcode.SourceChanged) {
							t.Errorf("error = %v, want %s", m.GetError(), errcode.SourceChanged)
						}
						if _, err := os.Stat(s.path); (err != nil) != (want.GetRemoveSource() && change.want != 0) {
							t.Errorf("stat of the source: %v", err)
						}
					})
				})
			}
		}
	}
}

func TestChmodOfSource(t *testing.T) {
	speedtest.Full(t)
	// Each step gets a source whose upload is not created yet, and changes its mode at some point.
	waiting := func(sent int64) func(*localSource, *pb.Transfer) {
		return func(s *localSource, want *pb.Transfer) {
			s.server.budget.Store(sent)
			s.start(want)
			for range 2 * errcode.MaxRestarts {
				time.Sleep(5 * time.Minute)
				s.chmod()
			}
			s.server.comeBack()
		}
	}
	running := func(s *localSource, want *pb.Transfer) {
		want.LimitRate = sourceSize / 10
		s.start(want)
		time.Sleep(6 * time.Second)
		s.chmod()
	}
	paused := func(s *localSource, want *pb.Transfer) {
		want.LimitRate = sourceSize / 10
		s.start(want)
		time.Sleep(6 * time.Second)
		_, err := s.Pause(s.Context(), "a")
		s.must(err)
		s.chmod()
		found, err := s.Ensure(s.Context(), want, &pb.EnsureOptions{Start: new(false)})
		if err != nil || found.GetOutcome() != pb.EnsureTransferResponse_JOINED {
			s.Errorf("a repeated request finds %v, %v; want it to join the transfer", found, err)
		}
		_, err = s.Resume(s.Context(), "a")
		s.must(err)
	}
	steps := map[string]func(*localSource, *pb.Transfer){"unsent": waiting(0), "half sent": waiting(sourceSize / 2), "running": running, "paused": paused}
	for _, to := range []struct {
		scheme  string
		inPlace bool
	}{{"put", false}, {"webdav", false}, {"sftp", false}, {"sftp", true}, {"ftp", false}, {"ftp", true}, {"s3", false}, {"az", false}, {"gs", false}} {
		for name, step := range steps {
			if to.inPlace && name == "running" {
				continue // it fails, because a recipient may have seen the partial file
			}
			t.Run(fmt.Sprint(to, " ", name), func(t *testing.T) {
				nodetest.InVirtualTime(t, func(t *testing.T) {
					s := newLocalSource(t, to.scheme)
					s.server.introduce(s.Client)
					want := s.upload()
					if to.inPlace {
						want.Upload = &pb.Upload{Inplace: true}
					}
					step(s, want)
					time.Sleep(10 * time.Minute)
					s.expectCopy('a')
				})
			})
		}
	}
}

func TestChmodOfFormFilesSendsOneRequest(t *testing.T) {
	nodetest.InVirtualTime(t, func(t *testing.T) {
		s := newLocalSource(t, "put")
		bodies := make(chan []byte, 16)
		url := s.server.serve(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			if body, err := io.ReadAll(r.Body); err == nil && r.Method == http.MethodPost {
				bodies <- body
			}
		}))
		want := &pb.Transfer{Id: "a", Method: http.MethodPost, Destination: &pb.Endpoint{Url: url + "/form"}, Upload: &pb.Upload{Form: &pb.Form{}}}
		const files = errcode.MaxRestarts + 2
		for i := range files {
			want.Upload.Form.Parts = append(want.Upload.Form.Parts, &pb.FormPart{Name: fmt.Sprint(i), Source: &pb.Endpoint{Url: "file://" + s.path}})
		}
		_, err := s.Create(t.Context(), want, false)
		s.must(err)
		s.chmod()
		_, err = s.Start(t.Context(), "a")
		s.must(err)
		time.Sleep(time.Minute)
		s.expect("a", pb.Transfer_COMPLETED, false)
		if len(bodies) != 1 || len(<-bodies) < files*sourceSize {
			t.Error("the server did not get exactly one complete form")
		}
	})
}
