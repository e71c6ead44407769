package fileroot

import (
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"testing"

	"godwit/actors/record"
	"godwit/node/config"
)

func TestRootWithoutAMarkerIsKnownByItsInode(t *testing.T) {
	root := folder(t.TempDir())
	other := folder(t.TempDir())
	id, err := root.inodeID()
	if err := errors.Join(err, root.verify(id)); err != nil {
		t.Fatalf("verifying the root itself: %v", err)
	}
	if err := other.verify(id); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("verifying another empty folder: %v, want it refused", err)
	}
	if err := errors.Join(os.WriteFile(other.marker(id), nil, 0o600), other.verify(id)); err != nil {
		t.Errorf("verifying a folder that was given the marker: %v, want it accepted", err)
	}
}

func TestNodeConfirmsNoIdentityThatItLacks(t *testing.T) {
	path := t.TempDir()
	w := New(config.Config{FileRoots: []string{path}, Logger: slog.New(slog.DiscardHandler)}, func() {})
	for _, c := range []condition{usable, readOnly, lost, frozen} {
		w.setFault(w.roots[0], fault{condition: c})
		if w.Sees(path, MarkerPrefix+"1") {
			t.Errorf("in condition %d, the node confirms an identity that its root lacks", c)
		}
	}
}

func TestStartingNodeIsNoWitness(t *testing.T) {
	path := t.TempDir()
	w := New(config.Config{FileRoots: []string{path}, Logger: slog.New(slog.DiscardHandler)}, func() {})
	w.roots[0].identify(record.RootIdentity{ID: "1"})
	if err := folder(path).write("1"); err != nil {
		t.Fatal(err)
	}
	if w.Sees(path, MarkerPrefix+"1") {
		t.Error("the node claims to use a folder that it has not examined")
	}
}

// TestMarkerReturnsOnlyToTheSameFolder removes no marker: a folder that never had one looks the same.
func TestMarkerReturnsOnlyToTheSameFolder(t *testing.T) {
	f := folder(t.TempDir())
	known, err := f.recognize("1")
	if !errors.Is(err, fs.ErrNotExist) {
		t.Fatalf("recognizing a folder without the marker: %v, want it refused", err)
	}
	other := folder(t.TempDir())
	if err := other.renewMarker(known, "1"); err == nil || !other.isEmpty() {
		t.Errorf("renewing the marker in another folder: %v, want it refused and the folder empty", err)
	}
	if err := errors.Join(os.WriteFile(string(f)+"/file", nil, 0o600), f.renewMarker(known, "1"), f.verify("1")); err != nil {
		t.Errorf("renewing the marker in the same folder: %v", err)
	}
}
