package record

import (
	"errors"
	"fmt"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/cespare/xxhash/v2"
	"google.golang.org/protobuf/proto"
	"pgregory.net/rapid"

	_ "godwit/internal/seedtest"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage"
	"godwit/transfer"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/parts"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// testSealer reverses bytes, so that unsealed data is recognizable.
type testSealer struct{}

func (testSealer) Seal(name string, p []byte) ([]byte, error) {
	return append([]byte("sealed for "+name+":"), flip(p)...), nil
}

func (testSealer) Open(name string, p []byte) ([]byte, error) {
	rest, ok := strings.CutPrefix(string(p), "sealed for "+name+":")
	if !ok {
		return nil, errors.New("the sealed fields cannot be opened")
	}
	return flip([]byte(rest)), nil
}

func flip(p []byte) []byte {
	out := make([]byte, len(p))
	for i, c := range p {
		out[i] = c ^ 0xff
	}
	return out
}

var (
	anyWord = rapid.StringMatching(`[a-zA-Z0-9 ./:"-]{0,12}`)
	anySize = rapid.OneOf(rapid.Just(content.UnknownSize), rapid.Int64Range(0, 1<<50))
	anyTime = rapid.Custom(func(t *rapid.T) time.Time {
		if rapid.Bool().Draw(t, "zero") {
			return time.Time{}
		}
		return time.Unix(rapid.Int64Range(1, 1<<33).Draw(t, "s"), rapid.Int64Range(0, 999999999).Draw(t, "ns")).UTC()
	})
	anyHeaders = rapid.SliceOfN(rapid.Custom(func(t *rapid.T) place.Header {
		return place.Header{Name: anyWord.Draw(t, "name"), Value: anyWord.Draw(t, "value")}
	}), 0, 3)
	anyUpload = rapid.Custom(func(t *rapid.T) transfer.UploadRef {
		return transfer.UploadRef{Name: anyWord.Draw(t, "name"), ID: anyWord.Draw(t, "id")}
	})
	anyWait = rapid.Custom(func(t *rapid.T) time.Duration {
		return time.Duration(rapid.IntRange(0, 1<<30).Draw(t, "ms")) * time.Millisecond
	})
	anyInt = rapid.IntRange(0, 1<<30)
)

// anySpec generates random specs.
var anySpec = rapid.Custom(func(t *rapid.T) request.Spec {
	return request.Spec{
		ID: "a", Direction: request.Download, Source: place.End{
			Place:   place.Of(anyWord.Draw(t, "source")),
			Headers: anyHeaders.Draw(t, "headers"),
		},
		Mirrors: place.OfAll(rapid.SliceOfN(anyWord, 0, 3).Draw(t, "mirrors")), Destination: place.EndAt(anyWord.Draw(t, "destination")),
		Method: anyWord.Draw(t, "method"), Body: rapid.SliceOfN(rapid.Byte(), 0, 20).Draw(t, "body"),
		SHA256: anyWord.Draw(t, "sha256"), WantSHA256: rapid.Bool().Draw(t, "want"), Size: anySize.Draw(t, "size"),
		IfExists: request.IfExistsSkip, Priority: request.PriorityHigh, Cost: request.CostAlways,
		PartSize: rapid.Int64().Draw(t, "part"), Connections: anyInt.Draw(t, "connections"), RateLimit: rapid.Int64().Draw(t, "rate"),
		Retries: anyInt.Draw(t, "retries"), Recoverable: rapid.SliceOfN(rapid.IntRange(400, 599), 0, 3).Draw(t, "recoverable"),
		Labels: rapid.MapOfN(anyWord, anyWord, 0, 3).Draw(t, "labels"),
		Group:  anyWord.Draw(t, "group"), CompletionGroup: anyWord.Draw(t, "completion group"),
		Resolver:        request.Webhook{URL: anyWord.Draw(t, "resolver"), Secret: anyWord.Draw(t, "resolver secret")},
		BodySource:      place.Of(anyWord.Draw(t, "body source")),
		ContinueFrom:    place.Of(anyWord.Draw(t, "continue from")),
		CredentialsHash: anyWord.Draw(t, "identity"),
		Site:            anyWord.Draw(t, "site"), ObjectHeaders: anyHeaders.Draw(t, "object headers"),
		BodyPin:      request.Pin{ETag: anyWord.Draw(t, "pin"), Size: rapid.Int64().Draw(t, "pin size"), Modified: anyTime.Draw(t, "pin time")},
		MaxSize:      rapid.Int64().Draw(t, "max size"),
		MaxTime:      anyWait.Draw(t, "max time"),
		Listed:       rapid.Bool().Draw(t, "listed"),
		ListID:       rapid.SampledFrom([]string{"", "list"}).Draw(t, "list"),
		WindowSize:   rapid.Int64Min(0).Draw(t, "window size"),
		ListedSize:   rapid.Int64Min(0).Draw(t, "listed size"),
		SourceUUID:   anyWord.Draw(t, "source disk"),
		NameLater:    rapid.Bool().Draw(t, "name later"),
		KeepOtherURL: rapid.Bool().Draw(t, "keep other URL"),
		AttentionTTL: anyWait.Draw(t, "attention"),
		Notifications: rapid.SliceOfN(rapid.Custom(func(t *rapid.T) request.Notification {
			return request.Notification{
				Channel: anyWord.Draw(t, "channel"), Success: anyWord.Draw(t, "success"), Failure: anyWord.Draw(t, "failure"),
				Tag: anyWord.Draw(t, "tag"), TTL: anyWait.Draw(t, "ttl"),
			}
		}), 0, 2).Draw(t, "notifications"),
	}
})

var anyGeneration = rapid.Custom(func(t *rapid.T) transfer.Generation {
	g := transfer.Generation{
		Number: anyInt.Draw(t, "number"), Source: anyInt.Draw(t, "source"),
		Validator: content.Validator{ETag: anyWord.Draw(t, "etag"), LastModified: anyWord.Draw(t, "modified"), Date: anyTime.Draw(t, "date")},
		Resumable: rapid.Bool().Draw(t, "resumable"), Token: anyWord.Draw(t, "token"), Upload: anyUpload.Draw(t, "upload"),
		Hashed: rapid.SliceOfN(rapid.Byte(), 0, 20).Draw(t, "hashed"), HashedBytes: rapid.Int64().Draw(t, "hashed bytes"),
		Discarded:      rapid.Int64Min(0).Draw(t, "discarded"),
		ServerChecksum: rapid.SampledFrom([]content.Checksum{{}, {Algorithm: "crc32c", Digits: "00000001"}}).Draw(t, "server checksum"),
	}
	if rapid.Bool().Draw(t, "unplanned") {
		return g
	}
	g.Plan = parts.Plan{
		Size: anySize.Draw(t, "size"), PartSize: rapid.Int64Range(1, 1<<30).Draw(t, "part size"), Growing: rapid.Bool().Draw(t, "growing"),
	}
	for _, n := range rapid.SliceOfNDistinct(rapid.IntRange(1, 10000), 0, 8, rapid.ID).Draw(t, "parts") {
		offset, _ := g.Plan.Part(n)
		g.Ledger.Add(parts.Part{
			Number: n, Offset: offset, Size: rapid.Int64Range(0, 1<<30).Draw(t, "size"),
			ETag: anyWord.Draw(t, "etag"), CRC64: rapid.Uint64().Draw(t, "crc"),
		})
	}
	return g
})

var anyHistory = rapid.SliceOfN(rapid.Custom(func(t *rapid.T) transfer.Attempt {
	a := transfer.Attempt{
		Time: anyTime.Draw(t, "time"), URL: anyWord.Draw(t, "url"), Node: anyWord.Draw(t, "node"),
		Offset: rapid.Int64().Draw(t, "offset"), Status: anyInt.Draw(t, "status"),
	}
	if rapid.Bool().Draw(t, "failed") {
		a.Err = &errcode.Error{Code: errcode.Reset, Message: anyWord.Draw(t, "message")}
	}
	return a
}), 0, 3)

var anyState = rapid.Custom(func(t *rapid.T) transfer.State {
	s := transfer.State{
		Spec: anySpec.Draw(t, "spec"), Nonce: anyWord.Draw(t, "nonce"), Gen: anyGeneration.Draw(t, "generation"),
		Phase:  rapid.SampledFrom([]transfer.Phase{transfer.PhaseIdle, transfer.PhaseCompleting, transfer.PhaseFailed}).Draw(t, "phase"),
		Pauses: rapid.SliceOfN(rapid.SampledFrom([]transfer.PauseReason{transfer.PauseApplication, transfer.PauseNoNetwork}), 0, 2).Draw(t, "pauses"),
		Begins: anyInt.Draw(t, "begins"), MaybeBegun: rapid.Bool().Draw(t, "maybe"), SourceIndex: anyInt.Draw(t, "index"),
		SourcesTried: anyInt.Draw(t, "tried"), Restarts: anyInt.Draw(t, "restarts"), Changes: anyInt.Draw(t, "changes"),
		Attempts: anyInt.Draw(t, "attempts"), Failures: anyInt.Draw(t, "failures"), HighWater: rapid.Int64().Draw(t, "high"),
		NotBefore: anyTime.Draw(t, "not before"), Acknowledged: anyTime.Draw(t, "acknowledged"), Purging: rapid.Bool().Draw(t, "purging"), CancelWanted: rapid.Bool().Draw(t, "cancel wanted"),
		Suspicion: transfer.Suspicion{Deaths: anyInt.Draw(t, "deaths"), Bytes: int64(anyInt.Draw(t, "bytes at death")), OnTrial: rapid.Bool().Draw(t, "on trial")},
		History:   anyHistory.Draw(t, "history"), Outages: anyInt.Draw(t, "outages"), Resolves: anyInt.Draw(t, "resolves"),
		AttentionDeadline: anyTime.Draw(t, "deadline"),
		OnWire:            rapid.Int64().Draw(t, "on wire"),
		Response:          content.Response{ActualURL: anyWord.Draw(t, "actual"), StatusCode: anyInt.Draw(t, "status"), Headers: anyHeaders.Draw(t, "response")},
		SHA256:            anyWord.Draw(t, "sha256"), Skipped: rapid.Bool().Draw(t, "skipped"),
		Garbage:    rapid.SliceOfN(anyUpload, 0, 3).Draw(t, "garbage"),
		CanceledBy: anyWord.Draw(t, "by"), CanceledByUser: anyWord.Draw(t, "user"), CancelReason: anyWord.Draw(t, "reason"),
		Created: anyTime.Draw(t, "created"), Updated: anyTime.Draw(t, "updated"), Finished: anyTime.Draw(t, "finished"),
		Queued: anyTime.Draw(t, "queued"), Started: anyTime.Draw(t, "started"),
	}
	if rapid.Bool().Draw(t, "has crc") {
		s.CRC64 = rapid.Uint64().Draw(t, "crc")
		s.HasCRC64 = true
	}
	if rapid.Bool().Draw(t, "has error") {
		s.Err = &errcode.Error{
			Code: errcode.Reset, Op: anyWord.Draw(t, "op"), Subject: anyWord.Draw(t, "subject"), Field: anyWord.Draw(t, "field"),
			Message: anyWord.Draw(t, "message"), Status: anyInt.Draw(t, "status"),
			RetryAfter: time.Duration(rapid.IntRange(0, 1<<20).Draw(t, "after")) * time.Millisecond,
		}
	}
	return s
})

// TestStateRoundTrip writes a random state over an earlier state in a record, and reads it back.
// Nothing is lost, and nothing of the earlier state remains.
func TestStateRoundTrip(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		rec := NewTransfer("a")
		owner := &recordpb.Owner{Node: "n1", Incarnation: "i"}
		for range 2 {
			state := anyState.Draw(t, "state")
			if rapid.Bool().Draw(t, "upload") {
				drawSending(t, &state)
			}
			raw, env, err := rec.Encode(&state, owner, 3, testSealer{})
			if err != nil {
				t.Fatal(err)
			}
			read, err := parseTransfer(storage.Record{Key: TransferKey("a"), Body: raw, Version: "v"}, testSealer{})
			if err != nil {
				t.Fatal(err)
			}
			got := *decodeState(read.Body, read.Secret) // an upgrade would complete a random state
			a := show(got)
			b := show(state)
			if a != b {
				t.Fatalf("read back\n%s\nwritten\n%s", a, b)
			}
			if !SameSpec(&got.Spec, &state.Spec) {
				t.Fatal("the spec that was read back is another one")
			}
			if !proto.Equal(read.Envelope.Owner, owner) || read.Envelope.Epoch != 3 {
				t.Fatalf("read back owner %v, epoch %d", read.Envelope.Owner, read.Envelope.Epoch)
			}
			rec.Wrote(env, "v")
		}
		if rec.Envelope.Sequence != 2 {
			t.Fatalf("sequence %d after two writes", rec.Envelope.Sequence)
		}
	})
}

