package syncio_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync/atomic"
	"testing"

	"godwit/internal/faulttest"
	"godwit/internal/speedtest"
	"godwit/storage/backend/s3/s3test"
	"godwit/syncs/plan"
	"godwit/syncs/syncio"
)

var errNoLease = errors.New("no lease")

// leaseWhile returns hooks whose guard fails unless held reports true.
func leaseWhile(held func() bool) syncio.Hooks {
	return syncio.Hooks{Guard: func(context.Context) error {
		if !held() {
			return errNoLease
		}
		return nil
	}}
}

// changedPair returns a sync whose only file has changed since the first run.
func changedPair(t *testing.T, source, destination string) *pair {
	p := newPair(t, source, destination)
	p.from.put("f", "old")
	p.run("f=new")
	p.from.put("f", "newer")
	return p
}

// isWrite reports whether a request replaces or removes an object.
func isWrite(c s3test.Call) bool {
	return c.Op == "PutObject" || c.Op == "CopyObject" || c.Op == "DeleteObject"
}

func TestRetriesCheckTheLease(t *testing.T) {
	speedtest.Slow(t)
	for _, change := range []string{"put", "copy", "delete"} {
		t.Run(change, func(t *testing.T) {
			source := "file"
			if change == "copy" {
				source = "s3"
			}
			p := changedPair(t, source, "s3")
			if change == "delete" {
				p.from.remove("f")
			}
			entries := p.plan()
			var refused atomic.Bool
			p.fake.SetFaults(func(c s3test.Call) s3test.Fault {
				if isWrite(c) && !refused.Swap(true) {
					return s3test.Fault{Status: http.StatusServiceUnavailable, Code: "SlowDown"}
				}
				return s3test.Fault{}
			})
			hooks := leaseWhile(func() bool { return !refused.Load() })
			if err := errors.Join(p.Apply(t.Context(), entries, hooks), p.Delete(t.Context(), entries, hooks)); !errors.Is(err, errNoLease) {
				t.Errorf("got %v", err)
			}
			p.to.expect(map[string]string{"f": "old"})
		})
	}
}

func TestLeaseIsCheckedBeforeTheRename(t *testing.T) {
	for _, destination := range []string{"file", "sftp", "ftp", "webdav"} {
		t.Run(destination, func(t *testing.T) {
			p := changedPair(t, "file", destination)
			hooks := leaseWhile(func() bool { return len(p.to.files()) == 1 }) // until there is a temporary file
			if err := p.Apply(t.Context(), p.plan(), hooks); !errors.Is(err, errNoLease) {
				t.Errorf("got %v", err)
			}
			if got := p.to.files()["f"]; got != "old" {
				t.Errorf("the destination has %q", got)
			}
		})
	}
}

func TestLeaseIsCheckedBeforeTheRemoval(t *testing.T) {
	for _, destination := range []string{"file", "s3", "sftp", "ftp", "webdav"} {
		t.Run(destination, func(t *testing.T) {
			p := changedPair(t, "file", destination)
			p.from.remove("f")
			p.spec.BackupDir = p.to.beside("backup").URL()
			hooks := leaseWhile(func() bool { return p.to.beside("backup").files()["f"] == "" })
			if err := p.Delete(t.Context(), p.plan(), hooks); !errors.Is(err, errNoLease) {
				t.Errorf("got %v", err)
			}
			p.to.expect(map[string]string{"f": "old"})
		})
	}
}

