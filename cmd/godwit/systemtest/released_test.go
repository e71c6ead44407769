//go:build (integration || race) && linux

package systemtest

import (
	"archive/tar"
	"bufio"
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"io"
	"io/fs"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/protojson"

	"godwit/client"
	"godwit/internal/cloudtest"
	"godwit/internal/speedtest"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
)

// here is the current folder as a URL, wherever the state was unpacked.
const here = "file:///proc/self/cwd/"

// released is the unpacked state that a released version wrote, and the program that runs on it.
type released struct {
	*testing.T
	program, folder string
	server          *releasedServer
}

func newReleased(t *testing.T, program string, half bool) *released {
	speedtest.Linux(t, "/proc")
	r := &released{T: t, program: program, folder: t.TempDir()}
	r.server = startReleasedServer(t, r.folder, half)
	return r
}

// TestReleasedState resumes the transfers in the states of released versions, and checks their
// results.
func TestReleasedState(t *testing.T) {
	speedtest.Full(t)
	t.Parallel()
	forEachRelease(t, "../testdata/released", func(r *released) {
		r.finishCommands()
		r.finishService()
		if r.has(format2Config) {
			r.finishFormat2()
		}
		if r.has("syncs") {
			r.finishSyncs()
			r.finishTeams()
		}
		if r.has("moves") {
			r.finishMove()
			r.finishStores()
			address, stop := r.startNode("--data-dir", "inbox")
			defer stop(syscall.SIGTERM)
			r.finishInbox(address)
		}
		if r.has("format10") {
			r.finishFormat10()
		}
		if r.has("format11") {
			r.finishFormat11()
		}
		if r.has("format13") {
			r.finishFormat13()
		}
		if r.has("format14") {
			r.finishFormat14()
		}
		if r.has("fields") {
			r.finishFields()
		}
		if r.has("fields10") {
			r.finishFields10()
		}
		if r.has("fields11") {
			r.finishFields11()
		}
		r.server.mu.Lock()
		defer r.server.mu.Unlock()
		if form := string(r.server.uploads["form"]); !strings.Contains(form, releasedText) {
			r.Errorf("the form was received as %q", form)
		}
		for _, fault := range r.server.faults {
			r.Error(fault)
		}
	})
}

// forEachRelease runs a test on the content of each archive in a folder.
func forEachRelease(t *testing.T, folder string, test func(*released)) {
	archives, err := filepath.Glob(folder + "/*.tar.gz")
	if err != nil || len(archives) == 0 {
		t.Fatal("there is no released state", err)
	}
	program, err := exec.LookPath("godwit")
	if err != nil {
		t.Fatal(err)
	}
	for _, archive := range archives {
		t.Run(strings.TrimSuffix(filepath.Base(archive), ".tar.gz"), func(t *testing.T) {
			r := newReleased(t, program, false)
			r.unpack(archive)
			r.moveClaims() // the name of a claim has the ID of its user
			test(r)
		})
	}
}

func (r *released) has(name string) bool {
	_, err := os.Stat(r.path(name))
	return err == nil
}

// finishCommands reruns the interrupted commands.
func (r *released) finishCommands() {
	// The record of a completed download is deleted after a week. Once the result is removed, the
	// command must work with or without the record.
	r.remove("got/whole")
	for _, name := range []string{"whole", "missing", "interrupted", "killed"} {
		r.must("get", releasedURL(name), here+"got/"+name, "--data-dir", "get")
		r.checkFile("got/" + name)
	}
	r.checkResumed("interrupted")
}

// finishService restarts the killed node.
func (r *released) finishService() {
	ctx := r.Context()
	c, stop := r.serve("--data-dir", "serve")
	defer stop(syscall.SIGTERM)

	for id, want := range map[string]pb.Transfer_Status{
		"done": pb.Transfer_COMPLETED, "missing": pb.Transfer_FAILED, "dropped": pb.Transfer_CANCELED,
		"secret": pb.Transfer_PAUSED, "upload": pb.Transfer_PAUSED, "form": pb.Transfer_PAUSED,
	} {
		if got := r.transfer(c.Get(ctx, id)); got.GetStatus() != want {
			r.Errorf("%s is %s, want %s", id, got.GetStatus(), want)
		}
	}
	r.transfer(c.Retry(ctx, "missing"))
	r.transfer(c.Resume(ctx, "secret"))
	r.transfer(c.Resume(ctx, "form"))
	for _, id := range []string{"done", "missing", "secret", "first", "second", "form"} {
		r.wait(c, id, func(t *pb.Transfer) bool { return client.Terminal(t.GetStatus()) })
		if got := r.transfer(c.Get(ctx, id)); got.GetStatus() != pb.Transfer_COMPLETED {
			r.Errorf("%s is %s: %s", id, got.GetStatus(), got.GetError())
		}
		if id != "form" {
			r.checkFile("files/" + id)
		}
	}
	r.checkResumed("secret")
	// The unpacked source has a different inode from the file that the upload began with, so it
	// must not be sent as the rest of that file.
	r.transfer(c.Resume(ctx, "upload"))
	r.wait(c, "upload", func(t *pb.Transfer) bool { return client.Terminal(t.GetStatus()) })
	if got := r.transfer(c.Get(ctx, "upload")); got.GetError().GetCode() != string(errcode.SourceChanged) {
		r.Errorf("the upload of a file that was replaced is %s: %s", got.GetStatus(), got.GetError())
	}
	r.finishSets(c)
}

