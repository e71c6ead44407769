package auth

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"godwit/actors/record"
	pb "godwit/protos/godwit/v1"
	"godwit/storage"
	"godwit/storage/storagetest"
	"godwit/transfer/errcode"
)

type noMeter struct{}

func (noMeter) Fenced()                                  {}
func (noMeter) StateWrite(string, string, time.Duration) {}

// open returns the registry of a node whose messages to other nodes are lost.
func open(t *testing.T, records storage.RecordStore, roots ...string) *Registry {
	t.Helper()
	r := NewRegistry(RegistryConfig{
		Roots: roots, Logger: slog.New(slog.DiscardHandler),
		HasCommand: func(name string) bool { return name == "scan" }, HasIssuer: func(name string) bool { return name == "k8s" },
		Owned: func(_ context.Context, ns string) ([]string, error) {
			return map[string][]string{"busy": {"syncs"}}[ns], nil
		},
		Announce: func(context.Context) error { return nil },
	})
	t.Cleanup(r.Close)
	if err := r.Open(t.Context(), &record.Store{Records: records, Meter: noMeter{}}); err != nil {
		t.Fatal(err)
	}
	return r
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func codeOf(err error) errcode.Code {
	if e, ok := errors.AsType[*errcode.Error](err); ok {
		return e.Code
	}
	if err != nil {
		return errcode.Internal
	}
	return ""
}

func newToken(t *testing.T, r *Registry, ns, name string) string {
	t.Helper()
	return must(r.CreateToken(t.Context(), ns, "root", &pb.CreateTokenRequest{Name: name, Role: "writer"})).GetSecret()
}

func knows(t *testing.T, r *Registry, secret string) bool {
	t.Helper()
	_, found := must(r.Current(t.Context())).Token(secret)
	return found
}

func TestReadsOfTheStore(t *testing.T) {
	for name, tc := range map[string]struct {
		call func(context.Context, *Registry)
		want int
	}{
		"idle":               {func(_ context.Context, r *Registry) { r.All() }, 0},
		"known tokens":       {func(ctx context.Context, r *Registry) { must(r.Current(ctx)) }, 15},
		"unknown tokens":     {func(ctx context.Context, r *Registry) { must(r.Latest(ctx)) }, 60},
		"known namespaces":   {func(_ context.Context, r *Registry) { r.Lookup("default") }, 1},
		"unknown namespaces": {func(_ context.Context, r *Registry) { r.Lookup("other") }, 60},
	} {
		synctest.Test(t, func(t *testing.T) {
			faults := storagetest.NewFaults(t, nil)
			r := open(t, faults.Records(storagetest.NewMemory()))
			for range 600 { // one minute
				time.Sleep(100 * time.Millisecond)
				var calls sync.WaitGroup
				for range 3 {
					calls.Go(func() { tc.call(t.Context(), r) })
				}
				calls.Wait()
				synctest.Wait()
			}
			if got := len(faults.Calls()) - 1; got != tc.want {
				t.Errorf("%s: %d reads in a minute, want %d", name, got, tc.want)
			}
		})
	}
}

func TestCallsDoNotWaitForTheStoreWhileTheCopyIsInUse(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		faults := storagetest.NewFaults(t, storagetest.FailOps(storagetest.Fault{Delay: 500 * time.Millisecond}, storagetest.OpGet))
		r := open(t, faults.Records(storagetest.NewMemory()))
		for range 60 {
			time.Sleep(time.Second)
			began := time.Now()
			must(r.Current(t.Context()))
			if time.Since(began) > 0 {
				t.Fatalf("a call waited %s", time.Since(began))
			}
		}
	})
}

func TestAnIdleNodeRefusesARevokedTokenAtItsFirstCall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		store := storagetest.NewMemory()
		first := open(t, store)
		secret := newToken(t, first, "default", "ci")
		second := open(t, store)
		if !knows(t, second, secret) {
			t.Fatal("the token is unknown")
		}
		if err := first.RevokeToken(t.Context(), Scope{Namespace: "default"}, "ci"); err != nil {
			t.Fatal(err)
		}
		time.Sleep(10 * time.Second)
		if knows(t, second, secret) {
			t.Error("the revoked token is accepted")
		}
	})
}

func TestOutageOfTheStore(t *testing.T) {
	for name, fault := range map[string]storagetest.Fault{"refusing": storagetest.Refused(), "hanging": {Delay: time.Hour}} {
		synctest.Test(t, func(t *testing.T) {
			var down atomic.Bool
			faults := storagetest.NewFaults(t, func(storagetest.Call) storagetest.Fault {
				if down.Load() {
					return fault
				}
				return storagetest.Fault{}
			})
			r := open(t, faults.Records(storagetest.NewMemory()))
			secret := newToken(t, r, "default", "ci")
			began := time.Now()
			down.Store(true)
			var waited time.Duration
			for time.Since(began) < 5*time.Minute-time.Second {
				at := time.Now()
				if !knows(t, r, secret) {
					t.Fatalf("%s: the token is refused after %s", name, time.Since(began))
				}
				waited += time.Since(at)
				time.Sleep(time.Second)
			}
			if waited > fallbackDelay {
				t.Errorf("%s: calls waited %s in all", name, waited)
			}
			time.Sleep(2 * time.Second)
			if _, err := r.Current(t.Context()); codeOf(err) != errcode.StoreUnavailable {
				t.Errorf("%s: after five minutes: %v", name, err)
			}
			down.Store(false)
			time.Sleep(time.Minute)
			if !knows(t, r, secret) {
				t.Errorf("%s: the token is refused after the outage", name)
			}
		})
	}
}

func TestTheRecordHasNoSecretAndDamageIsNoticed(t *testing.T) {
	store := storagetest.NewMemory()
	r := open(t, store)
	secret := newToken(t, r, "default", "ci")
	stored := must(store.Get(t.Context(), record.TeamsKey))
	if bytes.Contains(stored.Body, []byte(secret[len(TokenPrefix):])) {
		t.Error("the record contains the token")
	}
	must(store.CompareAndSwap(t.Context(), record.TeamsKey, bytes.Replace(stored.Body, []byte("writer"), []byte("viewer"), 1), stored.Version))
	if err := r.Reload(t.Context()); codeOf(err) != errcode.StoreCorrupt {
		t.Errorf("reading a damaged record: %v", err)
	}
}
