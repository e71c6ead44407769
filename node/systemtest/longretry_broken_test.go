//go:build integration || race

package systemtest

import (
	"cmp"
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/net/webdav"
	"google.golang.org/protobuf/types/known/durationpb"

	"godwit/cluster/clustertest"
	"godwit/node/nodetest"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
)

// startList starts downloads as a list does. Their IDs are the prefix and a number.
func (n *longRetryNode) startList(url, prefix string, count int) {
	n.startNamedList("list", url, prefix, count)
}

func (n *longRetryNode) startNamedList(list, url, prefix string, count int) {
	for i := range count {
		id := fmt.Sprint(prefix, i)
		line := n.download(id, url+"/"+id+".zip")
		line.RefusePage = new(true)
		line.ListId = &list
		n.start(line)
	}
}

func TestLongRetryListEndsDespiteBrokenLinks(t *testing.T) {
	for name, broken := range map[string]http.HandlerFunc{
		"500":  respondWith(http.StatusInternalServerError),
		"502":  respondWith(http.StatusBadGateway),
		"page": portalPage,
	} {
		t.Run(name, func(t *testing.T) {
			nodetest.InVirtualTime(t, func(t *testing.T) {
				server := startBrokenServer(t, broken)
				n := startLongRetryNode(t)
				n.startList(server.url, "bad", 20)
				n.start(n.download("single", server.url+"/bad.zip"))
				time.Sleep(time.Minute)
				n.startList(server.url, "good", 3)
				time.Sleep(5 * time.Second)
				for i := range 3 {
					n.expect(fmt.Sprint("good", i), pb.Transfer_COMPLETED, false)
				}
				time.Sleep(time.Hour)
				for i := range 20 {
					n.expect(fmt.Sprint("bad", i), pb.Transfer_FAILED, true)
				}
				n.expect("single", pb.Transfer_QUEUED, true)
				server.instead.Store(nil)
				time.Sleep(10 * time.Minute)
				n.expect("single", pb.Transfer_COMPLETED, false)
			})
		})
	}
}

func TestListEndsDespiteBrokenLinksAtItsEnd(t *testing.T) {
	for name, broken := range map[string]http.HandlerFunc{"500": respondWith(http.StatusInternalServerError), "page": portalPage} {
		t.Run(name, func(t *testing.T) {
			nodetest.InVirtualTime(t, func(t *testing.T) {
				server := startBrokenServer(t, broken)
				n := startLongRetryNode(t)
				n.startList(server.url, "good", 2)
				time.Sleep(5 * time.Second)
				n.startList(server.url, "bad", 5)
				time.Sleep(30 * time.Minute)
				for i := range 5 {
					n.expect(fmt.Sprint("bad", i), pb.Transfer_FAILED, true)
				}
			})
		})
	}
}

func TestListEndsInSecondsDespiteALinkToAPage(t *testing.T) {
	nodetest.InVirtualTime(t, func(t *testing.T) {
		// Canary requests are at least a second apart. If the page came at once, the random backoff would decide which
		// attempts are followed by one, and so how many attempts are needed.
		server := startBrokenServer(t, func(w http.ResponseWriter, r *http.Request) {
			time.Sleep(time.Second)
			portalPage(w, r)
		})
		n := startLongRetryNode(t)
		n.startList(server.url, "good", 3)
		n.startList(server.url, "bad", 1)
		time.Sleep(25 * time.Second) // five attempts and their longest backoffs add up to 20 s
		n.expect("bad0", pb.Transfer_FAILED, true)
	})
}

