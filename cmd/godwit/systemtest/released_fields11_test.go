//go:build (integration || race) && linux

package systemtest

import (
	"crypto/sha512"
	"fmt"
	"io/fs"
	"os"
	"regexp"
	"strings"
	"syscall"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"godwit/client"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
)

// This file covers what 0.11.0 added. A killed service has the new fields in the data folder "fields11". Two killed
// commands have shared the data folder "siblings", and the folder "claimed" has a partial file without a data folder.

var claimedDownload = []string{"get", releasedURL("claimed"), here + "claimed/claimed", "--data-dir", "lost"}

// startFields11 starts a node that keeps its records however old the archive is. It also returns a function that adds
// the node's address and a token to the arguments of a command.
func (r *released) startFields11() (c *client.Client, as func(...string) []string, stop func(os.Signal)) {
	address, stop := r.startNode("--data-dir", "fields11", "--retention", "876000h", "--api-token-file", "root.token")
	as = func(args ...string) []string {
		return append(args, "--server", address, "--api-token-file", "root.token")
	}
	return r.clientWith(address, "root.token"), as, stop
}

func (r *released) writeFields11() {
	r.writeClaim()
	r.writeSiblings()
	c, as, stop := r.startFields11()
	defer stop(syscall.SIGKILL)
	r.writeFiles("files/closed", "private")
	r.must(as("namespace", "create", "gone", "--root", "/proc/self/cwd/files/closed")...)
	r.must(as("namespace", "rm", "gone")...)
	r.writeUnclaimed(as)
	r.writeEnsured(c)
	r.writeWaitingMoves(c)
}

func (r *released) finishFields11() {
	r.finishClaim()
	r.finishSiblings()
	r.must("state", "fsck", "--data-dir", "fields11")
	r.writeFile(partnerFolder+"/fresh/growing", "growing, and now longer")
	c, as, stop := r.startFields11()
	defer stop(syscall.SIGTERM)
	_, err := c.Create(r.Context(), &pb.Transfer{
		Source:      &pb.Endpoint{Url: here + "files/closed/private"},
		Destination: &pb.Endpoint{Url: here + "files/disclosed"},
	}, true)
	if err == nil || !strings.Contains(err.Error(), string(errcode.PathDenied)) {
		r.Errorf("a copy from the folder of a removed namespace gives %v, want %s", err, errcode.PathDenied)
	}
	r.finishUnclaimed(c, as)
	r.finishEnsured(c)
	r.finishWaitingMoves(c)
}

// writeClaim interrupts a download and removes its data folder, so that only the claim describes the partial file.
func (r *released) writeClaim() {
	r.interrupt(syscall.SIGINT, "lost", "claimed", claimedDownload...)
	if err := os.RemoveAll(r.path("lost")); err != nil {
		r.Fatal(err)
	}
}

func (r *released) finishClaim() {
	r.must(claimedDownload...)
	r.checkFolder("claimed", "claimed")
	r.checkFile("claimed/claimed")
	r.checkResumed("claimed")
}

// The parts of a claim file's name and content that identify the user and the machine.
var (
	claimUser   = regexp.MustCompile(`\.user\d+(\.godwit-journal)$`)
	claimHost   = regexp.MustCompile(`("Owner":"process \d+ on )[^"]*`)
	claimKernel = regexp.MustCompile(`("Kernel":")[^"]*`)
)

// moveClaims makes all claims look as if the present user had taken them on another machine.
func (r *released) moveClaims() {
	err := fs.WalkDir(os.DirFS(r.folder), ".", func(name string, _ fs.DirEntry, err error) error {
		if err != nil || !claimUser.MatchString(name) {
			return err
		}
		note, err := os.ReadFile(r.path(name))
		if err != nil {
			return err
		}
		note = claimHost.ReplaceAll(note, []byte("${1}elsewhere"))
		note = claimKernel.ReplaceAll(note, []byte("${1}elsewhere"))
		r.remove(name)
		r.writeFile(claimUser.ReplaceAllString(name, fmt.Sprintf(".user%d${1}", os.Geteuid())), string(note))
		return nil
	})
	if err != nil {
		r.Fatal(err)
	}
}

// writeSiblings kills two commands that run at the same time, so that each record has another owner.
func (r *released) writeSiblings() {
	for _, id := range []string{"elder", "younger"} {
		cmd := r.command("get", releasedURL(id), here+"shared/"+id, "--id", id, "--data-dir", "siblings")
		if err := cmd.Start(); err != nil {
			r.Fatal(err)
		}
		defer func() {
			_ = cmd.Process.Kill()
			_ = cmd.Wait()
		}()
		r.awaitParts("siblings", id)
	}
}

// finishSiblings resumes the downloads by their IDs, which only the records have.
func (r *released) finishSiblings() {
	for _, id := range []string{"younger", "elder"} {
		r.must("transfer", "resume", id, "--data-dir", "siblings")
		r.checkFile("shared/" + id)
	}
	r.checkFolder("shared", "elder", "younger")
}

// writeUnclaimed creates a sync whose first run finds an extra file at the destination.
func (r *released) writeUnclaimed(as func(...string) []string) {
	r.writeFiles("files/offer", "kept")
	r.writeFiles(partnerFolder+"/mirror", "unclaimed")
	r.must(as("sync", "create", "mirror", here+"files/offer", partnerURL("mirror/"), "--delete",
		"--empty-dirs=false", "--stable-for", "0")...)
	r.checkExit(5, as("sync", "watch", "mirror")...)
}

