//go:build integration || race

package node

import (
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	pb "godwit/protos/godwit/v1"
)

func TestWatchShowsAnOutageOfTheStore(t *testing.T) {
	simulate(t, func(s *simulation) {
		var down atomic.Bool
		store, err := s.servers.Serve(":9001", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if down.Load() {
				w.WriteHeader(http.StatusServiceUnavailable)
				return
			}
			s.store.ServeHTTP(w, r)
		}))
		s.check(err)
		s.shared.state = "s3://state/cluster?endpoint=http://" + store
		c := s.client(s.start("10.0.0.1"))
		source := "file://" + s.largeFileIn(s.folderWith(0))
		slow := between("a", source, source+".copy")
		slow.LimitRate = 1 << 20
		last := s.after(c, time.Second, slow)
		down.Store(true)
		time.AfterFunc(20*time.Second, func() { down.Store(false) })

		var reasons []string
		for now, err := range c.Watch(s.Context(), "a") {
			s.check(err)
			if now.GetStatus() == pb.Transfer_RUNNING && now.GetWaitReason() != last.GetWaitReason() {
				reasons = append(reasons, now.GetWaitReason())
			}
			last = now
		}
		if last.GetStatus() != pb.Transfer_COMPLETED || len(reasons) != 2 || !strings.Contains(reasons[0], "state store") {
			s.Errorf("the transfer is %s after the reasons %q", last.GetStatus(), reasons)
		}
	})
}