func TestGroupMemberIsComparedOnlyWithItsOwnHost(t *testing.T) {
	nodetest.InVirtualTime(t, func(t *testing.T) {
		healthy := startBrokenServer(t, respondWith(http.StatusBadGateway))
		down := startUnsteadyServer(t, 80, respondWith(http.StatusBadGateway))
		n := startLongRetryNode(t)
		group := &pb.CompletionGroup{Id: "all", Webhook: &pb.Webhook{Url: healthy.url}}
		if _, err := n.CreateCompletionGroup(t.Context(), group); err != nil {
			t.Fatal(err)
		}
		for id, url := range map[string]string{"good": healthy.url, "bad": healthy.url, "waiting": down.url} {
			member := n.download(id, url+"/"+id+".zip")
			member.CompletionGroup = group.GetId()
			n.start(member)
		}
		time.Sleep(time.Hour)
		n.expect("bad", pb.Transfer_FAILED, true)
		n.expect("waiting", pb.Transfer_QUEUED, true)
		down.instead.Store(nil)
		time.Sleep(10 * time.Minute)
		n.expect("waiting", pb.Transfer_COMPLETED, false)
	})
}

// startBrokenServer starts a server on which another handler responds for the names that begin with "bad".
func startBrokenServer(t *testing.T, broken http.HandlerFunc) *unsteadyServer {
	server := startUnsteadyServer(t, 80, nil)
	server.instead.Store(new(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasPrefix(r.URL.Path, "/bad") {
			broken(w, r)
			return
		}
		server.serve(w, r)
	})))
	return server
}

func TestRepeatedListEndsOnlyIfAKeptFileArrives(t *testing.T) {
	const deadDomain = "http://dead.test"
	for name, c := range map[string]struct {
		list, url string
		outage    http.HandlerFunc
		want      pb.Transfer_Status
	}{
		"status 500":                        {"list", "", nil, pb.Transfer_FAILED},
		"an unknown name":                   {"list", deadDomain, nil, pb.Transfer_FAILED},
		"another list":                      {"other", deadDomain, nil, pb.Transfer_QUEUED},
		"a portal":                          {"list", "", portalPage, pb.Transfer_QUEUED},
		"a failing server":                  {"list", "", respondWith(http.StatusInternalServerError), pb.Transfer_QUEUED},
		"an unknown name without an uplink": {"list", deadDomain, hangUp, pb.Transfer_QUEUED},
	} {
		t.Run(name, func(t *testing.T) {
			nodetest.InVirtualTime(t, func(t *testing.T) {
				host := clustertest.NewNetwork(t, 1).Host("127.0.0.1")
				nodetest.SetHost(t, host)
				t.Cleanup(host.Kill)
				server := startBrokenServer(t, respondWith(http.StatusInternalServerError))
				n := startLongRetryNode(t)
				n.startList(server.url, "good", 2)
				time.Sleep(2 * time.Hour)
				if c.outage != nil {
					server.instead.Store(&c.outage)
				}
				n.startNamedList(c.list, cmp.Or(c.url, server.url), "bad", 1)
				time.Sleep(30 * time.Minute)
				n.expect("bad0", c.want, true)
			})
		})
	}
}

// The kept file that shows the dead link says nothing about the host that needs a VPN.
func TestRepeatedListWaitsForOneOfItsHosts(t *testing.T) {
	nodetest.InVirtualTime(t, func(t *testing.T) {
		inside := startBrokenServer(t, portalPage)
		public := startBrokenServer(t, portalPage)
		n := startLongRetryNode(t)
		n.startList(inside.url, "inside", 1)
		time.Sleep(time.Minute)
		n.startList(public.url, "public", 1)
		time.Sleep(2 * time.Hour)
		inside.instead.Store(new(http.HandlerFunc(portalPage)))
		n.startList(public.url, "bad", 1)
		n.startList(inside.url, "new", 1)
		time.Sleep(20 * time.Minute)
		n.expect("bad0", pb.Transfer_FAILED, true)
		n.expect("new0", pb.Transfer_QUEUED, true)
	})
}

func TestListEndsDespiteManyRedirectsToADeadDomain(t *testing.T) {
	nodetest.InVirtualTime(t, func(t *testing.T) {
		host := clustertest.NewNetwork(t, 1).Host("127.0.0.1")
		nodetest.SetHost(t, host)
		t.Cleanup(host.Kill)
		server := startBrokenServer(t, http.RedirectHandler("http://dead.test/f", http.StatusFound).ServeHTTP)
		n := startLongRetryNode(t)
		n.startList(server.url, "good", 3)
		time.Sleep(5 * time.Second)
		const links = 40
		n.startList(server.url, "bad", links)
		time.Sleep(5 * time.Minute)
		for i := range links {
			n.expect(fmt.Sprint("bad", i), pb.Transfer_FAILED, true)
		}
	})
}

