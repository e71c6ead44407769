//go:build integration || race

package systemtest

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"godwit/node/nodetest"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// faultySite is a namingSite that fails until it is repaired. The parameter "fault" of a request selects how.
type faultySite struct {
	namingSite
	repaired chan struct{}
	hits     atomic.Int32
}

// startFaultySite returns the site, and a URL of r.csv to which more parameters can be appended.
func startFaultySite(t *testing.T) (site *faultySite, link string) {
	site = &faultySite{repaired: make(chan struct{})}
	return site, nodetest.StartServer(t, site).URL + "/download?as=r.csv&"
}

func (s *faultySite) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	fault := r.FormValue("fault")
	select {
	case <-s.repaired:
		fault = ""
	default:
		s.hits.Add(1)
	}
	switch fault {
	case "":
		s.namingSite.ServeHTTP(w, r)
	case "reset":
		panic(http.ErrAbortHandler)
	case "silent":
		select {
		case <-s.repaired:
			s.namingSite.ServeHTTP(w, r)
		case <-r.Context().Done():
		}
	default:
		var status int
		fmt.Sscan(fault, &status)
		w.WriteHeader(status)
	}
}

func (s *faultySite) repair(t *testing.T) {
	t.Helper()
	if s.hits.Load() == 0 {
		t.Error("no request met the fault")
	}
	close(s.repaired)
}

func TestUnavailableSourceIsNamedLater(t *testing.T) {
	for _, fault := range []string{"503", "429", "reset", "silent"} {
		for name, c := range map[string]struct{ id, file, fields string }{
			"folder":               {"t", "", ""},
			"folder and nameLater": {"t", "", `, "nameLater": true`},
			"nameLater":            {"t", "pending", `, "nameLater": true`},
			"derived ID":           {request.DeriveID("a", "b"), "", ""},
		} {
			t.Run(fault+" "+name, func(t *testing.T) {
				nodetest.InVirtualTime(t, func(t *testing.T) {
					b := startBad(t, nil)
					site, link := startFaultySite(t)
					link += "fault=" + fault
					folder := "file://" + b.root + "/"
					create := transferBetween(c.id, link, folder+c.file, c.fields)
					for range 2 {
						if got := b.want("", createTransfer, create); got.field("nameLater") != true {
							t.Errorf("the response is %s, want nameLater", got.body)
						}
					}
					b.until("TransferService/GetTransfer", fmt.Sprintf(`{"id": %q}`, c.id), func(answer) bool { return site.hits.Load() > 0 })
					site.repair(t)
					b.awaitTransfer(c.id)
					got := b.want("", createTransfer, create)
					if got.field("status") != "COMPLETED" || got.field("destination.url") != folder+"r.csv" || got.field("nameLater") != nil {
						t.Errorf("the repeated request returns %s, want the completed r.csv", got.body)
					}
					b.want(errcode.IDConflict, createTransfer, transferBetween(c.id, link, folder+"other/"+c.file, c.fields))
					b.want(errcode.IDConflict, createTransfer, transferBetween(c.id, link+"&doc=2", folder+c.file, c.fields))
				})
			})
		}
	}
}

func TestPermanentErrorIsNotNamedLater(t *testing.T) {
	nodetest.InVirtualTime(t, func(t *testing.T) {
		b := startBad(t, nil)
		_, link := startFaultySite(t)
		for _, status := range []string{"400", "401", "403", "404", "410"} {
			got := b.ask(createTransfer, transferBetween("t", link+"fault="+status, "file://"+b.root+"/", `, "retryFor": "600s"`))
			if got.code() == "" {
				t.Errorf("after status %s, the response is %s, want an error", status, got.body)
			}
		}
	})
}

