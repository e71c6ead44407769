//go:build integration || race

package systemtest

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"connectrpc.com/connect/v2"

	"godwit/node/api/rpctest"
	"godwit/node/config"
	"godwit/node/nodetest"
	pb "godwit/protos/godwit/v1"
	"godwit/protos/godwit/v1/godwitv1connect"
	"godwit/storage/backend/webtest"
	"godwit/transfer/errcode"
	"godwit/transfer/syncid"
)

// overview makes the calls of the web page to one node.
type overview struct {
	*simulation
	url string
}

func (s *simulation) overviewAt(addr string) overview { return overview{s, "http://" + addr} }

// answered returns the response to a call that must succeed.
func answered[T any](t *testing.T, res *T, err error) *T {
	t.Helper()
	if err != nil {
		t.Fatalf("the call failed: %v", err)
	}
	return res
}

func (o overview) summary(ns string) *pb.Summary {
	o.Helper()
	req := &pb.GetSummaryRequest{}
	ctx := rpctest.WithHeader(o.Context(), "Godwit-Namespace", ns)
	res, err := godwitv1connect.NewTransferServiceClient(rpctest.Client(o.Servers.Client(), o.url)).GetSummary(ctx, req)
	return answered(o.T, res, err)
}

func (o overview) node(name string) *pb.Node {
	o.Helper()
	api := godwitv1connect.NewClusterServiceClient(rpctest.Client(o.Servers.Client(), o.url))
	res, err := api.GetNode(o.Context(), &pb.GetNodeRequest{Name: name})
	return answered(o.T, res, err)
}

func (o overview) transfers(req *pb.ListTransfersRequest) []*pb.Transfer {
	o.Helper()
	api := godwitv1connect.NewTransferServiceClient(rpctest.Client(o.Servers.Client(), o.url))
	res, err := api.ListTransfers(o.Context(), req)
	return answered(o.T, res, err).GetTransfers()
}

// syncs returns the names on all pages.
func (o overview) syncs(req *pb.ListSyncsRequest) (names []string, _ error) {
	api := godwitv1connect.NewSyncServiceClient(rpctest.Client(o.Servers.Client(), o.url))
	for {
		res, err := api.ListSyncs(o.Context(), req)
		if err != nil {
			return nil, err
		}
		for _, s := range res.GetSyncs() {
			names = append(names, s.GetName())
		}
		req.PageToken = res.GetNextPageToken()
		if req.GetPageToken() == "" {
			return names, nil
		}
	}
}

func (o overview) completions(req *pb.ListCompletionGroupsRequest) []*pb.CompletionGroup {
	o.Helper()
	api := godwitv1connect.NewCompletionServiceClient(rpctest.Client(o.Servers.Client(), o.url))
	res, err := api.ListCompletionGroups(o.Context(), req)
	return answered(o.T, res, err).GetCompletionGroups()
}

func (o overview) groups(req *pb.ListGroupsRequest) []*pb.Group {
	o.Helper()
	api := godwitv1connect.NewGroupServiceClient(rpctest.Client(o.Servers.Client(), o.url))
	res, err := api.ListGroups(o.Context(), req)
	return answered(o.T, res, err).GetGroups()
}

func joined[T any](list []T, name func(T) string) string {
	var names []string
	for _, one := range list {
		names = append(names, name(one))
	}
	return strings.Join(names, " ")
}

// slowRate is the bytes per second of each download that startSlowDownloads creates.
const slowRate = 20 << 10

// startSlowDownloads creates downloads that take minutes, and returns their owners half a minute later.
func (s *simulation) startSlowDownloads(api string, n int) (owners map[string]string) {
	origin := webtest.New(s, webtest.Options{Size: 4 << 20, Addr: ":80", Listen: s.Servers.Listen})
	c := s.Client(api)
	for i := range n {
		id := fmt.Sprint("t", i)
		download := nodetest.Between(id, origin.URL("/"+id), "file://"+s.Shared.Root+"/"+id)
		download.LimitRate = slowRate
		download.Connections = 1
		s.Must(c.Create(s.Context(), download, true))
	}
	time.Sleep(30 * time.Second)
	owners = map[string]string{}
	for _, t := range s.overviewAt(api).transfers(&pb.ListTransfersRequest{}) {
		owners[t.GetId()] = t.GetOwner().GetNode()
	}
	return owners
}

