//go:build integration || race

package systemtest

import (
	"fmt"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"godwit/node/nodetest"
	pb "godwit/protos/godwit/v1"
)

// bill counts the requests to the store of a simulation.
type bill struct {
	// dear counts the writes and listings of the state, and cheap its reads.
	dear, cheap atomic.Int64
	// pageReads counts the paths in pagesRead, and pageRereads their further reads.
	pageReads, pageRereads atomic.Int64
	pagesRead              sync.Map
	// lakeListings counts the listings of the bucket "lake".
	lakeListings atomic.Int64
}

// startBilled starts nodes whose requests are counted, and returns the address of one.
func (s *simulation) startBilled(nodes int) (api string, b *bill) {
	b = &bill{}
	addr, err := s.Servers.Serve(":9001", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		lists := r.URL.Query().Has("list-type")
		switch {
		case lists && strings.HasPrefix(r.URL.Path, "/lake"):
			b.lakeListings.Add(1)
		case !strings.HasPrefix(r.URL.Path, "/state"):
		case lists, r.Method == http.MethodPut:
			b.dear.Add(1)
		default:
			b.cheap.Add(1)
			if r.Method == http.MethodGet && strings.Contains(r.URL.Path, "/pages/") {
				if _, again := b.pagesRead.Swap(r.URL.Path, true); again {
					b.pageRereads.Add(1)
				} else {
					b.pageReads.Add(1)
				}
			}
		}
		s.Store.ServeHTTP(w, r)
	}))
	if err != nil {
		s.Fatal(err)
	}
	s.Shared.State = "s3://state/cluster?endpoint=http://" + addr
	for i := range nodes {
		api = s.Start(fmt.Sprint("10.0.0.", i+1))
	}
	time.Sleep(30 * time.Second)
	return api, b
}

// monthly returns what the state store would cost in dollars at the prices of S3, if each month were
// like the next minutes.
func (b *bill) monthly(t *testing.T) float64 {
	const minutes = 5
	b.dear.Store(0)
	b.cheap.Store(0)
	time.Sleep(minutes * time.Minute)
	t.Logf("%d PUT or LIST and %d GET in %d minutes", b.dear.Load(), b.cheap.Load(), minutes)
	return (float64(b.dear.Load())*0.005 + float64(b.cheap.Load())*0.0004) / 1000 * 30 * 24 * 60 / minutes
}

func TestIdleInboxCostsAtMostADollarAMonth(t *testing.T) {
	simulate(t, func(s *simulation) {
		api, b := s.startBilled(1)
		c := s.Client(api)
		without := b.monthly(s.T)
		inbox := &pb.Sync{
			Name:         "inbox",
			Template:     nodetest.Between("", "file://"+s.FolderWith(3), "s3://lake/in/"),
			RemoveSource: true,
			Every:        durationpb.New(time.Minute),
		}
		if _, err := c.CreateSync(s.Context(), &pb.CreateSyncRequest{Sync: inbox, Run: true}); err != nil {
			s.Fatal(err)
		}
		time.Sleep(90 * time.Second)
		if cost := b.monthly(s.T) - without; cost > 1 || b.lakeListings.Load() > 0 {
			s.Errorf("the inbox costs $%.2f a month, and has listed its destination %d times", cost, b.lakeListings.Load())
		}
		m, err := c.Sync(s.Context(), "inbox")
		if err != nil || m.GetRun() != 7 || m.GetStatus() != pb.Sync_COMPLETED || m.GetRuns()[6].GetCounts().GetRemoved() != 3 {
			s.Errorf("the inbox is %v, %v", m, err)
		}
	})
}

func TestRunOfNamedFilesKeepsOtherPagesUnread(t *testing.T) {
	simulate(t, func(s *simulation) {
		const files = 200 // three pages in a cluster
		api, b := s.startBilled(2)
		c := s.Client(api)
		ended := func(_ *pb.Sync, err error) *pb.SyncCounts {
			time.Sleep(10 * time.Second)
			m, _ := c.Sync(s.Context(), "s")
			want := pb.Sync_COMPLETED
			if m.GetPartial() { // its only path is missing
				want = pb.Sync_INCOMPLETE
			}
			if err != nil || m.GetStatus() != want {
				s.Fatalf("the sync is %v, %v", m, err)
			}
			return m.GetCounts()
		}
		mirror := &pb.Sync{Name: "s", Template: nodetest.Between("", "file://"+s.FolderWith(files), "s3://lake/in/")}
		ended(c.CreateSync(s.Context(), &pb.CreateSyncRequest{Sync: mirror, Run: true}))
		b.pagesRead.Clear()
		b.pageReads.Store(0)
		b.pageRereads.Store(0)
		b.lakeListings.Store(0)
		counts := ended(c.RunSyncFiles(s.Context(), "s", []string{"100-missing"}, false))
		if counts.GetVanished() != 1 || counts.GetUnchanged() != 0 || b.pageReads.Load() != 1 || b.lakeListings.Load() != 0 {
			s.Errorf("the run has the counts %v, with %d pages read and %d listings", counts, b.pageReads.Load(), b.lakeListings.Load())
		}
		if n := b.pageRereads.Load(); n > 1 { // the sweep reads the page that it deletes
			s.Errorf("the page was read %d more times", n)
		}
		if counts := ended(c.RunSync(s.Context(), "s", false)); counts.GetUnchanged() != files {
			s.Errorf("the next run has the counts %v", counts)
		}
	})
}
