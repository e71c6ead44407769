//go:build (integration || race) && linux

package systemtest

import (
	"crypto/sha256"
	"fmt"
	"syscall"

	"google.golang.org/protobuf/types/known/durationpb"

	"godwit/client"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
)

// This file covers the long lists of format 14, and the order of a transfer that has waited. A killed service has them in
// the data folder "format14".

func (r *released) writeFormat14() {
	address, stop := r.startNode("--data-dir", "format14")
	defer stop(syscall.SIGKILL)
	r.writeLongLists(address)
	r.writeWaitingOverwrite(r.client(address))
}

func (r *released) finishFormat14() {
	r.must("state", "fsck", "--data-dir", "format14")
	r.writeFile("files/overwritten/edited", "a later edit")
	address, stop := r.startNode("--data-dir", "format14")
	defer stop(syscall.SIGTERM)
	r.finishLongLists(address)
	r.finishWaitingOverwrite(r.client(address))
}

// writeLongLists creates a sync that has never run. Only the state has its paths and checksums.
func (r *released) writeLongLists(server string) {
	sum := fmt.Sprintf("%x  ", sha256.Sum256([]byte("good")))
	r.writeFile("paths", "good\ndamaged\n"+absentPaths(""))
	r.writeFile("sums", sum+"good\n"+sum+"damaged\n"+absentPaths(sum))
	r.writeFiles("files/listed", "good", "damaged", "unlisted")
	r.must("sync", "create", "listed", here+"files/listed", here+"files/chosen",
		"--files-from", "paths", "--checksum-file", "sums", "--cron", "0 0 29 2 *", "--server", server)
	r.remove("paths")
	r.remove("sums")
}

// finishLongLists checks that the paths keep one file out, and the checksums another.
func (r *released) finishLongLists(server string) {
	r.checkExit(7, "sync", "run", "listed", "--server", server)
	r.checkFolder("files/chosen", "good")
}

// writeWaitingOverwrite returns when a download that may replace a file waits for its server.
func (r *released) writeWaitingOverwrite(c *client.Client) {
	r.writeFiles("files/overwritten", "edited")
	r.transfer(c.Create(r.Context(), &pb.Transfer{
		Id: "edited", IfExists: pb.ExistsPolicy_OVERWRITE, Retries: new(int32(0)), RetryFor: durationpb.New(releasedRetryFor),
		Source: &pb.Endpoint{Url: "http://" + releasedAddr + "/away/edited"}, Destination: &pb.Endpoint{Url: here + "files/overwritten/edited"},
	}, true))
	r.wait(c, "edited", func(t *pb.Transfer) bool { return t.GetAttention() != nil })
}

// finishWaitingOverwrite checks that the download keeps the file, which is now newer than its order.
func (r *released) finishWaitingOverwrite(c *client.Client) {
	r.wait(c, "edited", func(t *pb.Transfer) bool { return client.Terminal(t.GetStatus()) })
	if got := r.transfer(c.Get(r.Context(), "edited")); got.GetError().GetCode() != string(errcode.DestChanged) {
		r.Errorf("the download over a newer file is %s: %s", got.GetStatus(), got.GetError())
	}
}
