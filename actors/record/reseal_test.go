package record_test

import (
	"bytes"
	"errors"
	"testing"

	"google.golang.org/protobuf/proto"

	"godwit/actors/actorstest"
	"godwit/actors/record"
	"godwit/internal/speedtest"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage"
	"godwit/transfer"
	"godwit/transfer/request"
)

// letterSealer "seals" by prefixing the letter of its first key.
type letterSealer struct{ first byte }

func (s *letterSealer) Seal(_ string, plain []byte) ([]byte, error) {
	return append([]byte{s.first}, plain...), nil
}
func (s *letterSealer) Open(_ string, sealed []byte) ([]byte, error) { return sealed[1:], nil }
func (s *letterSealer) Rotated() bool                                { return s.first != 'a' }

func (s *letterSealer) Reseal(name string, sealed []byte) ([]byte, error) {
	if sealed[0] == s.first {
		return nil, nil
	}
	return s.Seal(name, sealed[1:])
}

func TestOwnerOutlivesRekey(t *testing.T) {
	speedtest.Slow(t)
	ctx := t.Context()
	sealer := &letterSealer{'a'}
	store := actorstest.Records()
	store.Sealer = sealer
	state := actorstest.Transfer(request.Spec{ID: "t1"}, transfer.PhaseQueued)
	rec := actorstest.Write(store, &state, &recordpb.Owner{Node: "n1"})
	stored := func() (*record.Decoded, storage.Version) {
		raw, _ := store.Records.Get(ctx, rec.Key)
		d, err := record.Decode(raw.Key, raw.Body)
		if err != nil {
			t.Fatal(err)
		}
		return d, raw.Version
	}
	rekey := func(key byte) {
		sealer.first = key
		d, version := stored()
		d.Reseal(sealer)
		body, _ := d.EncodeInPlaceOf(version)
		if _, err := store.Records.CompareAndSwap(ctx, rec.Key, body, version); err != nil {
			t.Fatal(err)
		}
	}
	write := func() (storage.Version, error) {
		body, _, _ := rec.Encode(&state, &recordpb.Owner{Node: "n1"}, 1, sealer)
		return store.Write(ctx, rec.Key, rec.Version, body)
	}

	rekey('b')
	rekey('c')
	version, err := write()
	if d, _ := stored(); err != nil || d.Body.(*recordpb.Transfer).GetSealed()[0] != 'c' {
		t.Fatalf("the owner's write after two changes of the key: %v, %v", d.Body, err)
	}

	// A writer that has missed a real write stays fenced.
	rekey('d')
	if _, err := write(); !errors.Is(err, record.ErrFenced) {
		t.Errorf("a former owner's write: %v", err)
	}
	if err := store.Delete(ctx, rec.Key, rec.Version); !errors.Is(err, record.ErrFenced) {
		t.Errorf("a former owner's deletion: %v", err)
	}
	if err := store.Delete(ctx, rec.Key, version); err != nil {
		t.Errorf("the owner's deletion: %v", err)
	}
}

func TestResponsesAreSealedWithTheFirstKey(t *testing.T) {
	store := &record.Store{Sealer: &letterSealer{'b'}}
	m := &recordpb.Sync{Sealed: []byte("a1"), Preview: &recordpb.SyncPreview{Sealed: []byte("a2")}}
	store.Reseal("key", m)
	if want := (&recordpb.Sync{Sealed: []byte("b1"), Preview: &recordpb.SyncPreview{Sealed: []byte("b2")}}); !proto.Equal(m, want) {
		t.Errorf("got %v, want %v", m, want)
	}
}

func FuzzDecode(f *testing.F) {
	body, _ := proto.Marshal(&recordpb.WarmSet{WriteId: []byte("id"), Sealed: []byte("a1")})
	for _, key := range []string{record.ClusterKey, record.WarmPrefix + "x", record.EndedPrefix + "0", record.TransferKey("x")} {
		f.Add(key, body)
	}
	f.Fuzz(func(t *testing.T, key string, raw []byte) {
		d, _ := record.Decode(key, raw)
		if d == nil {
			return
		}
		d.EachSecret(func(_ string, sealed []byte) []byte { return bytes.Clone(sealed) })
		again, err := d.EncodeInPlaceOf("v")
		if err == nil {
			_, err = record.Decode(key, again)
		}
		if err != nil {
			t.Fatal(err)
		}
	})
}