// finishUnclaimed checks that the next run asks about the file that the first one marked, and not about a later one.
func (r *released) finishUnclaimed(c *client.Client, as func(...string) []string) {
	r.writeFiles(partnerFolder+"/mirror", "foreign")
	r.checkExit(5, as("sync", "run", "mirror")...)
	r.checkFolder(partnerFolder+"/mirror", "foreign", "kept", "unclaimed")
	r.must(as("sync", "approve", "mirror")...)
	r.must(as("sync", "watch", "mirror")...)
	r.checkFolder(partnerFolder+"/mirror", "foreign", "kept")
	// These options have another meaning when they are absent.
	mirror, err := c.Sync(r.Context(), "mirror")
	if err != nil || mirror.EmptyDirs == nil || mirror.GetStableFor() == nil {
		r.Errorf("the sync has lost an option that was false or 0: %v, %v", mirror, err)
	}
}

// currentContent has the size of a file on the server, but other bytes.
func currentContent() string { return strings.Repeat("x", releasedFileSize) }

// twoChecksums returns checksums that a record stores in one field.
func twoChecksums() *pb.Checksums {
	content := releasedFile("summed")
	return &pb.Checksums{
		Sha512: new(fmt.Sprintf("%x", sha512.Sum512(content))),
		Sha384: new(fmt.Sprintf("%x", sha512.Sum384(content))),
	}
}

// writeEnsured returns when two downloads of a list wait for their server. One has not checked whether its file is
// current, and the other has two checksums.
func (r *released) writeEnsured(c *client.Client) {
	r.writeFile("files/ensured/current", currentContent())
	for name, checksums := range map[string]*pb.Checksums{"current": nil, "summed": twoChecksums()} {
		ensured, err := c.Ensure(r.Context(), &pb.Transfer{
			Source:      &pb.Endpoint{Url: "http://" + releasedAddr + "/away/" + name},
			Destination: &pb.Endpoint{Url: here + "files/ensured/" + name},
			Checksums:   checksums,
			ListRun:     new("monday"),
			Retries:     new(int32(0)),
			RetryFor:    durationpb.New(releasedRetryFor),
		}, &pb.EnsureOptions{IfNewer: name == "current", Detached: true})
		id := r.transfer(ensured.GetTransfer(), err).GetId()
		r.wait(c, id, func(t *pb.Transfer) bool { return t.GetAttention() != nil })
		r.writeFile(name+".id", id)
	}
}

func (r *released) finishEnsured(c *client.Client) {
	current := r.ended(c, r.readFile("current.id"))
	if !current.GetSkipped() || r.readFile("files/ensured/current") != currentContent() {
		r.Errorf("the download has not kept the file that was current: %v", current)
	}
	summed := r.ended(c, r.readFile("summed.id"))
	got := summed.GetChecksums()
	want := twoChecksums()
	if got.GetSha512() != want.GetSha512() || got.GetSha384() != want.GetSha384() || summed.GetListRun() != "monday" {
		r.Errorf("the download has lost a checksum or the run of its list: %v", summed)
	}
	r.checkFile("files/ensured/summed")
}

// writeWaitingMoves returns when two moves wait to see whether their sources change.
func (r *released) writeWaitingMoves(c *client.Client) {
	for _, id := range []string{"growing", "stable"} {
		r.writeFiles(partnerFolder+"/fresh", id)
		r.transfer(c.Create(r.Context(), &pb.Transfer{
			Id:           id,
			Source:       &pb.Endpoint{Url: partnerURL("fresh/" + id)},
			Destination:  &pb.Endpoint{Url: here + "files/settled/" + id},
			RemoveSource: true,
			StableFor:    durationpb.New(time.Minute),
		}, true))
		r.wait(c, id, func(t *pb.Transfer) bool { return strings.Contains(t.GetWaitReason(), "--stable-for") })
	}
}

// finishWaitingMoves checks that only the source that has not changed since the released version saw it is moved.
func (r *released) finishWaitingMoves(c *client.Client) {
	if got := r.ended(c, "growing"); got.GetError().GetCode() != string(errcode.SourceChanged) {
		r.Errorf("the move of a file that has grown is %s: %s", got.GetStatus(), got.GetError())
	}
	if got := r.ended(c, "stable"); got.GetStatus() != pb.Transfer_COMPLETED {
		r.Errorf("the move of an unchanged file is %s: %s", got.GetStatus(), got.GetError())
	}
	r.checkFolder(partnerFolder+"/fresh", "growing")
	r.checkFolder("files/settled", "stable")
}

// ended waits for the end of a transfer, and returns it.
func (r *released) ended(c *client.Client, id string) *pb.Transfer {
	r.Helper()
	r.wait(c, id, func(t *pb.Transfer) bool { return client.Terminal(t.GetStatus()) })
	return r.transfer(c.Get(r.Context(), id))
}

func (r *released) readFile(name string) string {
	r.Helper()
	content, err := os.ReadFile(r.path(name))
	if err != nil {
		r.Fatal(err)
	}
	return string(content)
}
