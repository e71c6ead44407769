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
)

// namingSite responds with the query of a request, under the file name in its parameter "as".
type namingSite struct{ down atomic.Bool }

func (s *namingSite) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	query := r.URL.Query()
	switch {
	case s.down.Load():
		w.WriteHeader(http.StatusNotFound)
		return
	case query.Has("to"):
		http.Redirect(w, r, query.Get("to"), http.StatusFound)
		return
	case query.Has("as"):
		w.Header().Set("Content-Disposition", fmt.Sprintf("attachment; filename=%q", query.Get("as")))
	}
	http.ServeContent(w, r, r.URL.Path, time.Unix(1e9, 0), strings.NewReader(r.URL.RawQuery))
}

func transferBetween(id, from, to, fields string) string {
	return fmt.Sprintf(`{"transfer": {"id": %q, "source": {"url": %q}, "destination": {"url": %q}%s}}`, id, from, to, fields)
}

func TestNodeNamesTheFileInAFolder(t *testing.T) {
	nodetest.InVirtualTime(t, func(t *testing.T) {
		b := startBad(t, nil)
		site := &namingSite{}
		url := nodetest.StartServer(t, site).URL
		if err := os.WriteFile(filepath.Join(b.root, ".env"), nil, 0o600); err != nil {
			t.Fatal(err)
		}
		folder := "file://" + b.root + "/out/"
		cases := []struct{ from, name string }{
			{url + "/a%20b.csv?as=other.csv", "a b.csv"},
			{url + "/download?as=report.pdf", "report.pdf"},
			{url + "/download?as=../../up", "up"},
			{url + "/download?as=..", "download"},
			{url + "/download?as=a%252F..%252Fb", "a%252F..%252Fb"},
			{url + "/get?to=/release.zip", "release.zip"},
			{"file://" + b.root + "/.env", ".env"},
		}
		for _, repeated := range []bool{false, true} {
			site.down.Store(repeated)
			for i, c := range cases {
				id := fmt.Sprint("t", i)
				if got := b.want("", createTransfer, transferBetween(id, c.from, folder, "")).field("destination.url"); got != folder+c.name {
					t.Errorf("%s goes to %v, want %s", c.from, got, folder+c.name)
				}
				b.awaitTransfer(id)
			}
		}
		b.want(errcode.IDConflict, createTransfer, transferBetween("t1", url+"/download?as=other.pdf", folder, ""))
		if got := b.ask(createTransfer, transferBetween("new", url+"/download?id=1", folder, "")); got.code() != errcode.Status {
			t.Errorf("without a name from the server, the response is %s, want its error", got.body)
		}
	})
}

func TestChosenNameKeepsTheFileOfAnotherURL(t *testing.T) {
	nodetest.InVirtualTime(t, func(t *testing.T) {
		b := startBad(t, nil)
		link := nodetest.StartServer(t, &namingSite{}).URL + "/download?as=r.csv&"
		folder := "file://" + b.root + "/"
		file := filepath.Join(b.root, "r.csv")
		const overwrite = `, "ifExists": "OVERWRITE"`
		arrives := func(id, query, to string) {
			t.Helper()
			b.want("", createTransfer, transferBetween(id, link+query, to, overwrite))
			b.awaitTransfer(id)
			if got, _ := os.ReadFile(file); !strings.HasSuffix(string(got), query) {
				t.Errorf("after %s, the file has %q, want %s", id, got, query)
			}
		}
		arrives("first", "doc=1&sig=old", folder)
		for _, policy := range []string{"FAIL", "SKIP", "OVERWRITE"} {
			b.want(errcode.NameCollision, createTransfer, transferBetween(policy, link+"doc=2", folder, `, "ifExists": "`+policy+`"`))
		}
		arrives("renewed", "doc=1&sig=new", folder)
		arrives("named", "doc=2", folder+"r.csv")
		if err := os.Remove(file); err != nil {
			t.Fatal(err)
		}
		arrives("freed", "doc=3", folder)
	})
}

func TestBatchNamesItsFiles(t *testing.T) {
	simulate(t, func(s *simulation) {
		c := s.StartNodes(2)
		addr, err := s.Servers.Serve(":8080", &namingSite{})
		s.Check(err)
		for _, folder := range []string{"file://" + s.Shared.Root + "/", "s3://results/in/"} {
			req := &pb.CreateTransfersRequest{}
			for i := range 12 {
				req.Transfers = append(req.Transfers, &pb.Transfer{
					Source:      &pb.Endpoint{Url: fmt.Sprintf("http://%s/download?as=%d.csv&doc=%d", addr, i%3, i)},
					Destination: &pb.Endpoint{Url: folder},
					IfExists:    pb.ExistsPolicy_OVERWRITE,
				})
			}
			results, err := c.CreateMany(s.Context(), req)
			s.Check(err)
			accepted := 0
			for i, r := range results {
				switch want := fmt.Sprintf("%s%d.csv", folder, i%3); {
				case r.GetTransfer().GetDestination().GetUrl() == want:
					accepted++
				case r.GetError().GetCode() != string(errcode.NameCollision):
					s.Errorf("result %d is %v, want %s or name.collision", i, r, want)
				}
			}
			if accepted != 3 {
				s.Errorf("%d transfers into %s were accepted, want one for each of 3 names", accepted, folder)
			}
		}
	})
}