func TestLateNamesOfABatchKeepEachOther(t *testing.T) {
	const n = 40 // more than are looked up at a time
	for _, policy := range []string{"FAIL", "SKIP", "OVERWRITE"} {
		t.Run(policy, func(t *testing.T) {
			nodetest.InVirtualTime(t, func(t *testing.T) {
				b := startBad(t, nil)
				site, link := startFaultySite(t)
				var all []string
				for i := range n {
					all = append(all, fmt.Sprintf(`{"id": "t%d", "source": {"url": "%sfault=silent&doc=%[1]d"}, "destination": {"url": "file://%[3]s/"}, "ifExists": %q}`,
						i, link, b.root, policy))
				}
				b.want("", "TransferService/CreateTransfers", `{"transfers": [`+strings.Join(all, ",")+`]}`)
				site.repair(t)
				var completed []string
				for i := range n {
					switch got := b.awaitTransfer(fmt.Sprint("t", i)); {
					case got.field("status") == "COMPLETED":
						completed = append(completed, fmt.Sprint("doc=", i))
					case got.field("error.code") != string(errcode.NameCollision):
						t.Errorf("transfer %d is %s, want name.collision", i, got.body)
					}
				}
				content, _ := os.ReadFile(filepath.Join(b.root, "r.csv"))
				if len(completed) != 1 || !strings.HasSuffix(string(content), completed[0]) {
					t.Errorf("%q have completed, and the file has %q; want only its own transfer", completed, content)
				}
			})
		})
	}
}

func TestLateNameGetsHashOnlyBesideAnotherSource(t *testing.T) {
	for doc, want := range map[string]any{"1": string(errcode.DestBusy), "2": nil} {
		t.Run(doc, func(t *testing.T) {
			nodetest.InVirtualTime(t, func(t *testing.T) {
				b := startBad(t, nil)
				site, link := startFaultySite(t)
				link += "fault=silent&doc="
				folder := "file://" + b.root + "/"
				const ofList = `, "listId": "list"`
				b.want("", createTransfer, transferBetween("late", link+"1", folder, ofList))
				named := transferBetween("named", link+doc, folder+"r.csv", ofList)
				b.want("", createTransfer, `{"start": false, `+strings.TrimPrefix(named, "{"))
				site.repair(t)
				got := b.awaitTransfer("late")
				hashed, _ := filepath.Glob(filepath.Join(b.root, "r-*.csv"))
				if got.field("error.code") != want || (len(hashed) == 1) != (want == nil) {
					t.Errorf("got the files %q and %s, want the error %v", hashed, got.body, want)
				}
			})
		})
	}
}

func TestLateNamesOnSeveralNodesKeepEachOther(t *testing.T) {
	for _, policy := range []pb.ExistsPolicy_IfExists{pb.ExistsPolicy_SKIP, pb.ExistsPolicy_OVERWRITE} {
		t.Run(policy.String(), func(t *testing.T) {
			simulate(t, func(s *simulation) {
				c := s.StartNodes(3)
				site := &faultySite{repaired: make(chan struct{})}
				addr, err := s.Servers.Serve(":8080", site)
				s.Check(err)
				req := &pb.CreateTransfersRequest{}
				for i := range 12 {
					req.Transfers = append(req.Transfers, &pb.Transfer{
						Id:          fmt.Sprint("t", i),
						Source:      &pb.Endpoint{Url: fmt.Sprintf("http://%s/download?as=r.csv&fault=silent&doc=%d", addr, i)},
						Destination: &pb.Endpoint{Url: "file://" + s.Shared.Root + "/"},
						IfExists:    policy,
						ListId:      new("list"),
					})
				}
				s.Must(c.CreateMany(s.Context(), req))
				time.Sleep(time.Second) // in virtual time; every node is now waiting for a response
				site.repair(t)
				time.Sleep(time.Minute)
				for i, want := range req.Transfers {
					got := s.Get(c, want.Id)
					content, _ := os.ReadFile(strings.TrimPrefix(got.GetDestination().GetUrl(), "file://"))
					if got.GetStatus() != pb.Transfer_COMPLETED || !strings.HasSuffix(string(content), fmt.Sprint("doc=", i)) {
						s.Errorf("the file has %q, want its own content: %v", content, got)
					}
				}
			})
		})
	}
}
