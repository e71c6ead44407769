package file

import (
	"context"
	"os"
	"path/filepath"
	"testing"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// lateFault lets each call begin, and then decides its checks.
type lateFault func() error

func (lateFault) Await(context.Context, string, bool) error { return nil }
func (lateFault) HoldsRoot(string) bool                     { return false }
func (f lateFault) Check(string, bool) error                { return f() }

func TestFaultOfTheRootDuringACall(t *testing.T) {
	root := t.TempDir()
	at := func(name string) backend.Location { return backend.At(place.FileURL(root) + "/" + name) }
	type call func(context.Context, *Backend) error
	changes := map[string]call{
		"put": func(ctx context.Context, b *Backend) error {
			_, err := b.Put(ctx, at("new"), []byte{}, backend.CompleteOptions{Token: "t"})
			return err
		},
		"remove": func(ctx context.Context, b *Backend) error { return b.Remove(ctx, at("old")) },
		"unlink": func(ctx context.Context, b *Backend) error { return b.Unlink(ctx, at("old")) },
		"rename": func(ctx context.Context, b *Backend) error { return b.Rename(ctx, at("old"), at("new")) },
	}
	looks := map[string]call{
		"stat a missing file": func(ctx context.Context, b *Backend) error {
			_, err := b.Stat(ctx, at("new"))
			return err
		},
		"open a missing file": func(ctx context.Context, b *Backend) error {
			_, err := b.Open(ctx, at("new").Request())
			return err
		},
		"remove a missing file": func(ctx context.Context, b *Backend) error { return b.Remove(ctx, at("new")) },
		"read a folder": func(ctx context.Context, b *Backend) error {
			return b.readDir(ctx, root, "", false, func(os.FileInfo, string) error { return nil })
		},
	}
	if err := os.WriteFile(filepath.Join(root, "old"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	wantRefused := func(ctx context.Context, name string, do call, fault lateFault) {
		b, err := New(Config{Roots: []string{root}, Mounts: fault})
		if err != nil {
			t.Fatal(err)
		}
		if err := do(ctx, b); err == nil || backend.AsError(err).Code != errcode.StoreUnavailable {
			t.Errorf("%s: %v, want store.unavailable", name, err)
		}
		if left, _ := os.ReadDir(root); len(left) != 1 || left[0].Name() != "old" {
			t.Fatalf("%s: the root has %v, want it unchanged", name, left)
		}
	}
	lost := func() error { return &storage.Error{Kind: storage.ErrUnavailable} }
	for name, do := range looks {
		wantRefused(t.Context(), name+" in a lost root", do, lost)
	}
	for name, do := range changes {
		wantRefused(t.Context(), name+" in a lost root", do, lost)
		ctx, loseShard := context.WithCancel(t.Context())
		wantRefused(ctx, name+" after the shard has moved", do, func() error {
			loseShard()
			return nil
		})
	}
}