func TestListTellsADeadLinkFromABusyHostBehindAProxy(t *testing.T) {
	for host, want := range map[string]pb.Transfer_Status{"good.test": pb.Transfer_FAILED, "busy.test": pb.Transfer_QUEUED} {
		t.Run(host, func(t *testing.T) {
			nodetest.InVirtualTime(t, func(t *testing.T) {
				proxy := startBrokenServer(t, respondWith(http.StatusServiceUnavailable))
				n := startLongRetryNode(t)
				for _, link := range [][2]string{{host, "bad"}, {"good.test", "good"}} {
					line := n.download(link[1], "http://"+link[0]+"/"+link[1])
					line.RefusePage = new(true)
					line.ListId = new("list")
					line.Network = &pb.Network{HttpProxy: proxy.url}
					n.start(line)
					time.Sleep(time.Second)
				}
				time.Sleep(30 * time.Minute)
				n.expect("good", pb.Transfer_COMPLETED, false)
				n.expect("bad", want, true)
			})
		})
	}
}

// The host of one list needs a VPN, while another list makes progress.
func TestListsShareNoEvidence(t *testing.T) {
	for list, want := range map[string]pb.Transfer_Status{"list": pb.Transfer_FAILED, "other": pb.Transfer_QUEUED} {
		t.Run(list, func(t *testing.T) {
			nodetest.InVirtualTime(t, func(t *testing.T) {
				host := clustertest.NewNetwork(t, 1).Host("127.0.0.1")
				nodetest.SetHost(t, host)
				t.Cleanup(host.Kill)
				server := startUnsteadyServer(t, 8, nil)
				server.instead.Store(nil)
				n := startLongRetryNode(t)
				n.startNamedList(list, "http://vpn.test", "inside", 2)
				time.Sleep(10 * time.Second)
				n.startList(server.url, "good", 10)
				time.Sleep(30 * time.Minute)
				n.expect("inside0", want, true)
			})
		})
	}
}

func TestListOutlastsAnOutageInItsMiddle(t *testing.T) {
	for name, outage := range map[string]http.HandlerFunc{"500": respondWith(http.StatusInternalServerError), "portal": portalPage} {
		t.Run(name, func(t *testing.T) {
			nodetest.InVirtualTime(t, func(t *testing.T) {
				server := startUnsteadyServer(t, 80, nil)
				server.instead.Store(nil)
				n := startLongRetryNode(t)
				n.startList(server.url, "early", 10)
				time.Sleep(500 * time.Millisecond)
				server.instead.Store(&outage)
				n.startList(server.url, "late", 3)
				time.Sleep(50 * time.Minute)
				server.instead.Store(nil)
				time.Sleep(time.Minute)
				for i := range 3 {
					n.expect(fmt.Sprint("late", i), pb.Transfer_COMPLETED, false)
				}
			})
		})
	}
}

func TestOutageAfterARedirectHoldsOnlyItsOwnFiles(t *testing.T) {
	nodetest.InVirtualTime(t, func(t *testing.T) {
		target := startUnsteadyServer(t, 80, hangUp)
		origin := startUnsteadyServer(t, 80, nil)
		origin.instead.Store(new(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path == "/here" {
				origin.serve(w, r)
				return
			}
			http.Redirect(w, r, target.url+r.URL.Path, http.StatusFound)
		})))
		n := startLongRetryNode(t)
		const files = 20
		for i := range files {
			n.start(n.download(fmt.Sprint(i), fmt.Sprint(origin.url, "/", i)))
		}
		time.Sleep(2 * time.Hour)
		before := target.requests.Load()
		n.start(n.download("here", origin.url+"/here"))
		time.Sleep(5 * time.Minute)
		n.expect("here", pb.Transfer_COMPLETED, false)
		if got := target.requests.Load() - before; got > 2 {
			t.Errorf("a success at the origin has caused %d requests at the target", got)
		}
		target.instead.Store(nil)
		time.Sleep(10 * time.Minute)
		for i := range files {
			n.expect(fmt.Sprint(i), pb.Transfer_COMPLETED, false)
		}
	})
}

