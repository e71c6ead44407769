package ends_test

import (
	"context"
	"errors"
	"testing"

	"godwit/actors/actorstest"
	"godwit/actors/internal/copying/ends"
	"godwit/storage"
	"godwit/storage/backend"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

func TestEveryStoreIsFenced(t *testing.T) {
	const url, spooled = "file:///f", "file:///spool/f"
	errLost := errors.New("the lease is lost")
	backends := actorstest.Backends(nil, map[string]backend.PartWriter{"file": actorstest.NewObjects(backend.Limits{})})
	stores := ends.Stores{
		Backends: backends,
		Scoped:   func(string) *backend.Resolver { return backends },
		Spool:    "file:///spool/",
		Lease: func(context.Context, string, string) error {
			return &storage.Error{Kind: storage.ErrUnavailable, Err: errLost}
		},
	}
	spec := &request.Spec{Source: place.EndAt(spooled), Destination: place.EndAt(url)}
	ofSync, err := stores.BackendsOf(spec).Resolve(backend.At(url))
	if err != nil {
		t.Fatal(err)
	}
	for name, store := range map[string]backend.Remover{
		"destination":    stores.DestinationStore(spec),
		"spooled source": stores.SourceStore(spec),
		"removal":        stores.ForRemoval(spec),
		"sync":           ofSync.(backend.Remover),
	} {
		if err := store.Remove(t.Context(), backend.At(url)); !errors.Is(err, errLost) {
			t.Errorf("%s: got %v", name, err)
		}
	}
}

func TestPreviousVersionHasTheAccountOfTheDestination(t *testing.T) {
	account := place.Account{S3: place.S3{Endpoint: "https://lake.example"}}
	var got place.Account
	driver := func(at backend.Location, _ backend.Guard) (backend.Backend, error) {
		got = at.Account
		return actorstest.NewObjects(backend.Limits{}), nil
	}
	stores := ends.Stores{Backends: &backend.Resolver{}}
	stores.Backends.Register(driver, "s3", "file")
	for previous, want := range map[string]place.Account{"s3://lake/1-f": account, "file:///1-f": {}} {
		spec := &request.Spec{
			Destination: place.End{Place: place.Of("s3://lake/2-f"), Account: account},
			Previous:    place.Of(previous),
		}
		if stores.Of(spec, previous) == nil || got != want {
			t.Errorf("%s is opened with %+v, want %+v", previous, got, want)
		}
	}
}
