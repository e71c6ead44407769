//go:build integration || race

package systemtest

import (
	"bytes"
	"net/http"
	"os"
	"path/filepath"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"

	"godwit/internal/speedtest"
	"godwit/node/nodetest"
	pb "godwit/protos/godwit/v1"
)

// checkTransfer is like check, for one file of the given size.
func (a absence) checkTransfer(t *testing.T, size int) {
	remote := a.newPlace(t)
	n := startLongRetryNode(t)
	remote.introduce(n.Client)
	content := bytes.Repeat([]byte("godwit\x00\x01"), size/8)
	far := proto.CloneOf(remote.end)
	far.Url += "a.zip"
	path := filepath.Join(n.root, "a.zip")
	want := &pb.Transfer{Id: "a", Source: far, Destination: &pb.Endpoint{Url: "file://" + path}, RemoveSource: a.move}
	if a.move {
		want.StableFor = durationpb.New(0)
	}
	if !a.upload {
		remote.put("a.zip", content)
	} else if err := os.WriteFile(path, content, 0o600); err != nil {
		t.Fatal(err)
	} else {
		want.Source = want.GetDestination()
		want.Destination = far
	}
	if a.relay {
		other := newAbsentPlace(t, "webdav")
		want.Destination = &pb.Endpoint{Url: other.end.GetUrl() + "a.zip"}
		path = filepath.Join(other.folder, "a.zip")
	}
	remote.budget.Store(a.budget)
	remote.leavesAt.Store(a.leavesAt)
	n.start(want)

	time.Sleep(a.lasts)
	if m, err := n.Get(t.Context(), "a"); m.GetAttention() == nil || m.GetFinishTime() != nil {
		t.Fatalf("while the place is away: %v, %v", m, err)
	}
	remote.comeBack()
	switch {
	case a.scheme == "put": // each attempt sends the file again, so the delay has kept doubling
		time.Sleep(a.lasts + time.Minute)
	case a.lasts < time.Hour:
		time.Sleep(time.Minute)
	default:
		time.Sleep(10 * time.Minute)
	}
	n.expect("a", pb.Transfer_COMPLETED, false)
	if m, err := n.Get(t.Context(), "a"); !a.upload && !a.relay && m.GetProgress().GetRestarts() > 0 {
		t.Errorf("the download has started over: %v, %v", m, err)
	}
	source := remote.get("a.zip")
	result, _ := os.ReadFile(path)
	if a.upload {
		source, result = result, source
	}
	if !bytes.Equal(result, content) || (source == nil) != a.move {
		t.Errorf("the destination has %d bytes, and the source %d", len(result), len(source))
	}
}

func TestTransferOutlastsEachKindOfPlace(t *testing.T) {
	speedtest.Full(t)
	const size = 2 << 20
	// Each virtual day takes several seconds, and nothing changes after the first hour.
	long := time.Duration(speedtest.Cases(t, 2, 2, 24)) * time.Hour
	cases := map[string]absence{
		"http download": {scheme: "http", budget: size / 2, lasts: long},
		"removal":       {scheme: "webdav", move: true, budget: 1 << 60, leavesAt: http.MethodDelete, lasts: long},
	}
	for _, scheme := range []string{"s3", "webdav", "sftp", "ftp"} {
		cases[scheme+" download"] = absence{scheme: scheme, budget: size / 2, lasts: long}
		cases[scheme+" upload"] = absence{scheme: scheme, upload: true, budget: size / 2, lasts: long}
		cases[scheme+" move"] = absence{scheme: scheme, upload: true, move: true, lasts: 50 * time.Minute}
	}
	portals := map[string]http.HandlerFunc{"page": portalPage, "redirect": portalRedirect, "511": respondWith(http.StatusNetworkAuthenticationRequired)}
	for name, portal := range portals {
		for _, scheme := range []string{"s3", "webdav"} {
			cases[scheme+" download, "+name] = absence{scheme: scheme, portal: portal, lasts: 20 * time.Minute}
			cases[scheme+" move, "+name] = absence{scheme: scheme, upload: true, move: true, portal: portal, lasts: 20 * time.Minute}
		}
	}
	firewall := func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("X-Ms-Error-Code", "AuthorizationFailure")
		w.WriteHeader(http.StatusForbidden)
	}
	cases["az download, firewall"] = absence{scheme: "az", portal: firewall, budget: size / 2, lasts: 20 * time.Minute}
	cases["az removal, firewall"] = absence{scheme: "az", portal: firewall, move: true, budget: 1 << 60, leavesAt: http.MethodDelete, lasts: 20 * time.Minute}
	for name, c := range disturbances(t) {
		c.budget = size / 2
		cases[name] = c
	}
	for name, c := range cases {
		t.Run(name, func(t *testing.T) { nodetest.InVirtualTime(t, func(t *testing.T) { c.checkTransfer(t, size) }) })
	}
}
