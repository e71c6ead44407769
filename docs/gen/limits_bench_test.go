//go:build integration

package main

import (
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"godwit/client"
	"godwit/cluster/clustertest"
	"godwit/node"
	"godwit/node/config"
	"godwit/node/nodetest"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
)

// A check tests one limit.
type check func(b *bench, limit int)

// anyCode matches every error.
const anyCode errcode.Code = ""

func boundary(b *bench, code errcode.Code, accepted, refused int, try func(*bench, int) error) {
	if err := try(b, accepted); err != nil {
		b.Errorf("%d is refused: %.300v", accepted, err)
	}
	if err := try(b, refused); !hasCode(err, code) {
		b.Errorf("%d: got %.300v (%s), want an error with the code %q", refused, err, client.CodeOf(err), code)
	}
}

func hasCode(err error, code errcode.Code) bool {
	return err != nil && (client.CodeOf(err) == string(code) || strings.Contains(err.Error(), string(code)))
}

func atMost(code errcode.Code, try func(b *bench, n int) error) check {
	return func(b *bench, limit int) { boundary(b, code, limit, limit+1, try) }
}

func atLeast(code errcode.Code, try func(b *bench, n int) error) check {
	return func(b *bench, limit int) { boundary(b, code, limit, limit-1, try) }
}

// counted checks a limit on the number of objects that exist at once.
func counted(code errcode.Code, create func(b *bench, name string) error) check {
	return func(b *bench, limit int) {
		for i := 1; i < limit; i++ {
			b.must(create(b, fmt.Sprint("n", i)))
		}
		boundary(b, code, limit, limit+1, func(b *bench, n int) error { return create(b, fmt.Sprint("n", n)) })
	}
}

// timesOut checks that a transfer that gets no response fails after the limit.
func timesOut(try func(b *bench) error) check {
	return func(b *bench, limit int) {
		began := time.Now()
		err := try(b)
		if took := time.Since(began); err == nil || took.Truncate(time.Second) != time.Duration(limit) {
			b.Errorf("got %v after %v, want an error after %v", err, took, time.Duration(limit))
		}
	}
}

// testedBy names the test of a limit that is too large or too slow to reach through a node's API.
func testedBy(name string) check {
	return func(b *bench, _ int) {
		if why := noTest(name, map[string]string{}); why != "" {
			b.Error(why)
		}
	}
}

func notChecked(b *bench, _ int) { b.Skip("no test reaches this limit") }

// These addresses are on the simulated network.
const (
	unusedURL  = "http://127.0.0.1:9/"
	silentHost = "127.0.0.2"
	issuer     = "provider"
)

// bench is a node in virtual time.
type bench struct {
	*testing.T
	network *clustertest.Network
	host    *clustertest.Host
	node    *node.Node
	api     *client.Client
	root    string
}

func newBench(t *testing.T) *bench {
	b := &bench{T: t, network: clustertest.NewNetwork(t, 1), root: t.TempDir()}
	b.host = b.network.Host("127.0.0.1")
	t.Cleanup(b.host.Kill)
	nodetest.SetHost(t, b.host)
	b.node = nodetest.Start(t, node.New, nodetest.WithRootToken(t, config.Config{
		FileRoots: []string{b.root}, EgressAllow: []string{"127.0.0.0/8"},
		Issuers: map[string]config.Issuer{issuer: {URL: unusedURL, Audience: []string{"godwit"}}},
	}))
	b.api = nodetest.ClientAs(t, b.node, nodetest.RootToken, "")
	return b
}

func (b *bench) must(err error) {
	b.Helper()
	if err != nil {
		b.Fatal(err)
	}
}

func errorOf[T any](_ T, err error) error { return err }

// withEnds gives a transfer a source and a new destination, unless it has them.
func (b *bench) withEnds(t *pb.Transfer) *pb.Transfer {
	t.Source = cmp.Or(t.Source, &pb.Endpoint{Url: unusedURL})
	t.Destination = cmp.Or(t.Destination, &pb.Endpoint{Url: "file://" + b.root + "/" + rand.Text()})
	return t
}

// create creates a transfer without starting it.
func (b *bench) create(t *pb.Transfer) error {
	return errorOf(b.api.Create(b.Context(), b.withEnds(t), false))
}

// run runs a transfer and returns its error.
func (b *bench) run(t *pb.Transfer) error {
	t = nodetest.Must(b.api.Create(b.Context(), b.withEnds(t), true))(b)
	for state, err := range b.api.Watch(b.Context(), t.GetId()) {
		b.must(err)
		t = state
	}
	if t.GetStatus() != pb.Transfer_COMPLETED {
		return errors.New(t.GetError().String())
	}
	return nil
}

// download runs a download from a new server. Negative retries stand for the default.
func (b *bench) download(retries int32, serve http.HandlerFunc) error {
	t := &pb.Transfer{Source: &pb.Endpoint{Url: nodetest.StartServer(b.T, serve).URL + "/f"}}
	if retries >= 0 {
		t.Retries = &retries
	}
	return b.run(t)
}

// resumable sends the header of a file that could be resumed, and leaves the content to body.
func resumable(size int, body http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Length", fmt.Sprint(size))
		w.Header().Set("Content-Range", fmt.Sprintf("bytes 0-%d/%d", size-1, size))
		w.Header().Set("ETag", `"1"`)
		w.WriteHeader(http.StatusPartialContent)
		http.NewResponseController(w).Flush()
		body(w, r)
	}
}

// filter has the node validate a sync with the filter.
func (b *bench) filter(f *pb.SyncFilter) error {
	template := b.withEnds(&pb.Transfer{Destination: &pb.Endpoint{Url: "file://" + b.root + "/to/"}})
	return errorOf(b.api.NameSync(b.Context(), &pb.NameSyncRequest{Command: "cp", Sync: &pb.Sync{Template: template, Filter: f}}))
}

func (b *bench) warm(set *pb.WarmSet) error {
	set.Download = &pb.Transfer{Destination: &pb.Endpoint{Url: "file://" + b.root + "/" + set.GetName()}}
	if set.Manifest == nil {
		set.Download.Source = &pb.Endpoint{Url: unusedURL}
	}
	return errorOf(b.api.CreateWarmSet(b.Context(), set))
}

// post calls "Service/Method" with a JSON request.
func (b *bench) post(method, body string) error {
	req := nodetest.Must(http.NewRequestWithContext(b.Context(), http.MethodPost, "http://"+b.node.Addr()+"/godwit.v1."+method, strings.NewReader(body)))(b)
	req.Header.Set("Content-Type", "application/json")
	req.Header.Set("Authorization", "Bearer "+nodetest.RootToken)
	res := nodetest.Must(nodetest.HTTPClient(b.node).Do(req))(b)
	defer res.Body.Close()
	text, _ := io.ReadAll(res.Body)
	if res.StatusCode != http.StatusOK {
		return errors.New(string(text))
	}
	return nil
}

func padded(prefix string, size int) string { return prefix + strings.Repeat("a", size-len(prefix)) }

// texts returns count different strings with the given total size.
func texts(count, size int) []string {
	all := make([]string, count)
	for i := range all {
		all[i] = padded(fmt.Sprint(i), (size+i)/count)
	}
	return all
}
