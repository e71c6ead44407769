//go:build (integration || race) && linux

package systemtest

import (
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	pb "godwit/protos/godwit/v1"
)

// This file covers the record types that formats 3 and 4 added: syncs, remotes, namespaces and
// tokens. Commands keep them in the data folder "syncs", and a third service in "teams".

// The commands that the released version has run, and that the present version repeats.
var (
	indexedSync     = []string{"sync", here + "indexed/source", here + "indexed/copy", "--delete", "--data-dir", "syncs"}
	interruptedSync = []string{"sync", "origin:", here + "resumed", "--data-dir", "syncs"}
)

// teamRoot is the folder of the namespace "ml".
const teamRoot = "files/ml/"

func (r *released) writeSyncs() {
	r.writeFiles("indexed/source", "a", "folder/b", "folder/removed")
	r.must(indexedSync...)
	r.writeFiles("indexed/copy", "foreign") // a first run would ask whether to delete it
	r.must(indexedSync...)

	r.writeFile("origin.secret", releasedToken)
	r.must("remote", "create", "origin", releasedURL(""), "--secret-file", "origin.secret", "--data-dir", "syncs")
	// The first signal makes the parts durable, and the second leaves a run that has not ended.
	for _, signal := range []syscall.Signal{syscall.SIGINT, syscall.SIGKILL} {
		r.interrupt(signal, "syncs", largeName, interruptedSync...)
	}
}

func (r *released) finishSyncs() {
	var run pb.Sync
	r.decode(&run, indexedSync...)
	if !proto.Equal(run.GetCounts(), &pb.SyncCounts{Unchanged: 3, Extra: 1}) || run.GetIndexLost() {
		r.Errorf("the run after the upgrade did not use the index: %v", &run)
	}
	r.remove("indexed/source/folder/removed")
	r.must(indexedSync...)
	r.checkFolder("indexed/copy", "a", "folder/b", "foreign")

	r.must(interruptedSync...)
	r.checkFolder("resumed", releasedIndex...)
	for _, name := range releasedIndex {
		r.checkFile("resumed/" + name)
	}
	r.checkResumed(largeName)
}

// serveTeams starts the service, and returns a function that adds its address and the token of a
// caller to the arguments of a command.
func (r *released) serveTeams() (as func(caller string, args ...string) []string, stop func(os.Signal)) {
	address, stop := r.startNode("--data-dir", "teams", "--api-token-file", "root.token")
	return func(caller string, args ...string) []string {
		return append(args, "--server", address, "--api-token-file", caller+".token")
	}, stop
}

func (r *released) writeTeams() {
	r.writeFile("root.token", strings.Repeat("sesame", 6))
	as, stop := r.serveTeams()
	defer stop(syscall.SIGKILL)

	r.must(as("root", "namespace", "create", "ml", "--root", "/proc/self/cwd/"+teamRoot,
		"--egress-allow", "127.0.0.0/8", "--weight", "2", "--max-running", "7")...)
	for name, role := range map[string]string{"lead": "admin", "guest": "viewer", "revoked": "writer"} {
		r.writeFile(name+".token", r.must(as("root", "token", "create", name, "-n", "ml", "--role", role)...))
	}
	r.must(as("lead", "token", "revoke", "revoked")...)

	r.must(as("lead", "remote", "create", "origin", releasedURL(""), "--secret-file", "origin.secret")...)
	r.must(as("lead", "sync", "create", "nightly", "origin:", here+teamRoot+"nightly", "--include", "whole", "--cron", "0 3 * * *")...)
	r.must(as("lead", "sync", "pause", "nightly")...)

	r.writeFiles(teamRoot+"source", "kept", "old1", "old2")
	// The destination is on a server. Unpacking gives local files a new ctime, and a sync does not
	// delete a file that has changed since it was listed.
	r.writeFiles(davFolder, "kept", "old1", "old2")
	r.must(as("lead", "sync", "create", "cleanup", here+teamRoot+"source", "webdav://"+releasedAddr+"/dav/", "--delete", "--max-delete", "1")...)
	r.must(as("lead", "sync", "watch", "cleanup")...)
	r.remove(teamRoot + "source/old1")
	r.remove(teamRoot + "source/old2")
	r.checkExit(5, as("lead", "sync", "run", "cleanup")...)
}

