//go:build (integration || race) && linux

package systemtest

import (
	"os"
	"slices"
	"strconv"
	"syscall"
	"time"

	"godwit/client"
	pb "godwit/protos/godwit/v1"
)

// This file covers the record types that format 2 added: a warm set, a link with a budget, and an
// open completion group with more members than fit in its record. They are in the data folder of a
// second service.

const (
	format2Config = "format2.yaml"
	largeGroup    = 1010
)

func (r *released) serveFormat2() (*client.Client, func(os.Signal)) {
	return r.serve("--data-dir", "format2", "--config", format2Config)
}

func (r *released) writeFormat2() {
	ctx := r.Context()
	config := "links:\n  paid:\n    budget: {bytes: 500G, every: month}\n"
	if err := os.WriteFile(r.path(format2Config), []byte(config), 0o600); err != nil {
		r.Fatal(err)
	}
	c, stop := r.serveFormat2()
	defer stop(syscall.SIGKILL)

	if _, err := c.OpenLink(ctx, "paid", time.Hour, "the night shift"); err != nil {
		r.Fatal(err)
	}
	set := &pb.WarmSet{
		Name: "models", Manifest: []byte(releasedURL("warm") + "\n"),
		Download: &pb.Transfer{Destination: &pb.Endpoint{Url: here + "files/"}},
	}
	if _, err := c.CreateWarmSet(ctx, set); err != nil {
		r.Fatal(err)
	}
	r.awaitWarmSet(c, pb.WarmItem_NEW)

	if _, err := c.CreateCompletionGroup(ctx, &pb.CompletionGroup{Id: "large"}); err != nil {
		r.Fatal(err)
	}
	for i := range largeGroup {
		id := "member-" + strconv.Itoa(i)
		r.transfer(c.Create(ctx, &pb.Transfer{
			Id: id, CompletionGroup: "large",
			Source: &pb.Endpoint{Url: releasedURL(id)}, Destination: &pb.Endpoint{Url: here + "files/" + id},
		}, false))
	}
	// A member is recorded in its group before it can end.
	r.transfer(c.Cancel(ctx, "member-0", "not wanted"))
}

func (r *released) finishFormat2() {
	ctx := r.Context()
	c, stop := r.serveFormat2()
	defer stop(syscall.SIGTERM)

	links, err := c.Links(ctx)
	if err != nil || len(links) != 1 || len(links[0].GetOpenings()) != 1 || links[0].GetOpenings()[0].GetBy() != "the night shift" {
		r.Errorf("the links are %v, %v", links, err)
	}

	r.awaitWarmSet(c, pb.WarmItem_NEW)
	if _, err := c.RunWarmSet(ctx, "models"); err != nil {
		r.Fatal(err)
	}
	// The inode of the unpacked file differs from the recorded inode, so the file may be downloaded
	// again.
	r.awaitWarmSet(c, pb.WarmItem_NEW, pb.WarmItem_UNCHANGED)

	large, err := c.CompletionGroup(ctx, "large")
	if err != nil || large.GetStatus() != pb.CompletionGroup_OPEN || large.GetMembers().GetTotal() != largeGroup {
		r.Errorf("the large completion group is %v, %v", large, err)
	}
}

// awaitWarmSet waits for the end of a run, which must have one of the outcomes.
func (r *released) awaitWarmSet(c *client.Client, outcomes ...pb.WarmItem_Outcome) {
	r.Helper()
	set, err := c.WaitWarmSet(r.Context(), "models")
	if err != nil || len(set.GetItems()) != 1 || !slices.Contains(outcomes, set.GetItems()[0].GetOutcome()) {
		r.Fatalf("the warm set is %v, %v", set, err)
	}
	r.checkFile("files/warm")
}