// show prints a state so that nil and empty are the same.
func show(s transfer.State) string {
	fields := reflect.ValueOf(s)
	var out strings.Builder
	for i := range fields.NumField() {
		fmt.Fprintf(&out, "%s: %+v\n", fields.Type().Field(i).Name, fields.Field(i).Interface())
	}
	parts := s.Gen.Ledger.Parts()
	fmt.Fprintf(&out, "error: %#v parts: %+v", s.Err, parts)
	return strings.ReplaceAll(strings.ReplaceAll(out.String(), "<nil>", ""), "[]", "")
}

// TestRecordsHideSecrets searches the bytes of a record for the secrets of the user's request.
func TestRecordsHideSecrets(t *testing.T) {
	state := transfer.State{Phase: transfer.PhaseIdle, Spec: request.Spec{
		ID: "a", Source: place.End{
			Place:   place.Of("https://user:canary1@h/p?token=canary2"),
			Headers: []place.Header{{Name: "Authorization", Value: "canary4"}},
			Network: place.Network{Proxy: "http://canary6", Key: "canary7"},
		}, Mirrors: []place.Place{place.Of("https://m/?canary3")},
		Body: []byte("canary5"), Size: content.UnknownSize,
	}}
	raw, _, err := NewTransfer("a").Encode(&state, &recordpb.Owner{Node: "n1"}, 1, testSealer{})
	if err != nil {
		t.Fatal(err)
	}
	if strings.Contains(string(raw), "canary") {
		t.Errorf("a secret is in the record: %q", raw)
	}
	moved := storage.Record{Key: TransferKey("b"), Body: raw}
	if _, err := parseTransfer(moved, testSealer{}); err == nil {
		t.Error("a record was read under another key")
	}
}

