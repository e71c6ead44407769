//go:build integration || race

package systemtest

import (
	"fmt"
	"net/http"
	"slices"
	"testing"
	"time"

	"godwit/internal/speedtest"
	"godwit/node/config"
	"godwit/node/nodetest"
	pb "godwit/protos/godwit/v1"
	"godwit/storage/backend/s3/s3test"
)

func TestCreateManyKeepsOrderOfQueue(t *testing.T) {
	speedtest.Full(t)
	for name, c := range map[string]struct {
		nodes, slots int
		group        *pb.Group
		ordered      bool
	}{
		"serialized group":  {3, 0, &pb.Group{Name: "q", Behavior: pb.Group_SERIALIZED}, true},
		"one slot":          {1, 1, nil, true},
		"no group":          {1, 0, nil, false},
		"group of eight":    {1, 0, &pb.Group{Name: "q", Limit: 8}, false},
		"group of no limit": {1, 0, &pb.Group{Name: "q"}, false},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, func(s *simulation) {
				const files = 40
				requested := make(chan string, 4*files)
				addr, err := s.Servers.Serve(":80", http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { requested <- r.URL.Path }))
				s.Check(err)
				api := s.StartNodes(c.nodes, func(cfg *config.Config) { cfg.Slots = c.slots })
				if c.group != nil {
					s.Must(api.CreateGroup(s.Context(), c.group))
				}
				req := &pb.CreateTransfersRequest{}
				var want, got []string
				for i := range files {
					path := fmt.Sprint("/", i)
					line := nodetest.Between(fmt.Sprint(files-i), "http://"+addr+path, "file://"+s.Shared.Root+path)
					line.Group = c.group.GetName()
					req.Transfers = append(req.Transfers, line)
					want = append(want, path)
				}
				s.Store.SetFaults(func(s3test.Call) s3test.Fault {
					latency := make(chan struct{})
					time.AfterFunc(10*time.Millisecond, func() { close(latency) })
					return s3test.Fault{Wait: latency}
				})
				results, err := api.CreateMany(s.Context(), req)
				s.Check(err)
				time.Sleep(time.Minute)

				together := results[0].GetTransfer().GetCreateTime().AsTime().Equal(results[files-1].GetTransfer().GetCreateTime().AsTime())
				if together == c.ordered {
					s.Errorf("created in parallel = %t, want %t", together, !c.ordered)
				}
				for len(requested) > 0 {
					got = append(got, <-requested)
				}
				if c.ordered && !slices.Equal(got, want) {
					s.Errorf("requests = %v, want the order of the list", got)
				}
			})
		})
	}
}
