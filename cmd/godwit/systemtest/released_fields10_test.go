//go:build (integration || race) && linux

package systemtest

import (
	"bytes"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protopath"
	"google.golang.org/protobuf/reflect/protorange"
	"google.golang.org/protobuf/types/known/durationpb"

	"godwit/actors"
	"godwit/actors/record"
	"godwit/client"
	"godwit/node/health/shortage"
	"godwit/node/secret"
	recordpb "godwit/protos/godwit/record/v1"
	pb "godwit/protos/godwit/v1"
	"godwit/storage/disk"
	"godwit/storage/state/recordlog"
	"godwit/syncs/pages"
	"godwit/transfer/errcode"
)

// This file covers fields that 0.10.0 added without a new format, and those of 0.9.0 that its own archive lacks. A killed
// service has them in the data folder "fields10", and downloads to standard output have them in "stdout" and "window".

var fields10 = []string{
	// Added in 0.9.0.
	"Spec.created_by_user", "Transfer.canceled_by_user", "Transfer.replaceable", "CompletionGroup.inherited",
	"SyncRun.configured_by_user", "SyncRun.approved_by_user", "PageEntry.listed_size",
	"PageEntry.compared_bytes", "Counts.outdated", "Counts.compared_bytes",
	// Added in 0.10.0.
	"Cluster.rollback_time", "Cluster.lost_write_times", "Lease.revoke_time", "Lease.removed",
	"Transfer.retried", "Spec.keep_other_url", "Spec.keep_identical", "Metadata.sparse",
}

// stdoutDownload has an absolute data folder, because the record has the path of the buffer file.
var stdoutDownload = []string{"get", releasedURL("piped"), "-O", "-", "--data-dir", "/proc/self/cwd/stdout"}

// windowDownload is like stdoutDownload, but its file is larger than its share of the disk.
var windowDownload = []string{"get", releasedURL(windowName), "-O", "-", "--data-dir", "/proc/self/cwd/window"}

// startFields10 starts a node that keeps its records however old the archive is.
func (r *released) startFields10(name string) (string, func(os.Signal)) {
	return r.startNode("--name", name, "--data-dir", "fields10", "--retention", "876000h", "--api-token-file", "root.token", "--config", "sso.yaml")
}

func (r *released) writeFields10() {
	r.interrupt(syscall.SIGINT, "stdout", "", stdoutDownload...)
	r.writeWindow()
	r.writeIssuer()
	r.writeDeadNodes()
	r.writeRollback()
	address, stop := r.startFields10("n1")
	defer stop(syscall.SIGKILL)
	r.must("binding", "create", "--issuer", "sso", "--subject", "4711", "--role", "admin", "--server", address, "--api-token-file", "root.token")
	r.must("node", "rm", "removed", "--server", address, "--api-token-file", "root.token")
	c := r.clientWith(address, "sso.token")
	r.writeGroups(c)
	r.writeWaitingDownloads(c)
	r.writeSparseCopy(c)
	r.writeRuns(func(args ...string) []string {
		return append(args, "--server", address, "--api-token-file", "sso.token")
	})
	r.writeScheduledRun(c, address)
	r.remove("sso.token")
}

func (r *released) finishFields10() {
	r.checkStored("stdout", "Spec.window_size")
	if r.must(stdoutDownload...) != string(releasedFile("piped")) {
		r.Error("the download to standard output has wrong content")
	}
	r.checkStored("window", "Generation.discarded")
	if r.must(windowDownload...) != string(releasedFile(windowName)) {
		r.Error("the download whose start was discarded has wrong content")
	}
	r.must("state", "fsck", "--data-dir", "fields10")
	r.checkStored("fields10", "Spec.parent_scheduled") // the sync deletes this record when it has the file
	address, stop := r.startFields10("n1")
	defer r.checkStored("fields10", fields10...)
	defer stop(syscall.SIGTERM)
	c := r.clientWith(address, "root.token")
	nodes, err := c.AllNodes(r.Context())
	if dead := nodes.GetDeadNodes(); err != nil || len(dead) != 1 || dead[0].GetName() != "dead" {
		r.Errorf("the nodes are %v, %v; want only the dead node that was not removed", nodes, err)
	}
	r.finishGroups(c)
	r.finishWaitingDownloads(c)
	r.finishRuns(c)
	r.must("sync", "watch", "scheduled", "--server", address, "--api-token-file", "root.token")
	r.checkFile("files/scheduled/" + largeName)
}

