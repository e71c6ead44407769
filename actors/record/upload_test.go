package record

import (
	"fmt"
	"reflect"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"pgregory.net/rapid"

	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage"
	"godwit/transfer"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/outgoing"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// full gives every field a unique value, so that an unrecorded field is detected.
func full(v reflect.Value, n *int) {
	*n++
	switch v.Kind() {
	case reflect.Struct:
		if v.Type() == reflect.TypeFor[time.Time]() {
			v.Set(reflect.ValueOf(time.Unix(int64(1_000_000+*n), 0).UTC()))
			return
		}
		if v.Type() == reflect.TypeFor[place.Place]() {
			v.Set(reflect.ValueOf(place.Of(fmt.Sprint("https://host/", *n))))
			return
		}
		for _, field := range v.Fields() {
			if field.CanSet() {
				full(field, n)
			}
		}
	case reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 2, 2))
		full(v.Index(0), n)
		full(v.Index(1), n)
	case reflect.Map:
		v.Set(reflect.ValueOf(map[string]string{fmt.Sprint("k", *n): fmt.Sprint("v", *n)}))
	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		full(v.Elem(), n)
	case reflect.String:
		v.SetString(fmt.Sprint("s", *n))
	case reflect.Bool:
		v.SetBool(true)
	case reflect.Uint8:
		v.SetUint(uint64(*n % 251))
	case reflect.Uint64:
		v.SetUint(uint64(*n))
	case reflect.Int64, reflect.Int:
		if v.Type() == reflect.TypeFor[time.Duration]() {
			v.SetInt(int64(*n) * int64(time.Millisecond))
			return
		}
		v.SetInt(int64(*n))
	}
}

// fullState returns a state with a value in every field that a record of this direction stores.
func fullState(d request.Direction) transfer.State {
	var s transfer.State
	n := 0
	full(reflect.ValueOf(&s).Elem(), &n)
	s.Spec.Direction = d
	s.Traits = transfer.Traits{}
	s.Resolving = false
	s.Announcing = false
	s.Persisted = time.Time{}
	s.PersistedBytes = 0
	s.AttemptBytes = 0
	s.Gen.Found = false
	s.Gen.Adopted = false
	s.Delivery = nil
	// A reason is stored in place of the operation, so an error has only one of them.
	s.Err.Err = nil
	s.Err.Op = ""
	s.Err.Reason = errcode.RecordUnreadable
	for i := range s.History {
		s.History[i].Err.Err = nil
		s.History[i].Err.Reason = ""
		s.History[i].Err.Noun = ""
	}
	if d == request.Download {
		s.Spec.Outgoing = request.Outgoing{}
		s.Session = outgoing.Session{}
		s.Answer = nil
		s.AnswerSize = 0
		s.Spec.Destination.Headers = nil // a store takes neither
		s.Spec.Destination.Network = place.Network{}
	}
	return s
}

// TestEveryFieldIsRecorded writes states in which every field has a value, so that a forgotten
// field is missing when the state is read back.
func TestEveryFieldIsRecorded(t *testing.T) {
	for _, d := range []request.Direction{request.Download, request.Upload} {
		state := fullState(d)
		rec := NewTransfer("a")
		state.Spec.ID = "a"
		raw, _, err := rec.Encode(&state, &recordpb.Owner{Node: "n1", Incarnation: "i"}, 1, testSealer{})
		if err != nil {
			t.Fatal(err)
		}
		read, err := parseTransfer(storage.Record{Key: TransferKey("a"), Body: raw, Version: "v"}, testSealer{})
		if err != nil {
			t.Fatal(err)
		}
		got := *decodeState(read.Body, read.Secret) // an upgrade would complete a random state
		if !reflect.DeepEqual(got.Spec, state.Spec) {
			t.Errorf("%s: read back\n%+v\nwritten\n%+v", d, got.Spec, state.Spec)
		}
		a := strings.Split(showDeep(got), "\n")
		b := strings.Split(showDeep(state), "\n")
		for i := range b {
			if a[i] != b[i] {
				t.Errorf("%s: read back\n%s\nwritten\n%s", d, a[i], b[i])
			}
		}
	}
}

