//go:build (integration || race) && linux

package systemtest

import (
	"bytes"
	"fmt"
	"os"
	"syscall"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"godwit/client"
	pb "godwit/protos/godwit/v1"
)

// This file covers what formats 12 and 13 added, a long-retry job, kept transfers and the summaries of single shards.
// A killed service has them in the data folder "format13".

const (
	// keptTransfers is enough for one of the 16 pages to get the 4 summaries that a stopping node writes.
	keptTransfers    = 49
	releasedRetryFor = 14 * 24 * time.Hour
)

var keptLabels = map[string]string{"godwit/keep": "true"}

func (r *released) writeFormat13() {
	r.writeKept()
	if log, err := os.ReadFile(r.path("format13/state/records.log")); !bytes.Contains(log, []byte("ended/s")) {
		r.Fatalf("the stopped node has written no summaries: %v", err)
	}
	address, stop := r.startNode("--data-dir", "format13")
	defer stop(syscall.SIGKILL)
	r.writeFiles("files/snapshot", "plain")
	r.must("sync", "create", "links", here+"files/snapshot", here+"files/followed", "--links", "follow-all", "--server", address)
	r.must("sync", "watch", "links", "--server", address)
	c := r.client(address)
	for _, id := range []string{"patient", "nameless"} {
		r.transfer(c.Create(r.Context(), &pb.Transfer{
			Id: id, NameLater: new(id == "nameless"), Retries: new(int32(0)), RetryFor: durationpb.New(releasedRetryFor),
			Source: &pb.Endpoint{Url: "http://" + releasedAddr + "/away/" + id}, Destination: &pb.Endpoint{Url: here + "files/waiting/" + id},
		}, true))
		r.wait(c, id, func(t *pb.Transfer) bool { return t.GetAttention() != nil })
	}
}

func (r *released) finishFormat13() {
	r.must("state", "fsck", "--data-dir", "format13")
	address, stop := r.startNode("--data-dir", "format13")
	defer stop(syscall.SIGTERM)
	c := r.client(address)
	r.finishKept(c)
	// Even after its deadline, a long-retry transfer fails only if another attempt fails.
	for _, id := range []string{"patient", "nameless"} {
		r.wait(c, id, func(t *pb.Transfer) bool { return client.Terminal(t.GetStatus()) })
		got := r.transfer(c.Get(r.Context(), id))
		if got.GetStatus() != pb.Transfer_COMPLETED || got.GetRetryFor().AsDuration() != releasedRetryFor {
			r.Errorf("%s is %v, want it completed with a patience of %s", id, got, releasedRetryFor)
		}
	}
	r.checkFolder("files/waiting", offeredName, "patient")
	r.checkFile("files/waiting/" + offeredName)
	r.checkFile("files/waiting/patient")
	r.finishLinks(address)
}

// writeKept completes transfers that must be kept, acknowledges the first, and stops the node in order.
func (r *released) writeKept() {
	c, stop := r.serve("--data-dir", "format13")
	defer stop(syscall.SIGTERM)
	r.writeFiles(partnerFolder, "kept")
	for i := range keptTransfers {
		id := fmt.Sprint("kept", i)
		r.transfer(c.Create(r.Context(), &pb.Transfer{
			Id: id, Labels: keptLabels, Source: &pb.Endpoint{Url: partnerURL("kept")}, Destination: &pb.Endpoint{Url: here + "files/kept/" + id},
		}, true))
		r.wait(c, id, func(t *pb.Transfer) bool { return t.GetStatus() == pb.Transfer_COMPLETED })
	}
	r.transfer(c.Acknowledge(r.Context(), "kept0"))
}

// finishKept acknowledges the other kept transfers, which it finds by fields that their summaries have.
func (r *released) finishKept(c *client.Client) {
	filter := &pb.ListTransfersRequest{Labels: keptLabels, Unacknowledged: true, Statuses: []pb.Transfer_Status{pb.Transfer_COMPLETED}}
	for _, want := range []int{keptTransfers - 1, 0} {
		found := 0
		for t, err := range c.List(r.Context(), filter) {
			id := r.transfer(t, err).GetId()
			r.transfer(c.Acknowledge(r.Context(), id))
			found++
		}
		if found != want {
			r.Errorf("%d kept transfers are unacknowledged, want %d", found, want)
		}
	}
}

// finishLinks checks that the sync still follows a link that leads out of its source.
func (r *released) finishLinks(server string) {
	r.writeFiles("files/blobs", "outside")
	if err := os.Symlink("../blobs/outside", r.path("files/snapshot/link")); err != nil {
		r.Fatal(err)
	}
	r.must("sync", "run", "links", "--server", server)
	r.remove("files/blobs/outside") // a copied link would now be broken
	r.checkFolder("files/followed", "link", "plain")
	if got, err := os.ReadFile(r.path("files/followed/link")); string(got) != "outside" {
		r.Errorf("the copy of the link has %q, want the content of its target: %v", got, err)
	}
}
