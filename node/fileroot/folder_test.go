package fileroot

import (
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"testing"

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

func TestMarkerOfAnOperatorIsNoWitness(t *testing.T) {
	path := t.TempDir()
	w := New(config.Config{FileRoots: []string{path}, Logger: slog.New(slog.DiscardHandler)}, func() {})
	for text, want := range map[string]bool{markerText: true, "": false} {
		if err := os.WriteFile(folder(path).marker("1"), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if got := w.Sees(path, MarkerPrefix+"1"); got != want {
			t.Errorf("the node confirms a marker with the content %q: %v, want %v", text, got, want)
		}
	}
}
