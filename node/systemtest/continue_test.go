//go:build integration || race

package systemtest

import (
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"testing"

	"godwit/internal/speedtest"
	"godwit/node/config"
	"godwit/node/nodetest"
	pb "godwit/protos/godwit/v1"
	"godwit/storage/backend/webtest"
)

// TestContinueFrom checks that a download resumes from the first bytes that another program has
// left, at the destination or elsewhere, but only if those bytes are correct.
func TestContinueFrom(t *testing.T) {
	speedtest.Full(t)
	t.Parallel()
	const size, left, compared = 8 << 20, 5 << 20, 64 << 10
	for name, c := range map[string]struct {
		// damage is the offset of a byte of the file that is wrong, -1 for none.
		damage int
		// there means that the partial file is at the destination. vouched means that an expected
		// checksum is given.
		there, vouched bool
		// served is how many bytes are fetched; code is the error, "" for none.
		served int64
		code   string
	}{
		"elsewhere":             {damage: -1, served: size - left + compared},
		"there":                 {damage: -1, there: true, served: size - left + compared},
		"another end":           {damage: left - 1, served: size + compared},
		"there, another end":    {damage: left - 1, there: true, served: compared, code: "dest.exists"},
		"wrong checksum":        {damage: 7, vouched: true, served: size - left + compared + size},
		"there, wrong checksum": {damage: 7, there: true, vouched: true, served: size - left + compared + size},
	} {
		t.Run(name, func(t *testing.T) {
			origin := webtest.New(t, webtest.Options{Seed: 3, Size: size})
			content := make([]byte, size)
			if _, err := origin.Content().ReadAt(content, 0); err != nil && !errors.Is(err, io.EOF) {
				t.Fatal(err)
			}
			dir := t.TempDir()
			path := filepath.Join(dir, "f")
			partial := filepath.Join(dir, "f.part")
			if c.there {
				partial = path
			}
			begun := bytes.Clone(content[:left])
			if c.damage >= 0 {
				begun[c.damage]++
			}
			if err := os.WriteFile(partial, begun, 0o600); err != nil {
				t.Fatal(err)
			}
			want := &pb.Transfer{
				Id: "t1", Source: &pb.Endpoint{Url: origin.URL("/f")}, Destination: &pb.Endpoint{Url: "file://" + path},
				ContinueFrom: &pb.Endpoint{Url: "file://" + partial}, Connections: 1,
			}
			if c.vouched {
				want.Checksums = &pb.Checksums{Sha256: origin.SHA256()}
			}
			n := startNode(t, config.Config{FileRoots: []string{dir}, EgressAllow: []string{"127.0.0.0/8"}})
			if _, err := nodetest.RPC(n).CreateTransfer(t.Context(), &pb.CreateTransferRequest{Transfer: want}); err != nil {
				t.Fatal(err)
			}
			got := nodetest.Await(t, nodetest.RPC(n))
			if got.GetError().GetCode() != c.code {
				t.Fatalf("%v, want code %q", got, c.code)
			}
			if c.code != "" {
				content = begun
			}
			if file, err := os.ReadFile(path); err != nil || !bytes.Equal(file, content) {
				t.Errorf("the destination has %d bytes, not the right ones; %v", len(file), err)
			}
			if served := origin.BytesServed(); served != c.served {
				t.Errorf("%d bytes were fetched, want %d", served, c.served)
			}
		})
	}
}