func (r *released) finishSets(c *client.Client) {
	ctx := r.Context()
	group, err := c.Group(ctx, "queue")
	if err != nil || group.GetLimit() != 1 || group.GetBehavior() != pb.Group_SERIALIZED {
		r.Errorf("the transfer group is %v, %v", group, err)
	}
	ended, err := c.CompletionGroup(ctx, "ended")
	if err != nil || ended.GetStatus() != pb.CompletionGroup_DONE || ended.GetTask().GetStatus() != pb.Task_SUCCEEDED {
		r.Errorf("the completion group that had ended is %v, %v", ended, err)
	}
	if _, err := c.EnableCompletionGroup(ctx, "open"); err != nil {
		r.Fatal(err)
	}
	open, err := c.WaitCompletionGroup(ctx, "open", nil)
	if err != nil || open.GetStatus() != pb.CompletionGroup_DONE || open.GetMembers().GetCompleted() != 2 {
		r.Errorf("the completion group that was open is %v, %v", open, err)
	}
	r.server.mu.Lock()
	defer r.server.mu.Unlock()
	if r.server.hooks != 1 {
		r.Errorf("%d webhooks were delivered, want that of the open group", r.server.hooks)
	}
}

// TestWriteReleasedState writes the state of a released version, if an environment variable names
// the binary of that version.
func TestWriteReleasedState(t *testing.T) {
	r := newReleased(t, releasedProgram(t), true)
	for _, folder := range []string{"got", "files"} {
		if err := os.Mkdir(r.path(folder), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	r.writeCommands()
	r.writeService()
	r.writeFormat2()
	r.writeSyncs()
	r.writeTeams()
	r.stopMove(syscall.SIGINT)
	r.writeStores()
	r.writeFormat10()
	r.writeFormat11()
	r.writeFormat13()
	r.writeFormat14()
	r.writeFields()
	r.writeFields10()
	r.writeFields11()
	address, stop := r.startNode("--data-dir", "inbox")
	r.createInbox(address)
	r.fillInbox(address)
	stop(syscall.SIGKILL)
	r.moveClaims() // an archive must not identify the machine that wrote it
	r.pack("../testdata/released/new.tar.gz")
}

func releasedProgram(t *testing.T) string {
	program := os.Getenv("RELEASED_GODWIT")
	if program == "" {
		t.Skip("only for a new release: RELEASED_GODWIT=/path/to/godwit")
	}
	return program
}

func (r *released) writeCommands() {
	r.must("get", releasedURL("whole"), here+"got/whole", "--data-dir", "get")
	if r.command("get", releasedURL("missing"), here+"got/missing", "--data-dir", "get").Run() == nil {
		r.Fatal("a file is there that should be missing")
	}
	for name, signal := range map[string]syscall.Signal{"interrupted": syscall.SIGINT, "killed": syscall.SIGKILL} {
		r.interrupt(signal, "get", name, "get", releasedURL(name), here+"got/"+name, "--data-dir", "get")
	}
}

// interrupt runs a command, and sends it a signal when it has stored parts of a file.
func (r *released) interrupt(signal syscall.Signal, dataDir, name string, args ...string) {
	cmd := r.command(args...)
	if err := cmd.Start(); err != nil {
		r.Fatal(err)
	}
	r.awaitParts(dataDir, name)
	_ = cmd.Process.Signal(signal)
	_ = cmd.Wait()
}

func (r *released) awaitParts(dataDir, name string) {
	for !r.hasParts(dataDir, name) {
		if r.Context().Err() != nil {
			r.Fatal("no part of " + name + " arrived")
		}
	}
}

// hasParts reports whether the node of a running command is transferring a file, and has stored parts.
func (r *released) hasParts(dataDir, name string) bool {
	out, err := r.command("transfer", "ls", "--data-dir", dataDir, "-o", "json").Output()
	var list pb.ListTransfersResponse
	if err != nil || protojson.Unmarshal(out, &list) != nil {
		return false
	}
	for _, t := range list.GetTransfers() {
		if strings.HasSuffix(t.GetDestination().GetUrl(), name) {
			return t.GetStatus() == pb.Transfer_RUNNING && t.GetProgress().GetBytesDone() > 0
		}
	}
	return false
}

func (r *released) writeService() {
	ctx := r.Context()
	r.writeFile("files/source", string(releasedFile("source")))
	c, stop := r.serve("--data-dir", "serve")
	hook := &pb.Webhook{Url: "http://" + releasedAddr + "/hook", Secret: releasedSecret}
	for _, id := range []string{"ended", "open"} {
		if _, err := c.CreateCompletionGroup(ctx, &pb.CompletionGroup{Id: id, Webhook: hook}); err != nil {
			r.Fatal(err)
		}
	}
	if _, err := c.CreateGroup(ctx, &pb.Group{Name: "queue", Behavior: pb.Group_SERIALIZED, Limit: 1}); err != nil {
		r.Fatal(err)
	}
	download := func(id, name string) *pb.Transfer {
		return &pb.Transfer{Id: id, Source: &pb.Endpoint{Url: releasedURL(name)}, Destination: &pb.Endpoint{Url: here + "files/" + id}}
	}
	done := download("done", "done")
	done.CompletionGroup = "ended"
	secret := download("secret", "secret")
	secret.Headers = []*pb.Header{{Name: "Authorization", Value: releasedToken}}
	first := download("first", "first")
	second := download("second", "second")
	first.Group = "queue"
	first.CompletionGroup = "open"
	second.Group = "queue"
	second.CompletionGroup = "open"
	upload := &pb.Transfer{
		Id: "upload", Direction: pb.Transfer_UPLOAD, Upload: &pb.Upload{Protocol: "tus"},
		Source: &pb.Endpoint{Url: here + "files/source"}, Destination: &pb.Endpoint{Url: "http://" + releasedAddr + "/tus/"},
	}
	form := &pb.Transfer{
		Id: "form", Direction: pb.Transfer_UPLOAD, Method: http.MethodPut, Destination: &pb.Endpoint{Url: "http://" + releasedAddr + "/form"},
		Upload: &pb.Upload{Protocol: "put", Form: &pb.Form{Parts: []*pb.FormPart{{Name: "text", Text: releasedText}}}},
	}
	for _, t := range []*pb.Transfer{done, download("missing", "missing"), download("dropped", "dropped"), secret, first, second, upload, form} {
		r.transfer(c.Create(ctx, t, true))
	}
	hasPart := func(t *pb.Transfer) bool { return t.GetProgress().GetBytesDone() > 0 }
	for _, id := range []string{"dropped", "secret", "upload", "first"} {
		r.wait(c, id, hasPart)
	}
	r.transfer(c.Cancel(ctx, "dropped", "not wanted"))
	r.transfer(c.Pause(ctx, "secret"))
	r.transfer(c.Pause(ctx, "upload"))
	r.transfer(c.Pause(ctx, "form"))
	if _, err := c.EnableCompletionGroup(ctx, "ended"); err != nil {
		r.Fatal(err)
	}
	if _, err := c.WaitCompletionGroup(ctx, "ended", nil); err != nil {
		r.Fatal(err)
	}
	stop(syscall.SIGKILL)
}

// checkFile compares a result with the file on the server.
func (r *released) checkFile(path string) {
	r.Helper()
	content, err := os.ReadFile(r.path(path))
	if err != nil || !bytes.Equal(content, releasedFile(filepath.Base(path))) {
		r.Errorf("%s has %d bytes, or wrong ones: %v", path, len(content), err)
	}
}

// checkResumed checks that files were not fetched from their beginning.
func (r *released) checkResumed(names ...string) {
	r.Helper()
	r.server.mu.Lock()
	defer r.server.mu.Unlock()
	for _, name := range names {
		// Each response begins by reading 512 bytes, to detect the type of the content.
		served := r.server.served[name]
		again := r.server.again[name]
		if served == 0 || again >= 1<<20 {
			r.Errorf("%d bytes of %s were fetched, %d of them again, not the rest", served, name, again)
		}
	}
}

// pack writes the folder as an archive, which keeps times and permissions.
func (r *released) pack(name string) {
	archive, err := os.Create(name)
	if err != nil {
		r.Fatal(err)
	}
	compressed, _ := gzip.NewWriterLevel(archive, gzip.BestCompression)
	written := tar.NewWriter(compressed)
	err = filepath.WalkDir(r.folder, func(path string, d fs.DirEntry, err error) error {
		// The reserve of a data folder only occupies disk space, with bytes that cannot be compressed.
		if err == nil && (d.Type() == fs.ModeSocket || d.Name() == "reserve") {
			err = os.Remove(path)
		}
		return err
	})
	if err := errors.Join(err, written.AddFS(os.DirFS(r.folder)), written.Close(), compressed.Close(), archive.Close()); err != nil {
		r.Fatal(err)
	}
}

func (r *released) unpack(name string) {
	archive, err := os.Open(name)
	if err != nil {
		r.Fatal(err)
	}
	defer archive.Close()
	content, err := gzip.NewReader(archive)
	if err != nil {
		r.Fatal(err)
	}
	for entries := tar.NewReader(content); ; {
		h, err := entries.Next()
		if errors.Is(err, io.EOF) {
			return
		}
		if err == nil {
			err = r.unpackEntry(h, entries)
		}
		if err != nil {
			r.Fatal(err)
		}
	}
}

func (r *released) unpackEntry(h *tar.Header, content io.Reader) error {
	path := r.path(h.Name)
	if h.Typeflag == tar.TypeDir {
		return os.MkdirAll(path, h.FileInfo().Mode().Perm())
	}
	file, err := os.OpenFile(path, os.O_CREATE|os.O_EXCL|os.O_WRONLY, h.FileInfo().Mode().Perm())
	if err != nil {
		return err
	}
	_, err = io.Copy(file, content)
	return errors.Join(err, file.Close(), os.Chtimes(path, h.ModTime, h.ModTime))
}

func releasedURL(name string) string { return "http://" + releasedAddr + "/files/" + name }

func (r *released) path(name string) string { return filepath.Join(r.folder, name) }

func (r *released) command(args ...string) *exec.Cmd {
	cmd := exec.CommandContext(r.Context(), r.program, args...)
	cmd.Dir = r.folder
	cmd.Env = cloudtest.Environ(os.Environ())
	return cmd
}

// must runs a command that must succeed, and returns its standard output.
func (r *released) must(args ...string) string {
	r.Helper()
	var log bytes.Buffer
	cmd := r.command(args...)
	cmd.Stderr = &log
	out, err := cmd.Output()
	if err != nil {
		r.Fatalf("godwit %s: %v\n%s%s", strings.Join(args, " "), err, out, &log)
	}
	return string(out)
}

// serve runs a node of the state, and returns a client for it.
func (r *released) serve(flags ...string) (*client.Client, func(os.Signal)) {
	address, stop := r.startNode(flags...)
	return r.client(address), stop
}

func (r *released) client(address string) *client.Client {
	c, err := client.New(client.Config{Servers: []string{address}, RepeatFor: time.Minute})
	if err != nil {
		r.Fatal(err)
	}
	return c
}

// startNode runs a node of the state, and returns its URL.
func (r *released) startNode(flags ...string) (string, func(os.Signal)) {
	cmd := r.command(append([]string{
		"serve", "--name", "n1", "--file-root", "/proc/self/cwd/files", "--egress-allow", "127.0.0.0/8",
		"--api-addr", "127.0.0.1:0", "--remote-addr", "127.0.0.1:0", "--gossip-addr", "127.0.0.1:0",
	}, flags...)...)
	var log bytes.Buffer
	cmd.Stderr = &log
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		r.Fatal(err)
	}
	address, err := bufio.NewReader(out).ReadString('\n')
	if err != nil {
		r.Fatal(errors.Join(err, cmd.Wait()), log.String())
	}
	return strings.TrimSpace(address), func(signal os.Signal) {
		_ = cmd.Process.Signal(signal)
		_ = cmd.Wait()
		if r.Failed() {
			r.Log(log.String())
		}
	}
}

func (r *released) transfer(t *pb.Transfer, err error) *pb.Transfer {
	r.Helper()
	if err != nil {
		r.Fatal(err)
	}
	return t
}

// wait watches a transfer until its state satisfies the condition.
func (r *released) wait(c *client.Client, id string, as func(*pb.Transfer) bool) {
	r.Helper()
	ctx, cancel := context.WithCancel(r.Context())
	defer cancel()
	for t, err := range c.Watch(ctx, id) {
		if err != nil {
			r.Fatal(id, err)
		}
		if as(t) {
			return
		}
	}
}
