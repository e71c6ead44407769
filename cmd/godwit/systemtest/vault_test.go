//go:build integration || race

package systemtest

import (
	"bytes"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"godwit/internal/cloudtest"
	"godwit/internal/speedtest"
	"godwit/node"
	"godwit/storage/backend"
	"godwit/storage/backend/account"
	"godwit/storage/backend/backendtest"
	"godwit/syncs/plan"
)

// withVault is the environment variable that adds the store vault to the test binary. The other tests run
// without it, because messages that they compare list all schemes.
const withVault = "GODWIT_TEST_VAULT"

var theVault = newVaultServer()

func init() {
	if os.Getenv(withVault) != "" {
		node.RegisterStore(vaultScheme, theVault.provider())
	}
}

// TestNewObjectStore_Long uses an object store that no file of the product knows as the source, the destination
// and the remote of cp and sync.
func TestNewObjectStore_Long(t *testing.T) {
	if speedtest.Fork(t) {
		return
	}
	speedtest.Long(t)
	if os.Getenv(withVault) == "" {
		t.Parallel()
		child := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestNewObjectStore_Long$", "-test.v")
		child.Env = cloudtest.Environ(os.Environ(), withVault+"=1")
		out, err := child.CombinedOutput()
		if err != nil || !bytes.Contains(out, []byte("--- PASS: TestNewObjectStore_Long/sync")) {
			t.Fatalf("the test in a child process: %v, want no error and a PASS of its subtest sync\n%s", err, out)
		}
		return
	}

	w := &vaultWorld{copyWorld: newCopyWorld(t), local: t.TempDir()}
	files := map[string][]byte{
		"empty":           {},
		"sub/a b%41?.txt": noise(1, 1000),
		"large":           noise(2, plan.LargeFile+1),
	}
	for name, data := range files {
		backendtest.Folder(w.local).Put(t, "in/"+name, data, time.Unix(1e9, 0))
	}
	secret := filepath.Join(t.TempDir(), "secret")
	if err := os.WriteFile(secret, []byte(vaultSecret), 0o600); err != nil {
		t.Fatal(err)
	}
	w.succeeds(t, "remote", "create", "safe", "vault://private/top", "--secret-file", secret)
	w.succeeds(t, "remote", "create", "sealed", "vault://private/top", "--secret-file", secret, "--read-only")

	t.Run("contract", func(t *testing.T) {
		driver := theVault.provider().DriverWith(account.Settings{}, nil)
		b, _ := driver(backend.Location{}, backend.Guard{})
		backendtest.Run(t, backendtest.Place{
			Backend: b,
			Driver:  driver,
			Root:    backend.At("vault://contract/root/"),
			Files:   vaultFolder("contract/root/"),
		})
	})

	// The files travel from each station to the next. Arg names the folder in a command, and url is where it is.
	type station struct{ arg, url string }
	route := func(folder string) []station {
		return []station{
			{w.local + "/in/", ""},
			{"vault://One_1/" + folder, "vault://One_1/" + folder},
			{"vault://results/" + folder, "vault://results/" + folder},
			{"s3://results/" + folder, "s3://results/" + folder},
			{"vault://two/" + folder, "vault://two/" + folder},
			{"safe:" + folder, "vault://private/top/" + folder},
			{w.local + "/" + folder, w.local + "/" + folder},
		}
	}
	for _, command := range []string{"cp", "sync"} {
		t.Run(command, func(t *testing.T) {
			theVault.takeCopies()
			stations := route(command + "/")
			for i, to := range stations[1:] {
				from := stations[i]
				if command == "sync" {
					w.succeeds(t, "sync", from.arg, to.arg, "--retries=0")
				} else {
					for name := range files {
						w.succeeds(t, "cp", from.arg+name, to.arg+name, "--retries=0")
					}
				}
				w.expect(t, to.url, files)

				// Only the step between two buckets of the vault with one account is the server's.
				copies := theVault.takeCopies()
				if inside := i == 1; slices.Contains(copies, from.url+"large") != inside || (!inside && len(copies) > 0) {
					t.Errorf("from %s to %s the server was asked to copy %q", from.arg, to.arg, copies)
				}
			}
		})
	}

	t.Run("later runs", func(t *testing.T) {
		source := vaultFolder("later/")
		destination := vaultFolder("private/top/later/")
		for _, name := range []string{"changes", "goes", "stays"} {
			source.Put(t, name, []byte("old"), time.Time{})
		}
		sync := []string{"sync", "vault://later", "safe:later", "--delete", "--max-delete=off"}
		w.succeeds(t, sync...)
		kept := destination.object("stays").info.ETag
		source.Put(t, "changes", []byte("new"), time.Time{})
		source.remove("goes")
		w.succeeds(t, sync...)
		w.expect(t, "vault://private/top/later/", map[string][]byte{"changes": []byte("new"), "stays": []byte("old"), "goes": nil})
		if destination.object("stays").info.ETag != kept {
			t.Error("a file that has not changed was copied again")
		}
	})

	t.Run("refusals", func(t *testing.T) {
		for want, args := range map[string][]string{
			"store.denied":     {"cp", w.local + "/in/empty", "vault://private/top/refused"},
			"remote.read_only": {"cp", w.local + "/in/empty", "sealed:refused"},
			"source.not_found": {"cp", "vault://two/missing", "safe:refused"},
			"x-amz-acl":        {"cp", "vault://two/cp/empty", "safe:refused", "--s3-header", "x-amz-acl: private"},
		} {
			var out lockedBuffer
			code := run(t.Context(), append(args, "--data-dir", w.data, "--retries=0"), strings.NewReader(""), &out, &out)
			if code == 0 || !strings.Contains(strings.ToLower(out.String()), want) {
				t.Errorf("%s: exit code %d, want %s\n%s", args, code, want, out.String())
			}
		}
		w.expect(t, "vault://private/top/", map[string][]byte{"refused": nil})
	})

	t.Run("service", func(t *testing.T) {
		server := serveHere(t, w.local)
		for _, args := range [][]string{
			{"remote", "create", "safe", "vault://private/served", "--secret-file", secret},
			{"sync", "vault://two/sync", "safe:"},
		} {
			var out lockedBuffer
			if code := run(t.Context(), append(args, "--server", server), strings.NewReader(""), &out, &out); code != 0 {
				t.Fatalf("%s: exit code %d\n%s", args, code, out.String())
			}
		}
		w.expect(t, "vault://private/served/", files)
	})
}