// showDeep is show without addresses.
func showDeep(s transfer.State) string {
	s.Spec.Webhook = nil // it is compared as a part of the spec
	var out strings.Builder
	for _, a := range s.History {
		fmt.Fprintf(&out, "attempt: %+v ", *a.Err)
		a.Err = nil
		fmt.Fprintf(&out, "%+v\n", a)
	}
	fmt.Fprintf(&out, "error: %+v\n", *s.Err)
	s.History = nil
	s.Err = nil
	return out.String() + show(s)
}

// TestUploadRecordsHideSecrets searches for the server's credentials in the bytes of records and in
// the snapshots for other nodes.
func TestUploadRecordsHideSecrets(t *testing.T) {
	state := fullState(request.Upload)
	state.Spec.ID = "a"
	state.Spec.Destination.Place = place.Of("https://user:canary@far.example/put?canary")
	state.Spec.Outgoing.IdempotencyKey = "canary"
	state.Spec.Outgoing.Presigned = request.Presigned{
		PartURLs: []string{"https://far.example/1?canary"}, CompleteURL: "https://far.example/c?canary",
		AbortURL: "https://far.example/a?canary", ObjectURL: "https://far.example/o?canary",
	}
	state.Session.URL = "https://far.example/session?canary"
	state.Answer = []byte("canary")
	state.Garbage = []transfer.UploadRef{{Name: "tus", ID: "https://far.example/old?canary"}}
	raw, _, err := NewTransfer("a").Encode(&state, &recordpb.Owner{Node: "n1"}, 1, testSealer{})
	if err != nil {
		t.Fatal(err)
	}
	if strings.Contains(string(raw), "canary") {
		t.Error("a secret is in the record")
	}
	wire, err := proto.Marshal(EncodeView(&View{State: state, Node: "n1"}, testSealer{}, true))
	if err != nil {
		t.Fatal(err)
	}
	if strings.Contains(string(wire), "canary") {
		t.Error("a secret travels in the open")
	}
}

// TestUploadViewRoundTrip checks that another node sees an upload's progress, source and
// response, and the non-secret parts of its URLs.
func TestUploadViewRoundTrip(t *testing.T) {
	state := fullState(request.Upload)
	state.Spec.ID = "a"
	state.Spec.Destination.Place = place.Of("https://far.example/put?canary")
	state.Session.URL = "https://far.example/session?canary"
	for _, answer := range []bool{true, false} {
		got := DecodeView(EncodeView(&View{State: state, Node: "n1"}, testSealer{}, answer), testSealer{}).State
		if got.Done() != state.Done() || got.Size() != state.Size() || got.Session.Protocol != state.Session.Protocol {
			t.Errorf("%d of %d bytes with %s", got.Done(), got.Size(), got.Session.Protocol)
		}
		if got.Spec.Destination.URL() != "https://far.example/put" || got.Session.URL != "https://far.example/session" {
			t.Errorf("shown as %s and %s", got.Spec.Destination.URL(), got.Session.URL)
		}
		if (len(got.Answer) > 0) != answer || got.AnswerSize != state.AnswerSize {
			t.Errorf("%d bytes of an answer of %d", len(got.Answer), got.AnswerSize)
		}
	}
}

// TestManyPartsFit records the most parts that an upload may have, each with the
// longest name that is kept.
func TestManyPartsFit(t *testing.T) {
	state := transfer.State{Spec: request.Spec{ID: "a", Direction: request.Upload, Size: 1 << 50}, Answer: make([]byte, 64<<10)}
	for n := range request.MaxPresigned {
		state.Session.Parts = append(state.Session.Parts, outgoing.SessionPart{
			Number: n + 1, Offset: 1<<50 + int64(n), Size: 1 << 40, Ref: strings.Repeat("x", 100), CRC64: 1 << 63,
		})
	}
	raw, _, err := NewTransfer("a").Encode(&state, &recordpb.Owner{Node: "n1"}, 1, testSealer{})
	if err != nil {
		t.Fatal(err)
	}
	if most := recordReserve + request.MaxPresigned*partRecord; len(raw) > most {
		t.Errorf("the record has %d bytes, %d are reserved", len(raw), most)
	}
}