// writeWindow runs "get -O -" and kills it once it has freed the disk space of the first bytes.
func (r *released) writeWindow() {
	// Downloads share half of the free space, and count each other by their lock files. With this many, each gets 16 MiB.
	free, err := shortage.FreeSpace(r.folder)
	if err != nil {
		r.Fatal(err)
	}
	for i := range int(free / (32 << 20)) {
		lock := fmt.Sprintf("window/stdout/other%d.lock", i)
		r.writeFile(lock, "")
		defer r.remove(lock)
		held, err := os.Open(r.path(lock))
		if err == nil {
			defer held.Close()
			err = disk.Lock(held)
		}
		if err != nil {
			r.Fatal(err)
		}
	}
	cmd := r.command(windowDownload...)
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		r.Fatal(err)
	}
	defer func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	}()
	// The download keeps 8 MiB behind its reader, and discards in steps of 4 MiB.
	if _, err := io.CopyN(io.Discard, out, 16<<20); err != nil {
		r.Fatal(err)
	}
	partial, _ := filepath.Glob(r.path("window/stdout/.*.godwit-part"))
	if len(partial) != 1 {
		r.Fatalf("the partial files are %q, want one", partial)
	}
	file, err := os.Open(partial[0])
	if err != nil {
		r.Fatal(err)
	}
	defer file.Close()
	// The start turns into zeros only after the record says that it is discarded.
	for start := []byte(windowName); bytes.Contains(start, []byte(windowName)); {
		if start, err = io.ReadAll(io.NewSectionReader(file, 0, 4096)); err != nil {
			r.Fatal(err)
		}
	}
}

// writeScheduledRun returns when a scheduled sync that may wait for its server has a transfer for a large file.
func (r *released) writeScheduledRun(c *client.Client, address string) {
	r.must("sync", "create", "scheduled", releasedURL(""), here+"files/scheduled", "--include", largeName,
		"--source-header", "Authorization: "+releasedToken, "--every", "1h", "--retry-for", releasedRetryFor.String(),
		"--server", address, "--api-token-file", "root.token")
	for {
		for t, err := range c.List(r.Context(), &pb.ListTransfersRequest{}) {
			if r.transfer(t, err).GetSource().GetUrl() == releasedURL(largeName) && t.GetProgress().GetBytesDone() > 0 {
				return
			}
		}
	}
}

// writeDeadNodes kills two nodes that own the shards. The node that starts next revokes the lease of each.
func (r *released) writeDeadNodes() {
	for _, name := range []string{"dead", "removed"} {
		address, stop := r.startFields10(name)
		r.createGroup(r.clientWith(address, "root.token"), name)
		stop(syscall.SIGKILL)
	}
}

// writeRollback discards the last writes of a node while the group "open" is open.
func (r *released) writeRollback() {
	const log = "fields10/state/records.log"
	address, stop := r.startFields10("n1")
	r.createGroup(r.clientWith(address, "root.token"), "open")
	stop(syscall.SIGTERM)
	backup, err := os.ReadFile(r.path(log))
	if err != nil {
		r.Fatal(err)
	}
	address, stop = r.startFields10("n1")
	r.createGroup(r.clientWith(address, "root.token"), "lost")
	stop(syscall.SIGTERM)
	r.writeFile(log, string(backup))
	r.remove("fields10/state/lock") // it has the length of the log
}

// createGroup creates an open completion group. Each member downloads the file that has its ID as the name.
func (r *released) createGroup(c *client.Client, id string, members ...string) {
	if _, err := c.CreateCompletionGroup(r.Context(), &pb.CompletionGroup{Id: id}); err != nil {
		r.Fatal(err)
	}
	for _, name := range members {
		r.transfer(c.Create(r.Context(), &pb.Transfer{
			Id: name, CompletionGroup: id, IfExists: pb.ExistsPolicy_OVERWRITE,
			Source: &pb.Endpoint{Url: releasedURL(name)}, Destination: &pb.Endpoint{Url: here + "files/members/" + name},
		}, true))
	}
}