func TestLongRetryRepeatsOnlyAnUnansweredPost(t *testing.T) {
	nodetest.InVirtualTime(t, func(t *testing.T) {
		answering := startUnsteadyServer(t, 8, portalPage)
		silent := startUnsteadyServer(t, 8, hangUp)
		n := startLongRetryNode(t)
		for id, server := range map[string]*unsteadyServer{"answered.zip": answering, "unanswered.zip": silent} {
			post := n.download(id, server.url+"/export.zip")
			post.Method = http.MethodPost
			post.Body = []byte("day=1")
			n.start(post)
		}
		time.Sleep(30 * time.Minute)
		n.expect("answered.zip", pb.Transfer_FAILED, true)
		n.expect("unanswered.zip", pb.Transfer_QUEUED, true)
		if got := answering.requests.Load(); got != 1 {
			t.Errorf("the POST was sent %d times", got)
		}
	})
}

func TestLongRetrySyncEndsDespiteABrokenFile(t *testing.T) {
	for name, c := range map[string]struct {
		status int
		move   bool
		want   pb.Sync_Status
	}{
		"500":           {http.StatusInternalServerError, false, pb.Sync_INCOMPLETE},
		"500 in a move": {http.StatusInternalServerError, true, pb.Sync_INCOMPLETE},
		"502":           {http.StatusBadGateway, false, pb.Sync_RUNNING},
	} {
		t.Run(name, func(t *testing.T) {
			nodetest.InVirtualTime(t, func(t *testing.T) {
				remote := newAbsentPlace(t, "file")
				remote.put("good.zip", []byte("good"))
				remote.put("bad.zip", []byte("bad"))
				files := &webdav.Handler{FileSystem: webdav.Dir(remote.folder), LockSystem: webdav.NewMemLS()}
				url := remote.serve(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
					if r.Method == http.MethodGet && r.URL.Path == "/bad.zip" {
						w.WriteHeader(c.status)
						return
					}
					time.Sleep(time.Millisecond)
					files.ServeHTTP(w, r)
				}))
				n := startLongRetryNode(t)
				template := &pb.Transfer{
					Source:      &pb.Endpoint{Url: strings.Replace(url, "http", "webdav", 1) + "/"},
					Destination: &pb.Endpoint{Url: "file://" + filepath.Join(n.root, "out") + "/"},
				}
				want := &pb.Sync{Name: "s", Template: template, RemoveSource: c.move, StableFor: durationpb.New(0)}
				if _, err := n.CreateSync(t.Context(), &pb.CreateSyncRequest{Sync: want, Run: true}); err != nil {
					t.Fatal(err)
				}
				time.Sleep(time.Hour)
				if m := stateOfFirstRun(t, n.Client); m.GetStatus() != c.want {
					t.Errorf("want %s: %v", c.want, m)
				}
			})
		})
	}
}

func TestShortListEndsDespiteADeadDomain(t *testing.T) {
	nodetest.InVirtualTime(t, func(t *testing.T) {
		host := clustertest.NewNetwork(t, 1).Host("127.0.0.1")
		nodetest.SetHost(t, host)
		t.Cleanup(host.Kill)
		server := startUnsteadyServer(t, 8, nil)
		server.instead.Store(nil)
		n := startLongRetryNode(t)
		n.startList(server.url, "good", 2)
		n.startList("http://dead.test", "dead", 1)
		time.Sleep(5 * time.Minute)
		if m := n.expect("dead0", pb.Transfer_FAILED, true); m.GetError().GetCode() != string(errcode.DNS) {
			t.Errorf("the error is %v, want %s", m.GetError(), errcode.DNS)
		}
	})
}
