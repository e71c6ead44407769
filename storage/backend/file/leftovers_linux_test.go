package file

import (
	"cmp"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"godwit/storage/backend"
	"godwit/transfer/place"
)

func TestLeftovers(t *testing.T) {
	const size = 8 << 20
	const nonce = "0123456789abcdef"
	long := strings.Repeat("n", 250)
	for name, tc := range map[string]struct {
		begun, asked, token string
		recent, open, want  bool
	}{
		"same destination":  {begun: "a.iso", asked: "a.iso", want: true},
		"truncated name":    {begun: long, asked: long, want: true},
		"move":              {begun: "a.iso", asked: "a.iso", token: nonce + ".1", want: true},
		"sync":              {begun: "a.iso", asked: "a.iso", token: nonce + "Mvwyfj-Gi_k2." + nonce + ".12", want: true},
		"name with a hash":  {begun: "a.0123456789abcdef0123.iso", asked: "a"},
		"name with a time":  {begun: "a.iso.20270104230800123", asked: "a.iso"},
		"other destination": {begun: "b.iso", asked: "a.iso"},
		"longer name":       {begun: "a.iso.sig", asked: "a.iso"},
		"recently written":  {begun: "a.iso", asked: "a.iso", recent: true},
		"open for writing":  {begun: "a.iso", asked: "a.iso", open: true},
	} {
		t.Run(name, func(t *testing.T) {
			o, err := New(Config{})
			if err != nil {
				t.Fatal(err)
			}
			dir := t.TempDir()
			at := func(name string) backend.Location { return backend.At(place.FileURL(filepath.Join(dir, name))) }
			up, err := o.Begin(t.Context(), at(tc.begun), backend.BeginOptions{Token: cmp.Or(tc.token, nonce+"Mvwyfj-Gi_k2.1"), Size: size})
			if err != nil {
				t.Fatal(err)
			}
			f, err := os.OpenFile(filepath.Join(dir, up.ID), os.O_WRONLY, 0)
			if err != nil {
				t.Fatal(err)
			}
			defer f.Close()
			var wantSize int64
			if isReserved(f, size) {
				wantSize = size
			}
			if !tc.open {
				f.Close()
			} else if !o.HasWriter(t.Context(), at(up.ID)) {
				t.Skip("the file system does not report writers")
			}
			before := time.Now().Add(time.Hour)
			if tc.recent {
				before = time.Now().Add(-time.Hour)
			}
			found := o.Leftovers(t.Context(), at(tc.asked), before, 10)
			if (len(found) == 1) != tc.want || (tc.want && (found[0].Upload != up || found[0].Size < wantSize)) {
				t.Errorf("Leftovers = %+v, want %s with %d bytes: %t", found, up.ID, wantSize, tc.want)
			}
		})
	}
}