// writeGroups cancels a group and then its member, and retries a group that has a completed and a failed member.
func (r *released) writeGroups(c *client.Client) {
	ctx := r.Context()
	must := func(g *pb.CompletionGroup, err error) string {
		if err != nil {
			r.Fatal(err)
		}
		return g.GetId()
	}
	r.createGroup(c, "canceled", "dropped")
	must(c.CancelCompletionGroup(ctx, "canceled"))
	r.transfer(c.Cancel(ctx, "dropped", "not wanted"))
	r.createGroup(c, "failed", "done", "missing")
	r.wait(c, "done", func(t *pb.Transfer) bool { return t.GetStatus() == pb.Transfer_COMPLETED })
	must(c.EnableCompletionGroup(ctx, "failed"))
	must(c.WaitCompletionGroup(ctx, "failed", nil))
	must(c.WaitCompletionGroup(ctx, must(c.RetryCompletionGroup(ctx, "failed")), nil))
}

func (r *released) finishGroups(c *client.Client) {
	ctx := r.Context()
	canceled, err := c.CompletionGroup(ctx, "canceled")
	if err != nil || canceled.GetStatus() != pb.CompletionGroup_FAILED || canceled.GetError().GetCode() != string(errcode.TaskCanceled) {
		r.Errorf("the canceled completion group is %v, %v", canceled, err)
	}
	open, err := c.EnableCompletionGroup(ctx, "open")
	if err != nil || open.GetError().GetCode() != string(errcode.Members) {
		r.Errorf("the completion group that was open during a rollback is %v, %v", open, err)
	}
	if got := r.transfer(c.Get(ctx, "dropped")); got.GetCreatedByUser() != releasedUser || got.GetCanceledByUser() != releasedUser {
		r.Errorf("the transfer that %s created and canceled is %v", releasedUser, got)
	}
	r.transfer(c.Acknowledge(ctx, "missing")) // rewrites the record of the retried transfer
}

// writeWaitingDownloads returns when two downloads wait for their server. The file of one exists, and the other has no name.
func (r *released) writeWaitingDownloads(c *client.Client) {
	r.writeFile("files/late/identical", string(releasedFile("identical")))
	for id, name := range map[string]string{"identical": "identical", "download": ""} {
		r.transfer(c.Create(r.Context(), &pb.Transfer{
			Id: id, KeepIdentical: new(name != ""), Retries: new(int32(0)), RetryFor: durationpb.New(releasedRetryFor),
			Source: &pb.Endpoint{Url: "http://" + releasedAddr + "/away/" + id}, Destination: &pb.Endpoint{Url: here + "files/late/" + name},
		}, true))
		r.wait(c, id, func(t *pb.Transfer) bool { return t.GetAttention() != nil })
	}
}

func (r *released) finishWaitingDownloads(c *client.Client) {
	for id, skipped := range map[string]bool{"identical": true, "download": false} {
		r.wait(c, id, func(t *pb.Transfer) bool { return client.Terminal(t.GetStatus()) })
		if got := r.transfer(c.Get(r.Context(), id)); got.GetStatus() != pb.Transfer_COMPLETED || got.GetSkipped() != skipped {
			r.Errorf("%s is %v, want it completed with skipped = %t", id, got, skipped)
		}
		r.checkFile("files/late/" + id)
	}
}

func (r *released) writeSparseCopy(c *client.Client) {
	r.writeFile("files/sparse", "before the hole")
	if err := os.Truncate(r.path("files/sparse"), 4<<20); err != nil {
		r.Fatal(err)
	}
	r.transfer(c.Create(r.Context(), &pb.Transfer{
		Id: "sparse", Source: &pb.Endpoint{Url: here + "files/sparse"}, Destination: &pb.Endpoint{Url: here + "files/sparse.copy"},
	}, true))
	r.wait(c, "sparse", func(t *pb.Transfer) bool { return client.Terminal(t.GetStatus()) })
}

// serveStale serves a file, and a listing with its earlier time and size.
func serveStale(w http.ResponseWriter, r *http.Request) {
	if r.URL.Path == "/stale/file" {
		http.ServeContent(w, r, "", time.Unix(1_710_000_000, 0), strings.NewReader("longer than listed"))
		return
	}
	w.Header().Set("Content-Type", "text/html")
	fmt.Fprintln(w, "<html><title>Index of /stale/</title><pre>\n<a href=\"file\">file</a>  14-Nov-2023 22:13  9\n</pre></html>")
}