// TestTooMuchForARecord checks that a transfer that is too large for a record is rejected at
// creation.
func TestTooMuchForARecord(t *testing.T) {
	spec := request.Spec{ID: "a", Direction: request.Upload, Size: content.UnknownSize, Outgoing: request.Outgoing{Protocol: outgoing.ProtocolS3}}
	url := "https://far.example/" + strings.Repeat("x", 1000)
	for range 1000 {
		spec.Outgoing.Presigned.PartURLs = append(spec.Outgoing.Presigned.PartURLs, url)
	}
	if err := CheckSize(&spec); err != nil {
		t.Errorf("a thousand URLs: %v", err)
	}
	for range 4 {
		spec.Outgoing.Presigned.PartURLs = append(spec.Outgoing.Presigned.PartURLs, spec.Outgoing.Presigned.PartURLs[:1000]...)
	}
	if err := CheckSize(&spec); err == nil || err.Code != errcode.Presigned {
		t.Errorf("five thousand URLs: %v", err)
	}
}

// TestUnknownSecretsSurvive checks that fields sealed by a later version are kept.
func TestUnknownSecretsSurvive(t *testing.T) {
	state := fullState(request.Upload)
	state.Spec.ID = "a"
	rec := NewTransfer("a")
	owner := &recordpb.Owner{Node: "n1", Incarnation: "i"}
	if _, _, err := rec.Encode(&state, owner, 1, testSealer{}); err != nil {
		t.Fatal(err)
	}
	unknown := []byte{0xc2, 0x3e, 0x01, 'x'} // field 1000
	for _, m := range []proto.Message{rec.Secret, rec.Secret.Outgoing, rec.Secret.Session} {
		m.ProtoReflect().SetUnknown(unknown)
	}
	state.Session.Offset++
	if _, _, err := rec.Encode(&state, owner, 1, testSealer{}); err != nil {
		t.Fatal(err)
	}
	for _, m := range []proto.Message{rec.Secret, rec.Secret.Outgoing, rec.Secret.Session} {
		if string(m.ProtoReflect().GetUnknown()) != string(unknown) {
			t.Errorf("%T lost what it does not know", m)
		}
	}
}

// drawSending turns a random state into the state of an upload.
func drawSending(t *rapid.T, s *transfer.State) {
	s.Spec.Direction = request.Upload
	s.Spec.Outgoing = request.Outgoing{
		Protocol: outgoing.ProtocolTus, Spooled: rapid.Bool().Draw(t, "spooled"), Name: anyWord.Draw(t, "name"), IdempotencyKey: anyWord.Draw(t, "key"),
		SourcePin: request.Pin{ETag: anyWord.Draw(t, "source pin"), Modified: anyTime.Draw(t, "source time")},
		Presigned: request.Presigned{PartURLs: rapid.SliceOfN(anyWord, 0, 3).Draw(t, "urls"), AbortURL: anyWord.Draw(t, "abort")},
	}
	if rapid.Bool().Draw(t, "form") {
		s.Spec.Outgoing.Form = request.Form{Subtype: "mixed", Boundary: anyWord.Draw(t, "boundary"), Parts: []request.FormPart{
			{Name: anyWord.Draw(t, "part"), Headers: anyHeaders.Draw(t, "part headers"), Source: place.Of(anyWord.Draw(t, "part source"))},
		}}
	}
	s.Session = outgoing.Session{
		Protocol: outgoing.Protocol(anyWord.Draw(t, "protocol")), URL: anyWord.Draw(t, "session"), Offset: rapid.Int64().Draw(t, "offset"),
		CRC64: rapid.Uint64().Draw(t, "session crc"), Expires: anyTime.Draw(t, "expires"), Sent: rapid.Bool().Draw(t, "sent"),
	}
	for n := range rapid.IntRange(0, 3).Draw(t, "session parts") {
		s.Session.Parts = append(s.Session.Parts, outgoing.SessionPart{Number: n + 1, Ref: anyWord.Draw(t, "ref"), CRC64: rapid.Uint64().Draw(t, "part crc")})
	}
	s.SessionsLost = anyInt.Draw(t, "lost")
	s.MaybeDuplicate = rapid.Bool().Draw(t, "duplicate")
	s.Answer = rapid.SliceOfN(rapid.Byte(), 0, 20).Draw(t, "answer")
	s.AnswerSize = anySize.Draw(t, "answer size")
}
