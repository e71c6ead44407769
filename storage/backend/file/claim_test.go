//go:build unix

package file

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"godwit/storage/backend"
	"godwit/transfer/content"
	"godwit/transfer/place"
)

// claimFolder is a folder in which downloads contend for one destination.
type claimFolder struct {
	*testing.T
	o   *Backend
	dir string
	at  backend.Location
}

var claimedContent = content.Claim{Key: "key", Size: 5 << 20, PartSize: 1 << 20}

func inClaimFolder(t *testing.T, test func(claimFolder)) {
	synctest.Test(t, func(t *testing.T) {
		o, err := New(Config{})
		if err != nil {
			t.Fatal(err)
		}
		dir := t.TempDir()
		test(claimFolder{t, o, dir, backend.At(place.FileURL(filepath.Join(dir, "a.iso")))})
	})
}

// take returns the claim, and how long it took to get it.
func (f claimFolder) take(token string) (backend.Claim, time.Duration) {
	start := time.Now()
	wait := func(string, content.Claim) bool { return time.Since(start) < time.Minute }
	claim, _ := f.o.Claim(f.Context(), f.at, backend.ClaimRequest{Token: token, Content: &claimedContent, Wait: wait})
	return claim, time.Since(start)
}

// begin starts a download and stores one part.
func (f claimFolder) begin(token string) (backend.Claim, backend.Upload) {
	claim, _ := f.take(token)
	claim.Replace(token, claimedContent)
	up, err := f.o.Begin(f.Context(), f.at, backend.BeginOptions{Token: token, Size: claimedContent.Size})
	f.check(err)
	sink, err := f.o.OpenPart(f.Context(), up, 1, 0, claimedContent.PartSize)
	f.check(err)
	_, err = sink.ReadFrom(strings.NewReader("stored"))
	f.check(err)
	_, err = sink.Commit(f.Context())
	f.check(err)
	return claim, up
}

func (f claimFolder) complete(up backend.Upload, token string) error {
	parts, err := f.o.ListParts(f.Context(), up)
	if err != nil {
		return err
	}
	_, err = f.o.Complete(f.Context(), up, parts, backend.CompleteOptions{Token: token, Size: parts[0].Size, CRC64: parts[0].CRC64})
	return err
}

func (f claimFolder) check(err error) {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
}

func (f claimFolder) claimPath() string { return filepath.Join(f.dir, claimName("a.iso")) }

func (f claimFolder) editNote(edit func(*claimNote)) {
	file, err := os.OpenFile(f.claimPath(), os.O_RDWR, 0)
	f.check(err)
	defer file.Close()
	note := readNote(file)
	edit(&note)
	writeNote(file, note)
}

func (f claimFolder) wantFiles(want ...string) {
	f.Helper()
	entries, err := os.ReadDir(f.dir)
	f.check(err)
	var got []string
	for _, e := range entries {
		got = append(got, e.Name())
	}
	if !slices.Equal(got, want) {
		f.Errorf("the folder has %q, want %q", got, want)
	}
}

func TestClaimIsAdopted(t *testing.T) {
	inClaimFolder(t, func(f claimFolder) {
		first, old := f.begin("first")
		first.Release()
		second, _ := f.take("second")
		defer second.Release()
		if token, c := second.Partial(); token != "first" || c != claimedContent {
			f.Errorf("the claim names %q with %+v", token, c)
		}
		up, ok := second.Adopt("second")
		if !ok {
			f.Fatal("the partial file was not adopted")
		}
		if f.complete(old, "first") == nil {
			f.Error("the former owner published the file")
		}
		f.check(f.o.Abort(f.Context(), old))
		f.check(f.complete(up, "second"))
		f.wantFiles("a.iso")
	})
}

func TestClaimGoesWithItsPartialFile(t *testing.T) {
	for name, end := range map[string]func(claimFolder, backend.Claim, backend.Upload){
		"aborted after the release": func(f claimFolder, c backend.Claim, up backend.Upload) {
			c.Release()
			f.check(f.o.Abort(f.Context(), up))
		},
		"aborted before the release": func(f claimFolder, c backend.Claim, up backend.Upload) {
			f.check(f.o.Abort(f.Context(), up))
			c.Release()
		},
		"replaced by a later download": func(f claimFolder, c backend.Claim, _ backend.Upload) {
			c.Release()
			later, _ := f.take("later")
			later.Replace("later", content.Claim{})
			later.Release()
		},
	} {
		t.Run(name, func(t *testing.T) {
			inClaimFolder(t, func(f claimFolder) {
				claim, up := f.begin("first")
				end(f, claim, up)
				f.wantFiles()
			})
		})
	}
}

// A claim is never flushed, so it can be empty after a power failure. A transfer that had all its parts by then, or that
// is canceled, does not take the claim again.
func TestEmptyClaimGoesWithThePartialFile(t *testing.T) {
	for name, tc := range map[string]struct {
		ownerLives, aborted bool
		want                []string
	}{
		"completed":             {want: []string{"a.iso"}},
		"aborted":               {aborted: true},
		"locked by a new owner": {ownerLives: true, aborted: true, want: []string{claimName("a.iso")}},
	} {
		t.Run(name, func(t *testing.T) {
			inClaimFolder(t, func(f claimFolder) {
				claim, up := f.begin("first")
				if tc.ownerLives {
					defer claim.Release()
				} else {
					claim.Release()
				}
				f.check(os.Truncate(f.claimPath(), 0))
				if tc.aborted {
					f.check(f.o.Abort(f.Context(), up))
				} else {
					f.check(f.complete(up, "first"))
				}
				f.wantFiles(tc.want...)
			})
		})
	}
}