// A later run writes the object while a request of this run is on its way.
func TestDelayedWriteDoesNotReplaceALaterVersion(t *testing.T) {
	for _, source := range []string{"file", "s3"} {
		for _, keepsLease := range []bool{false, true} {
			t.Run(fmt.Sprint(source, keepsLease), func(t *testing.T) {
				p := changedPair(t, source, "s3")
				entries := p.plan()
				var overtaken atomic.Bool
				p.fake.SetFaults(func(c s3test.Call) s3test.Fault {
					if isWrite(c) && !overtaken.Swap(true) {
						faulttest.Hit(t)
						p.to.put("f", "the latest")
					}
					return s3test.Fault{}
				})
				hooks := leaseWhile(func() bool { return keepsLease || !overtaken.Load() })
				if keepsLease {
					p.finish(entries, hooks, "f=changed")
					p.to.expect(map[string]string{"f": "newer"})
					return
				}
				if err := p.Apply(t.Context(), entries, hooks); !errors.Is(err, errNoLease) {
					t.Errorf("got %v", err)
				}
				p.to.expect(map[string]string{"f": "the latest"})
			})
		}
	}
}

func TestDelayedDeletionKeepsALaterVersion(t *testing.T) {
	p := changedPair(t, "file", "s3")
	p.from.remove("f")
	entries := p.plan()
	var overtaken atomic.Bool
	p.fake.SetFaults(func(c s3test.Call) s3test.Fault {
		if isWrite(c) && !overtaken.Swap(true) {
			faulttest.Hit(t)
			p.to.put("f", "the latest")
		}
		return s3test.Fault{}
	})
	p.finish(entries, syncio.Hooks{}, "f=skipped")
	p.to.expect(map[string]string{"f": "the latest"})
}

func TestStoreWithoutIfMatch(t *testing.T) {
	for _, source := range []string{"file", "s3"} {
		for code, status := range map[string]int{"NotImplemented": 501, "InvalidArgument": 400, "AccessDenied": 403, "PreconditionFailed": 412} {
			t.Run(source+" "+code, func(t *testing.T) {
				p := changedPair(t, source, "s3")
				var refusals atomic.Int32
				p.fake.SetFaults(func(c s3test.Call) s3test.Fault {
					if c.Header.Get("If-Match") == "" {
						return s3test.Fault{}
					}
					refusals.Add(1)
					return s3test.Fault{Status: status, Code: code}
				})
				p.run("f=changed")
				first := refusals.Load()
				p.from.put("f", "the newest")
				p.run("f=changed")
				p.to.expect(map[string]string{"f": "the newest"})
				if first == 0 || refusals.Load() != first {
					t.Errorf("%d refusals in the first run, and %d in both", first, refusals.Load())
				}
				p.from.remove("f")
				p.from.put("g", "x")
				p.run("f=deleted", "g=new")
				p.to.expect(map[string]string{"g": "x"})
			})
		}
	}
}

// A node dies after a copy on the server, which has no checksum. The source changes, and the write of the
// next node gets lost. The object has the token of the run, but not the content of that write.
func TestEarlierCopyIsNotTakenForALostWrite(t *testing.T) {
	p := newPair(t, "s3", "s3")
	p.from.put("f", "one")
	p.run("f=new")
	p.from.put("f", "two")
	entries := p.plan()
	must(t, p.Apply(t.Context(), []plan.Entry{entries[0]}, syncio.Hooks{}))
	p.from.put("f", "six")
	var lost atomic.Bool
	p.fake.SetFaults(func(c s3test.Call) s3test.Fault {
		return s3test.Fault{Drop: isWrite(c) && !lost.Swap(true)}
	})
	p.finish(entries, syncio.Hooks{Resumed: true}, "f=changed")
	p.run("f=changed")
	p.to.expect(map[string]string{"f": "six"})
}

// A rollback of the state store makes a run forget its copy, and the source changes before the next attempt.
func TestForgottenCopyIsNotTakenForANewVersion(t *testing.T) {
	p := newPair(t, "s3", "s3")
	p.from.put("f", "one")
	entries := p.plan()
	must(t, p.Apply(t.Context(), []plan.Entry{entries[0]}, syncio.Hooks{}))
	p.from.put("f", "two")
	p.spec.Template.RateLimit = 1 << 30 // rules out a copy on the server
	p.finish(entries, syncio.Hooks{}, "f=new")
	p.run("f=changed")
	p.to.expect(map[string]string{"f": "two"})
}