func (r *released) finishTeams() {
	as, stop := r.serveTeams()
	defer stop(syscall.SIGTERM)

	var ml pb.Namespace
	r.decode(&ml, as("root", "namespace", "show", "ml")...)
	if ml.GetWeight() != 2 || ml.GetMaxRunning() != 7 {
		r.Errorf("the namespace is %v", &ml)
	}
	r.checkExit(3, as("revoked", "sync", "ls")...)
	r.checkExit(3, as("guest", "sync", "approve", "cleanup")...)
	r.checkExit(4, as("root", "sync", "show", "cleanup")...) // in the namespace "default"

	var cleanup pb.Sync
	r.decode(&cleanup, as("guest", "sync", "show", "cleanup")...)
	if cleanup.GetStatus() != pb.Sync_NEEDS_APPROVAL || cleanup.GetPendingDeletions() != 2 {
		r.Errorf("the sync that waited for approval is %v", &cleanup)
	}
	r.checkFolder(davFolder, "kept", "old1", "old2")
	r.must(as("lead", "sync", "approve", "cleanup")...)
	r.must(as("lead", "sync", "watch", "cleanup")...)
	r.checkFolder(davFolder, "kept")

	var nightly pb.Sync
	r.decode(&nightly, as("guest", "sync", "show", "nightly")...)
	if !nightly.GetPaused() || nightly.GetCron() != "0 3 * * *" {
		r.Errorf("the paused sync is %v", &nightly)
	}
	r.must(as("lead", "sync", "resume", "nightly")...)
	r.must(as("lead", "sync", "run", "nightly")...)
	r.checkFolder(teamRoot+"nightly", "whole")
	r.checkFile(teamRoot + "nightly/whole")
}

// decode runs a command that must succeed, and decodes its output.
func (r *released) decode(into proto.Message, args ...string) {
	r.Helper()
	out := r.must(slices.Concat(args, []string{"-o", "json"})...)
	if err := protojson.Unmarshal([]byte(out), into); err != nil {
		r.Fatalf("%v\n%s", err, out)
	}
}

// checkExit runs a command that must fail with an exit code.
func (r *released) checkExit(code int, args ...string) {
	r.Helper()
	out, err := r.command(args...).CombinedOutput()
	if exit, ok := errors.AsType[*exec.ExitError](err); !ok || exit.ExitCode() != code {
		r.Errorf("godwit %s: %v, want exit code %d\n%s", strings.Join(args, " "), err, code, out)
	}
}

// checkFolder compares the paths of all files below a folder with a sorted list.
func (r *released) checkFolder(folder string, want ...string) {
	r.Helper()
	var got []string
	err := fs.WalkDir(os.DirFS(r.path(folder)), ".", func(path string, d fs.DirEntry, err error) error {
		if err == nil && !d.IsDir() {
			got = append(got, path)
		}
		return err
	})
	if err != nil || !slices.Equal(got, want) {
		r.Errorf("%s has %q, want %q: %v", folder, got, want, err)
	}
}

// writeFiles creates files that contain their names.
func (r *released) writeFiles(folder string, names ...string) {
	r.Helper()
	for _, name := range names {
		r.writeFile(folder+"/"+name, name)
	}
}

// writeFile creates a file with a modification time in whole seconds, which an archive can store.
func (r *released) writeFile(name, content string) {
	r.Helper()
	path := r.path(name)
	modified := time.Unix(1_700_000_000, 0)
	err := errors.Join(
		os.MkdirAll(filepath.Dir(path), 0o755),
		os.WriteFile(path, []byte(content), 0o600),
		os.Chtimes(path, modified, modified),
	)
	if err != nil {
		r.Fatal(err)
	}
}

func (r *released) remove(name string) {
	r.Helper()
	if err := os.Remove(r.path(name)); err != nil {
		r.Fatal(err)
	}
}