// vaultWorld runs commands between the vault, S3 and a local folder.
type vaultWorld struct {
	*copyWorld
	local string
}

// expect checks files below a folder of the vault, S3 or this machine. A nil content stands for no file.
func (w *vaultWorld) expect(t *testing.T, folder string, files map[string][]byte) {
	t.Helper()
	for _, name := range slices.Sorted(maps.Keys(files)) {
		var got []byte
		var exists bool
		switch scheme, rest, _ := strings.Cut(folder, "://"); scheme {
		case "vault":
			got, exists = vaultFolder(rest).Get(t, name)
		case "s3":
			got, exists = w.s3.Objects()[rest+name]
		default:
			got, exists = backendtest.Folder(folder).Get(t, name)
		}
		if want := files[name]; exists != (want != nil) || !bytes.Equal(got, want) {
			t.Fatalf("%s%s: exists = %t, with %d bytes that are not the %d expected ones", folder, name, exists, len(got), len(want))
		}
	}
}

// takeCopies returns the sources of the server-side copies since the last call.
func (s *vaultServer) takeCopies() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	copied := s.copied
	s.copied = nil
	return copied
}

// vaultFolder reaches the objects below "bucket/prefix/" without the backend.
type vaultFolder string

func (f vaultFolder) Put(t *testing.T, name string, data []byte, _ time.Time) {
	theVault.mu.Lock()
	defer theVault.mu.Unlock()
	opts := backend.CompleteOptions{Size: int64(len(data)), NoCRC64: true, Replace: true}
	if _, err := theVault.publish(string(f)+name, append([]byte{}, data...), opts); err != nil {
		t.Fatal(err)
	}
}

func (f vaultFolder) Get(_ *testing.T, name string) ([]byte, bool) {
	o := f.object(name)
	return o.data, o.info.ETag != ""
}

func (f vaultFolder) object(name string) vaultObject {
	theVault.mu.Lock()
	defer theVault.mu.Unlock()
	return theVault.objects[string(f)+name]
}

func (f vaultFolder) remove(name string) {
	theVault.mu.Lock()
	defer theVault.mu.Unlock()
	delete(theVault.objects, string(f)+name)
}