func TestRatesOutliveTheirNode(t *testing.T) {
	simulate(t, func(s *simulation) {
		const downloads = 6
		api := s.Start(nodetest.IP1)
		s.Start(nodetest.IP2)
		time.Sleep(10 * time.Second)
		page := s.overviewAt(api)
		s.Must(s.Client(api).CreateNamespace(s.Context(), &pb.Namespace{Name: "other"}))
		if got := page.summary("default").GetRateHistory(); got != nil {
			s.Errorf("an idle cluster has the history %v, want none", got)
		}
		s.startSlowDownloads(api, downloads)
		if got := page.node(nodetest.IP2).GetRate(); got < slowRate/2 {
			s.Fatalf("the second node moves %d bytes per second, want those of a download at least", got)
		}
		killed := time.Now()
		s.Kills[nodetest.IP2]()
		time.Sleep(time.Minute)

		// before returns the mean rate in the 20 s before the kill.
		before := func(h *pb.RateHistory) (mean int64) {
			last := len(h.GetRates()) - 2 - int(h.GetEndTime().AsTime().Sub(killed)/h.GetInterval().AsDuration())
			for _, rate := range h.GetRates()[last-3 : last+1] {
				mean += rate / 4
			}
			return mean
		}
		total := before(page.summary("default").GetRateHistory())
		if want := int64(downloads * slowRate); total < want*8/10 || total > want*12/10 {
			s.Errorf("the history has %d bytes per second before the kill, want about %d", total, want)
		}
		dead := page.node(nodetest.IP2)
		if sum := before(dead.GetRateHistory()) + before(page.node(nodetest.IP1).GetRateHistory()); sum < total-8 || sum > total+8 {
			s.Errorf("the histories of the nodes add up to %d, want %d", sum, total)
		}
		if noticed := dead.GetStateTime().AsTime().Sub(killed); dead.Rate != nil || noticed < 0 || noticed > 5*time.Second {
			s.Errorf("the killed node has the rate %v and changed its state after %v, want no rate and a few seconds", dead.Rate, noticed)
		}
		if got := page.summary("other").GetRateHistory(); got != nil {
			s.Errorf("a namespace without transfers has the history %v, want none", got)
		}

		time.Sleep(14 * time.Minute)
		if got := len(page.summary("default").GetRateHistory().GetRates()); got != 180 {
			s.Errorf("the history has %d values, want 180", got)
		}
		time.Sleep(5 * time.Minute)
		if got := page.summary("default").GetRateHistory(); got != nil {
			s.Errorf("15 minutes after the last byte the history is %v, want none", got)
		}
	})
}

func TestAttemptSaysWhyItsNodeStopped(t *testing.T) {
	for event, reason := range map[string]string{"kill": "died", "drain": "drained", "cordon": "drained", "join": "balanced"} {
		t.Run(event, func(t *testing.T) {
			simulate(t, func(s *simulation) {
				api := s.Start(nodetest.IP1, func(c *config.Config) { c.Slots = 8 })
				from := nodetest.IP1
				if event != "join" {
					from = nodetest.IP2
					s.Start(nodetest.IP2)
				}
				time.Sleep(5 * time.Second)
				owners := s.startSlowDownloads(api, 12)
				began := time.Now()
				switch event {
				case "kill":
					s.Kills[nodetest.IP2]()
				case "drain":
					s.Must(s.Client(api).Drain(s.Context(), nodetest.IP2))
				case "cordon":
					s.Must(s.Client(api).Cordon(s.Context(), nodetest.IP2))
				case "join":
					s.Start(nodetest.IP2)
				}
				time.Sleep(5 * time.Minute)

				page := s.overviewAt(api)
				var moved []*pb.Transfer
				for _, t := range page.transfers(&pb.ListTransfersRequest{}) {
					history := t.GetAttemptHistory()
					next := slices.IndexFunc(history, func(a *pb.Attempt) bool { return a.GetNode() != history[0].GetNode() })
					if next < 0 || owners[t.GetId()] != from {
						continue
					}
					moved = append(moved, t)
					left := history[next-1]
					ended := left.GetEndTime().AsTime()
					if left.GetEndReason() != reason || ended.Before(began) || ended.After(history[next].GetTime().AsTime()) {
						s.Errorf("after the %s at %v, %s has the attempts %v, want the reason %q", event, began, t.GetId(), history, reason)
					}
				}
				s.checkListsByNode(api)
				got := joined(page.transfers(&pb.ListTransfersRequest{TakenFrom: from}), (*pb.Transfer).GetId)
				if want := joined(moved, (*pb.Transfer).GetId); got != want || want == "" {
					s.Errorf("the transfers taken from %s are %q, want %q and at least one", from, got, want)
				}
			})
		})
	}
}