// writeRuns runs syncs that find an empty source, a stale listing, and a file to compare and two to delete.
func (r *released) writeRuns(as func(...string) []string) {
	if err := os.Mkdir(r.path("files/empty"), 0o755); err != nil {
		r.Fatal(err)
	}
	r.writeFiles(partnerFolder+"/compared", "same", "old1", "old2")
	r.writeFiles("files/compared", "same")
	r.must(as("sync", "create", "empty", here+"files/empty", here+"files/unused")...)
	r.must(as("sync", "watch", "empty")...)
	r.must(as("sync", "create", "stale", "http://"+releasedAddr+"/stale/", here+"files/stale")...)
	r.must(as("sync", "watch", "stale")...)
	r.must(as("sync", "create", "compared", partnerURL("compared/"), here+"files/compared",
		"--compare", "checksum", "--delete", "--max-delete", "1")...)
	r.must(as("sync", "watch", "compared")...)
	r.remove(partnerFolder + "/compared/old1")
	r.remove(partnerFolder + "/compared/old2")
	r.checkExit(5, as("sync", "run", "compared")...)
	r.must(as("sync", "approve", "compared")...)
	r.must(as("sync", "watch", "compared")...)
}

// finishRuns checks what the last runs report, and then rewrites the records of their syncs.
func (r *released) finishRuns(c *client.Client) {
	for name, ok := range map[string]func(*pb.Sync) bool{
		"stale":    func(s *pb.Sync) bool { return s.GetStatus() == pb.Sync_COMPLETED },
		"compared": func(s *pb.Sync) bool { return s.GetProgress().GetBytesCompared() > 0 },
	} {
		if s, err := c.Sync(r.Context(), name); err != nil || !ok(s) {
			r.Errorf("the sync %s is %v, %v", name, s, err)
		}
		if _, err := c.PauseSync(r.Context(), name); err != nil {
			r.Error(err)
		}
	}
}

// checkStored checks that each field is set in some record of a data folder that is not in use.
func (r *released) checkStored(dataDir string, fields ...string) {
	sealer, err := secret.LoadSealer("", r.path(dataDir))
	if err != nil {
		r.Fatal(err)
	}
	root := r.path(dataDir + "/state")
	store, err := recordlog.Open(root)
	if err != nil {
		r.Fatal(err)
	}
	defer store.Close()
	keys, err := store.List(r.Context(), "", "", 10_000)
	if err != nil {
		r.Fatal(err)
	}
	pageKeys, _ := fs.Glob(os.DirFS(root), pages.Root+"*/*") // pages are files beside the log
	missing := slices.Clone(fields)
	strike := func(v protopath.Values) error {
		if field := v.Index(-1).Step.FieldDescriptor(); field != nil {
			missing = slices.DeleteFunc(missing, func(name string) bool { return "godwit.record.v1."+name == string(field.FullName()) })
		}
		return nil
	}
	for _, key := range append(keys, pageKeys...) {
		stored, err := store.Get(r.Context(), key)
		if strings.HasPrefix(key, pages.Root) {
			stored.Body, err = os.ReadFile(filepath.Join(root, key))
		}
		if err != nil {
			r.Fatal(err)
		}
		messages, err := decodeRecord(key, stored.Body, sealer)
		if err != nil {
			r.Fatal(key, err)
		}
		for _, m := range messages {
			_ = protorange.Range(m.ProtoReflect(), strike)
		}
	}
	if len(missing) > 0 {
		r.Errorf("no record in %s has %q", dataDir, missing)
	}
}

// decodeRecord returns the messages in the record of a job, a page, a lease or the cluster.
func decodeRecord(key string, raw []byte, sealer record.Sealer) ([]proto.Message, error) {
	for prefix, body := range map[string]proto.Message{pages.Root: &recordpb.Page{}, actors.LeasePrefix: &recordpb.Lease{}} {
		if strings.HasPrefix(key, prefix) {
			return []proto.Message{body}, proto.Unmarshal(raw, body)
		}
	}
	decoded, err := record.Decode(key, raw)
	if decoded == nil {
		return nil, err
	}
	var opened recordpb.Secret
	if t, ok := decoded.Body.(*recordpb.Transfer); ok && len(t.GetSealed()) > 0 {
		if raw, err = sealer.Open(key, t.GetSealed()); err == nil {
			err = proto.Unmarshal(raw, &opened)
		}
	}
	return []proto.Message{decoded.Body, &opened}, err
}