// TestNoTwoBodiesAreEqual writes the same state twice. The bodies must differ, because an ETag may
// be just the MD5 of the body.
func TestNoTwoBodiesAreEqual(t *testing.T) {
	state := transfer.State{Spec: request.Spec{ID: "a"}}
	rec := NewTransfer("a")
	one, _, err := rec.Encode(&state, &recordpb.Owner{Node: "n1"}, 1, testSealer{})
	if err != nil {
		t.Fatal(err)
	}
	two, _, err := rec.Encode(&state, &recordpb.Owner{Node: "n1"}, 1, testSealer{})
	if err != nil {
		t.Fatal(err)
	}
	if string(one) == string(two) {
		t.Error("two writes have the same body")
	}
}

// FuzzParseRecord feeds arbitrary bytes. A record is either read or rejected, and the error reveals
// nothing of its content.
func FuzzParseRecord(f *testing.F) {
	state := transfer.State{Phase: transfer.PhaseQueued, Spec: request.Spec{
		ID: "a", Source: place.EndAt("https://user:canary@h/p"), Destination: place.EndAt("file:///canary"), Size: 5,
	}}
	raw, _, err := NewTransfer("a").Encode(&state, &recordpb.Owner{Node: "n1", Incarnation: "canary"}, 1, testSealer{})
	if err != nil {
		f.Fatal(err)
	}
	f.Add(raw)
	f.Add(raw[:len(raw)/2])
	f.Add([]byte{})
	f.Add([]byte("canary"))
	f.Fuzz(func(t *testing.T, raw []byte) {
		rec, err := parseTransfer(storage.Record{Key: TransferKey("a"), Body: raw}, testSealer{})
		if err != nil {
			if strings.Contains(err.Error(), "canary") {
				t.Errorf("the error tells what is in the record: %v", err)
			}
			return
		}
		got := rec.State()
		if got.Spec.ID != "a" {
			t.Errorf("the record of %q was taken for that of a", got.Spec.ID)
		}
		if _, _, err := rec.Encode(got, rec.Envelope.GetOwner(), rec.Envelope.GetEpoch(), testSealer{}); err != nil {
			t.Errorf("what was read cannot be written: %v", err)
		}
	})
}

