//go:build integration || race

package systemtest

import (
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"godwit/client"
	pb "godwit/protos/godwit/v1"
)

func TestHiddenQueryIsRefusedAsInput(t *testing.T) {
	ctx := t.Context()
	root := t.TempDir()
	c, err := client.New(client.Config{Servers: []string{serveHere(t, root)}})
	if err != nil {
		t.Fatal(err)
	}
	url := encodingServer(t) + "polite/a.csv"
	to := func(name string) *pb.Endpoint { return &pb.Endpoint{Url: "file://" + root + "/" + name} }
	create := func(want *pb.Transfer) error {
		_, err := c.Create(ctx, want, false)
		return err
	}
	update := func(url string) error {
		_, err := c.Update(ctx, &pb.UpdateTransferRequest{Id: "first", Url: &url})
		return err
	}
	first, err := c.Create(ctx, &pb.Transfer{
		Id:          "first",
		Source:      &pb.Endpoint{Url: url + "?id=7"},
		Mirrors:     []*pb.Endpoint{{Url: url + "2?id=7"}, {Url: url + "3"}},
		Destination: to("first"),
	}, false)
	if err != nil {
		t.Fatal(err)
	}
	if first.GetSource().GetUrl() != url || !first.GetSource().GetQueryHidden() || first.GetDestination().QueryHidden != nil {
		t.Fatalf("the ends are shown as %v and %v", first.GetSource(), first.GetDestination())
	}
	set, err := c.CreateWarmSet(ctx, &pb.WarmSet{
		Name:     "set",
		Download: &pb.Transfer{Source: &pb.Endpoint{Url: url + "?id=7"}, Destination: to("set/")},
	})
	if err != nil {
		t.Fatal(err)
	}

	whole := &pb.Endpoint{Url: url}
	_, setErr := c.CreateWarmSet(ctx, &pb.WarmSet{
		Name:     "again",
		Download: &pb.Transfer{Source: set.GetDownload().GetSource(), Destination: to("again/")},
	})
	_, syncErr := c.CreateSync(ctx, &pb.CreateSyncRequest{Sync: &pb.Sync{
		Name:     "sync",
		Template: &pb.Transfer{Source: first.GetSource(), Destination: to("sync/")},
	}})
	_, inspectErr := c.Inspect(ctx, &pb.InspectSourceRequest{Transfer: &pb.Transfer{Source: first.GetSource()}})
	var listErr error
	for _, listErr = range c.Entries(ctx, &pb.ListEntriesRequest{Place: first.GetSource()}) {
		break
	}
	for way, err := range map[string]error{
		"source":      create(&pb.Transfer{Source: first.GetSource(), Destination: to("a")}),
		"destination": create(&pb.Transfer{Source: to("a"), Destination: first.GetSource()}),
		"mirror":      create(&pb.Transfer{Source: whole, Mirrors: first.GetMirrors(), Destination: to("b")}),
		"update":      update(first.GetSource().GetUrl()),
		"warm set":    setErr,
		"sync":        syncErr,
		"inspection":  inspectErr,
		"listing":     listErr,
	} {
		if client.CodeOf(err) != "url.invalid" || !strings.Contains(err.Error(), "redacted") {
			t.Errorf("%s: got %v, want a refusal", way, err)
		}
	}

	renewed := proto.CloneOf(first.GetSource())
	renewed.Url += "?id=8"
	for way, err := range map[string]error{
		"source with a new query": create(&pb.Transfer{Source: renewed, Destination: to("c")}),
		"mirror without a query":  create(&pb.Transfer{Source: whole, Mirrors: first.GetMirrors()[1:], Destination: to("d")}),
		"update with a new query": update(url + "?id=8"),
		"update that removes it":  update(url + "?"),
		"update to another URL":   update(url + "4"),
	} {
		if err != nil {
			t.Errorf("%s: %v", way, err)
		}
	}
}
