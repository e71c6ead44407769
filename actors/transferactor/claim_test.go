//go:build unix

package transferactor

import (
	"context"
	"io"
	"os"
	"path/filepath"
	"testing"
	"testing/iotest"
	"testing/synctest"

	"godwit/actors/actorstest"
	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/backend/file"
	"godwit/transfer"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// wrongTrailer is a source whose responses from byte 0 end in a wrong digest. A range has no digest of the whole.
type wrongTrailer struct{ *actorstest.Source }

func (s wrongTrailer) Open(ctx context.Context, req backend.Request) (*backend.Response, error) {
	resp, err := s.Source.Open(ctx, req)
	if err == nil && resp.Offset == 0 {
		mismatch := iotest.ErrReader(errcode.Errorf(errcode.Mismatch, "wrong digest in the trailer"))
		resp.Body = struct {
			io.Reader
			io.Closer
		}{io.MultiReader(io.LimitReader(resp.Body, resp.Size-1), mismatch), resp.Body}
	}
	return resp, err
}

// neverAborts is a file store in the time before a discarded upload is aborted, which a kill makes permanent.
type neverAborts struct{ *file.Backend }

func (neverAborts) Abort(context.Context, backend.Upload) error {
	return &storage.Error{Op: "abort", Kind: storage.ErrUnavailable}
}

func TestNoJobResumesADiscardedFile(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		files, err := file.New(file.Config{})
		if err != nil {
			t.Fatal(err)
		}
		source := actorstest.NewSource(t, 2*minClaimSize)
		ofCommand := func(cfg *Config) {
			cfg.OnDemand = true
			cfg.Stores.Backends = actorstest.Backends(wrongTrailer{source}, nil)
			cfg.Stores.Backends.Register(func(at backend.Location, guard backend.Guard) (backend.Backend, error) {
				bound, err := files.Bind(at, guard)
				return neverAborts{bound.(*file.Backend)}, err
			}, "file")
		}
		path := filepath.Join(t.TempDir(), "a.iso")
		spec := request.Spec{ID: "a", Destination: place.EndAt(place.FileURL(path)), PartSize: minClaimSize, Connections: 1}
		for job := 1; job <= 2; job++ { // each has its own records
			log := run(t, source, &meter{}, spec, ofCommand)
			if _, err := os.Stat(path); err == nil || len(source.Requests()) != 2*job {
				t.Fatalf("after job %d and %d requests, want two each, the file gives %v:\n%q", job, len(source.Requests()), err, log)
			}
		}
	})
}

// leftClaim is a claim that names a partial file.
type leftClaim struct {
	backend.Claim
	token   string
	content content.Claim
}

func (c leftClaim) Partial() (string, content.Claim) { return c.token, c.content }

func (leftClaim) Adopt(token string) (backend.Upload, bool) { return backend.Upload{ID: token}, true }

// A transfer that discards its file while it does not hold the claim may find that file again.
func TestTransferDoesNotAdoptItsOwnEarlierFile(t *testing.T) {
	state := actorstest.Transfer(request.Spec{ID: "a"}, transfer.PhaseRunning)
	next := state.Nonce + ".2"
	left := content.Claim{Key: state.ClaimKey(), Size: minClaimSize, PartSize: minClaimSize}
	for token, want := range map[string]bool{state.Nonce + ".1": false, next: true, "other.1": true} {
		a := claimAttempt{destinationClaim: &destinationClaim{held: leftClaim{token: token, content: left}}, state: state}
		if got := a.adopt(&transfer.Claimed{}, next); got != want {
			t.Errorf("adopted %s: %t, want %t", token, got, want)
		}
	}
}