// TestImpossiblePlans checks that records with a correct checksum but impossible sizes are
// rejected. Resuming from such a record would publish incomplete content.
func TestImpossiblePlans(t *testing.T) {
	for name, change := range map[string]func(*recordpb.Generation){
		"size":      func(g *recordpb.Generation) { g.Size = proto.Int64(-5) },
		"part size": func(g *recordpb.Generation) { g.PartSize = -1 },
		"part":      func(g *recordpb.Generation) { g.Parts = []*recordpb.Part{{Number: 1, Size: -1}} },
		"number":    func(g *recordpb.Generation) { g.Parts = []*recordpb.Part{{Number: -1, Size: 1}} },
	} {
		state := transfer.State{Spec: request.Spec{ID: "a"}, Gen: transfer.Generation{Number: 1, Plan: parts.Plan{Size: 10, PartSize: 5}}}
		raw, _, err := NewTransfer("a").Encode(&state, &recordpb.Owner{Node: "n1"}, 1, testSealer{})
		if err != nil {
			t.Fatal(err)
		}
		rec, err := parseTransfer(storage.Record{Key: TransferKey("a"), Body: raw}, testSealer{})
		if err != nil {
			t.Fatal(err)
		}
		change(rec.Body.Generation)
		env := proto.Clone(rec.Envelope).(*recordpb.Envelope)
		if env.Body, err = proto.Marshal(rec.Body); err != nil {
			t.Fatal(err)
		}
		env.Checksum = xxhash.Sum64(env.Body)
		if raw, err = proto.Marshal(env); err != nil {
			t.Fatal(err)
		}
		if _, err := parseTransfer(storage.Record{Key: TransferKey("a"), Body: raw}, testSealer{}); err == nil {
			t.Errorf("%s: the record is taken", name)
		}
	}
}