// checkListsByNode compares the list of each node, read in small pages, with the owners in the whole list.
func (s *simulation) checkListsByNode(api string) {
	list := func(node string) (transfers []*pb.Transfer) {
		for t, err := range s.Client(api).List(s.Context(), &pb.ListTransfersRequest{Node: node, PageSize: 2}) {
			if err != nil {
				s.Fatal(err)
			}
			transfers = append(transfers, t)
		}
		return transfers
	}
	for _, node := range []string{nodetest.IP1, nodetest.IP2, "unknown"} {
		owned := slices.DeleteFunc(list(""), func(t *pb.Transfer) bool { return t.GetOwner().GetNode() != node })
		got := joined(list(node), (*pb.Transfer).GetId)
		if want := joined(owned, (*pb.Transfer).GetId); got != want {
			s.Errorf("the transfers of %s are %q, want %q", node, got, want)
		}
	}
}

// createRestingWork creates work of each kind, and returns when all of it is at rest.
func (s *simulation) createRestingWork(api string) {
	origin := webtest.New(s, webtest.Options{Size: 10, Addr: ":80", Listen: s.Servers.Listen})
	origin.Handle("/hook", http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	c := s.Client(api)
	download := func(id string) *pb.Transfer {
		return nodetest.Between(id, origin.URL("/"+id), "file://"+s.Shared.Root+"/"+id)
	}
	for _, name := range []string{"beta", "gamma", "alpha"} {
		s.Must(c.CreateGroup(s.Context(), &pb.Group{Name: name}))
		s.Must(c.CreateCompletionGroup(s.Context(), &pb.CompletionGroup{Id: name, Webhook: &pb.Webhook{Url: origin.URL("/hook")}}))
		member := download("of-" + name)
		member.CompletionGroup = name
		s.Must(c.Create(s.Context(), member, true))
		template := nodetest.Between("", "file://"+s.FolderWith(1)+"/", "file://"+s.Shared.Root+"/Copy-"+name[:1]+"/")
		s.Must(c.CreateSync(s.Context(), &pb.CreateSyncRequest{Sync: &pb.Sync{Name: name, Template: template}}))
		time.Sleep(time.Second)
	}
	for _, name := range []string{"gamma", "beta"} {
		s.Must(c.EnableCompletionGroup(s.Context(), name))
		s.Must(c.RunSync(s.Context(), name, false))
		time.Sleep(10 * time.Second)
	}
	queued := download("queued")
	queued.Group = "alpha"
	s.Must(c.Create(s.Context(), queued, true))
	s.Must(c.Create(s.Context(), download("idle"), false))
	s.Must(c.Create(s.Context(), download(syncid.Of("alpha", "large")), false))
	time.Sleep(5 * time.Minute)
}

func TestListsAreFilteredAndOrdered(t *testing.T) {
	simulate(t, func(s *simulation) {
		api := s.Start(nodetest.IP1)
		s.Start(nodetest.IP2)
		time.Sleep(5 * time.Second)
		s.createRestingWork(api)
		page := s.overviewAt(api)
		if got := joined(page.transfers(&pb.ListTransfersRequest{TopLevel: true, OrderBy: "id"}), (*pb.Transfer).GetId); got != "idle queued" {
			s.Errorf("the top-level transfers are %q, want idle and queued", got)
		}
		for _, tc := range []struct{ search, orderBy, want string }{
			{"", "", "alpha beta gamma"},
			{"", "create_time", "beta gamma alpha"},
			{"", "createTime desc", "alpha gamma beta"},
			{"", "finish_time", "alpha gamma beta"},
			{"", "finish_time desc", "beta gamma alpha"},
			{"GAMM", "", "gamma"},
			{"beta", "create_time", "beta"},
			{"nothing", "create_time", ""},
		} {
			names, err := page.syncs(&pb.ListSyncsRequest{PageSize: 1, Search: tc.search, OrderBy: tc.orderBy})
			if got := strings.Join(names, " "); got != tc.want || err != nil {
				s.Errorf("syncs for %+v: got %q, %v", tc, got, err)
			}
			completions := page.completions(&pb.ListCompletionGroupsRequest{Search: tc.search, OrderBy: tc.orderBy})
			if got := joined(completions, (*pb.CompletionGroup).GetId); got != tc.want {
				s.Errorf("completion groups for %+v: got %q", tc, got)
			}
		}
		if got, err := page.syncs(&pb.ListSyncsRequest{Search: "/COPY-g"}); !slices.Equal(got, []string{"gamma"}) {
			s.Errorf("a search for a destination finds the syncs %v, %v, want gamma", got, err)
		}
		if got := joined(page.groups(&pb.ListGroupsRequest{Search: "A", OrderBy: "name desc"}), (*pb.Group).GetName); got != "gamma beta alpha" {
			s.Errorf("the groups in reverse order are %q, want gamma beta alpha", got)
		}
		if _, err := page.syncs(&pb.ListSyncsRequest{OrderBy: "size"}); connect.CodeOf(err) != connect.CodeInvalidArgument {
			s.Errorf("ordering syncs by size: got %v, want %s", err, errcode.Filter)
		}
	})
}

func TestIdlePageCostsTheStateStoreNothing(t *testing.T) {
	simulate(t, func(s *simulation) {
		var requests atomic.Int64
		addr, err := s.Servers.Serve(":9001", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			requests.Add(1)
			s.Store.ServeHTTP(w, r)
		}))
		s.Must(addr, err)
		s.Shared.State = "s3://state/cluster?endpoint=http://" + addr
		api := s.Start(nodetest.IP1)
		s.Start(nodetest.IP2)
		time.Sleep(5 * time.Second)
		s.createRestingWork(api)
		page := s.overviewAt(api)
		refresh := func() {
			page.summary("default")
			page.node(nodetest.IP2)
			page.transfers(&pb.ListTransfersRequest{})
			page.transfers(&pb.ListTransfersRequest{TopLevel: true, OrderBy: "finish_time desc"})
			s.Must(page.syncs(&pb.ListSyncsRequest{OrderBy: "finish_time desc"}))
			page.completions(&pb.ListCompletionGroupsRequest{OrderBy: "finish_time desc"})
			page.groups(&pb.ListGroupsRequest{})
		}
		const refreshes = 120
		count := func(eachSecond func()) int64 {
			requests.Store(0)
			for range refreshes {
				eachSecond()
				time.Sleep(time.Second)
			}
			return requests.Load()
		}
		refresh()
		time.Sleep(time.Second)
		closed := count(func() {})
		// The timers of the nodes have some jitter.
		if open := count(refresh); open > closed+refreshes/10 {
			s.Errorf("%d refreshes of the page: the store got %d requests, want about %d as without the page", refreshes, open, closed)
		}

		c := s.Client(api)
		s.Must(c.Update(s.Context(), &pb.UpdateTransferRequest{Id: "idle", LimitRate: new(int64(slowRate))}))
		s.Must(c.RunSync(s.Context(), "alpha", false))
		time.Sleep(10 * time.Second)
		if got := page.transfers(&pb.ListTransfersRequest{Search: "/idle"}); got[0].GetLimitRate() != slowRate {
			s.Errorf("after a change of its rate the transfer is listed as %v", got[0])
		}
		if got, err := page.syncs(&pb.ListSyncsRequest{Statuses: []pb.Sync_Status{pb.Sync_COMPLETED}}); len(got) != 3 {
			s.Errorf("after the run of the third sync the completed ones are %v, %v, want all", got, err)
		}
	})
}
