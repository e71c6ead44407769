package actorstest

import (
	"context"
	"log/slog"
	"time"

	"godwit/actors/record"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage/storagetest"
	"godwit/transfer"
	"godwit/transfer/content"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// Sealer is a fake record.Sealer that does not encrypt. Encryption is tested in the package that implements it.
type Sealer struct{}

// Seal implements record.Sealer.
func (Sealer) Seal(_ string, p []byte) ([]byte, error) { return p, nil }

// Open implements record.Sealer.
func (Sealer) Open(_ string, p []byte) ([]byte, error) { return p, nil }

type uncounted struct{}

func (uncounted) Fenced()                                  {}
func (uncounted) StateWrite(string, string, time.Duration) {}

// Records returns an empty in-memory record store.
func Records() *record.Store {
	return &record.Store{
		Records: storagetest.NewMemory(),
		Sealer:  Sealer{},
		Meter:   uncounted{},
		Random:  func() float64 { return 0.5 },
		Logger:  slog.New(slog.DiscardHandler),
	}
}

// Transfer returns a new, normalized download in the given phase.
func Transfer(spec request.Spec, phase transfer.Phase) transfer.State {
	spec.Direction = request.Download
	spec.Size = content.UnknownSize
	spec.Retries = 5
	if spec.Source.URL() == "" {
		spec.Source.Place = place.Of("https://origin.example/" + spec.ID)
	}
	if spec.Destination.URL() == "" {
		spec.Destination.Place = place.Of("file:///results/" + spec.ID)
	}
	spec, err := request.Normalize(spec)
	if err != nil {
		panic(err)
	}
	now := time.Now()
	return transfer.State{Spec: spec, Nonce: record.NewNonce(), Phase: phase, Created: now, Updated: now, Queued: now}
}

// Write records a new transfer with the given owner.
func Write(store *record.Store, state *transfer.State, owner *recordpb.Owner) *record.Transfer {
	rec := record.NewTransfer(state.Spec.ID)
	body, env, err := rec.Encode(state, owner, 1, store.Sealer)
	if err != nil {
		panic(err)
	}
	version, err := store.Write(context.Background(), rec.Key, rec.Version, body)
	if err != nil {
		panic(err)
	}
	rec.Wrote(env, version)
	return rec
}