func TestClaimWaitsOnlyForALiveOwner(t *testing.T) {
	killedOn := func(kernel string) func(claimFolder) {
		return func(f claimFolder) {
			f.editNote(func(n *claimNote) {
				n.Kernel = kernel
				n.Beat = 2
			})
		}
	}
	for name, tc := range map[string]struct {
		prepare func(claimFolder)
		token   string
		want    time.Duration
	}{
		"stopped on another machine":   {func(f claimFolder) { f.editNote(func(n *claimNote) { n.Kernel = "other" }) }, "second", 0},
		"killed on this machine":       {killedOn(kernelID()), "second", 0},
		"killed on another machine":    {killedOn("other"), "second", claimSilence},
		"own download before a reboot": {killedOn("other"), "first", 0},
		"note lost in a power failure": {func(f claimFolder) { f.check(os.Truncate(f.claimPath(), 0)) }, "first", noteSilence},
	} {
		t.Run(name, func(t *testing.T) {
			inClaimFolder(t, func(f claimFolder) {
				first, _ := f.begin("first")
				first.Release()
				tc.prepare(f)
				claim, took := f.take(tc.token)
				if claim == nil || took < tc.want || took > tc.want+claimPoll {
					f.Fatalf("got the claim %v after %v, want it after %v", claim, took, tc.want)
				}
				claim.Release()
			})
		})
	}
}

func TestClaimOfALiveOwnerIsKept(t *testing.T) {
	for name, hide := range map[string]func(claimFolder, *heldClaim){
		"suspended": func(_ claimFolder, c *heldClaim) { c.stopHeartbeat(); c.stopHeartbeat = func() {} },
		"its lock is local to another machine": func(f claimFolder, c *heldClaim) {
			f.editNote(func(n *claimNote) { n.Kernel = "other" })
			f.check(c.file.Close())
		},
	} {
		t.Run(name, func(t *testing.T) {
			inClaimFolder(t, func(f claimFolder) {
				first, _ := f.begin("first")
				defer first.Release()
				hide(f, first.(*heldClaim))
				if second, took := f.take("second"); second != nil {
					second.Release()
					f.Errorf("the claim was taken after %v", took)
				}
			})
		})
	}
}

func TestFormerOwnerLeavesTheClaimAlone(t *testing.T) {
	inClaimFolder(t, func(f claimFolder) {
		first, _ := f.begin("first")
		f.editNote(func(n *claimNote) { n.Owner = "another" })
		first.Replace("", content.Claim{})
		first.Release()
		f.editNote(func(n *claimNote) {
			if n.Owner != "another" || n.Token != "first" {
				f.Errorf("the note is %+v", n)
			}
		})
	})
}

func TestClaimReportsTheDeliveredFile(t *testing.T) {
	for _, published := range []bool{true, false} {
		inClaimFolder(t, func(f claimFolder) {
			first, up := f.begin("first")
			wait := func(string, content.Claim) bool {
				if published {
					f.check(f.complete(up, "first"))
				} else {
					f.check(f.o.Abort(f.Context(), up))
					f.check(os.WriteFile(f.at.Name(), []byte("others"), 0o600))
				}
				first.Release()
				return true
			}
			_, delivered := f.o.Claim(f.Context(), f.at, backend.ClaimRequest{Token: "second", Wait: wait})
			if delivered.HasKey("key") != published {
				f.Errorf("published: %t, but the delivered content is %+v", published, delivered)
			}
			f.wantFiles("a.iso")
		})
	}
}

func TestClaimLeavesUntrustedFilesAlone(t *testing.T) {
	taints := map[string]func(path string) error{
		"writable by all": func(path string) error { return os.Chmod(path, 0o666) },
		"linked":          func(path string) error { return os.Link(path, path+".link") },
	}
	if os.Geteuid() == 0 {
		taints["of another user"] = func(path string) error { return os.Chown(path, 12345, 12345) }
	}
	partial := partialName("a.iso", "first")
	for how, taint := range taints {
		for _, name := range []string{partial, journalName(partial), claimName("a.iso")} {
			t.Run(how+name, func(t *testing.T) {
				inClaimFolder(t, func(f claimFolder) {
					first, _ := f.begin("first")
					first.Release()
					f.check(taint(filepath.Join(f.dir, name)))
					if second, _ := f.take("second"); second != nil {
						if _, ok := second.Adopt("second"); ok {
							f.Error("the partial file was adopted")
						}
						second.Replace("second", claimedContent)
						second.Release()
					}
					_, err := os.Stat(filepath.Join(f.dir, name))
					f.check(err)
				})
			})
		}
	}
}

// FuzzReadNote checks that no claim file can name a file outside its folder, or parts that cannot be stored.
func FuzzReadNote(f *testing.F) {
	f.Add([]byte(`{"Token":"a.1","Content":{"Key":"k","Size":10,"PartSize":4},"Owner":"o","Beat":2}   "}`))
	f.Add([]byte(`{"Token":"x/../../b"}`))
	f.Add([]byte(`{"Content":{"Size":9223372036854775807,"PartSize":1}}`))
	f.Add([]byte(`{"Content":{"Size":-1,"PartSize":1}}`))
	f.Add([]byte(`{"Token":"a`))
	f.Fuzz(func(t *testing.T, text []byte) {
		note := readNote(bytes.NewReader(text))
		if err := checkUpload("test", backend.Upload{Name: "/a", ID: partialName("a", note.Token)}); err != nil {
			t.Errorf("token %q: %v", note.Token, err)
		}
		if c := note.Content; c.PartSize != 0 && (c.PartSize < 0 || c.Size <= 0 || c.Size/c.PartSize > maxParts) {
			t.Errorf("%d bytes in parts of %d", c.Size, c.PartSize)
		}
	})
}
