//go:build integration || race

package node

import (
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"godwit/node/nodetest"
	pb "godwit/protos/godwit/v1"
)

func TestWatchShowsAnOutageOfTheStore(t *testing.T) {
	simulate(t, func(s *simulation) {
		var down atomic.Bool
		store, err := s.Servers.Serve(":9001", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if down.Load() {
				w.WriteHeader(http.StatusServiceUnavailable)
				return
			}
			s.Store.ServeHTTP(w, r)
		}))
		s.Check(err)
		s.Shared.State = "s3://state/cluster?endpoint=http://" + store
		c := s.Client(s.Start("10.0.0.1"))
		source := "file://" + s.largeFileIn(s.FolderWith(0))
		slow := nodetest.Between("a", source, source+".copy")
		slow.LimitRate = 1 << 20
		last := s.After(c, time.Second, slow)
		down.Store(true)
		time.AfterFunc(20*time.Second, func() { down.Store(false) })

		var reasons []string
		for now, err := range c.Watch(s.Context(), "a") {
			s.Check(err)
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
