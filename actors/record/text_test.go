package record

import (
	"slices"
	"strings"
	"testing"

	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage"
	"godwit/transfer"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/outgoing"
	"godwit/transfer/parts"
	"godwit/transfer/place"
	"godwit/transfer/request"
	"godwit/transfer/warm"
)

func TestRecordsKeepOddNames(t *testing.T) {
	for _, path := range []string{"/d/café%E9", "/d/Icon\r", "/d/\xe9\xe900%E9€"} {
		s := &transfer.State{Spec: request.Spec{
			ID:          "a",
			Direction:   request.Download,
			Source:      place.EndAt("https://host/%E9"),
			Destination: place.EndAt(place.FileURL(path)),
		}}
		s.Gen.Upload = transfer.UploadRef{Name: path, ID: path + ".part"}
		s.Garbage = []transfer.UploadRef{s.Gen.Upload}
		s.Err = errcode.Errorf(errcode.StoreDenied, "%s", path)
		body, _, err := NewTransfer("a").Encode(s, &recordpb.Owner{Node: "n"}, 1, testSealer{})
		if err != nil {
			t.Fatalf("%q: %v", path, err)
		}
		read, err := parseTransfer(storage.Record{Key: TransferKey("a"), Body: body}, testSealer{})
		if err != nil {
			t.Fatal(err)
		}
		got := read.State()
		if got.Spec.Destination.Place != s.Spec.Destination.Place || got.Gen.Upload != s.Gen.Upload || got.Garbage[0] != s.Gen.Upload {
			t.Errorf("%q is read as %q, %q and %q", path, got.Spec.Destination.URL(), got.Gen.Upload, got.Garbage)
		}
	}
}

// serverTexts must all stay different from each other.
var serverTexts = []string{"a", "\xe4", "\xe5", "%E4", "\x00", "\x00E4", "\x00\xe4", hexMark, hexMark + "e4"}

func TestRecordsKeepBytesOfServers(t *testing.T) {
	for _, text := range serverTexts {
		validator := content.Validator{ETag: text, LastModified: text, Encoding: text, Resource: text}
		s := &transfer.State{Spec: request.Spec{ID: "a", Direction: request.Upload, ReplaceETag: text}}
		s.Gen.Validator = validator
		s.Gen.Stored = text
		s.Gen.Metadata.User = map[string]string{text: text}
		s.Gen.Ledger.Add(parts.Part{Number: 1, Size: 1, ETag: text})
		s.Session.Parts = []outgoing.SessionPart{{Number: 1, Ref: text}}
		body, _, err := NewTransfer("a").Encode(s, &recordpb.Owner{Node: "n"}, 1, testSealer{})
		if err != nil {
			t.Fatalf("%q: %v", text, err)
		}
		read, err := parseTransfer(storage.Record{Key: TransferKey("a"), Body: body}, testSealer{})
		if err != nil {
			t.Fatal(err)
		}
		got := read.State()
		kept := []string{got.Spec.ReplaceETag, got.Gen.Stored, got.Gen.Metadata.User[text], got.Gen.Ledger.Parts()[0].ETag, got.Session.Parts[0].Ref}
		if got.Gen.Validator != validator || !slices.Equal(kept, slices.Repeat([]string{text}, len(kept))) {
			t.Errorf("%q is read as %q and %q", text, got.Gen.Validator, kept)
		}
	}
}

func TestWarmSetsKeepBytesOfServers(t *testing.T) {
	for _, text := range serverTexts {
		want := warm.Version{Stored: text, Validator: content.Validator{ETag: text, LastModified: text, Encoding: text, Resource: text}}
		s := &warm.State{Items: []warm.Item{{ListEntry: warm.ListEntry{Name: text}, Versions: []warm.Version{want}}}}
		body, err := SealWarmSet(s, &recordpb.WarmState{}, testSealer{})
		if err != nil {
			t.Fatalf("%q: %v", text, err)
		}
		got, err := OpenWarmSet(body, "", &recordpb.WarmState{}, testSealer{})
		if err != nil {
			t.Fatal(err)
		}
		if item := got.Items[0]; item.Name != text || item.Versions[0] != want {
			t.Errorf("%q is read as %+v", text, item)
		}
	}
}

// Earlier releases read and wrote valid text as it is, including zero bytes.
func TestValidTextIsStoredUnchanged(t *testing.T) {
	for _, text := range []string{"", `"ä%E4"`, "a\x00E4"} {
		if encodeString(text) != text || decodeString(text) != text {
			t.Errorf("%q is stored as %q and read as %q", text, encodeString(text), decodeString(text))
		}
	}
}

func TestLongMessagesFitIntoARecord(t *testing.T) {
	failure := errcode.Errorf(errcode.Status, "%s", strings.Repeat("\xe4", 256<<10))
	s := &transfer.State{Spec: request.Spec{ID: "a"}, History: slices.Repeat([]transfer.Attempt{{Err: failure}}, 6)}
	if _, _, err := NewTransfer("a").Encode(s, &recordpb.Owner{Node: "n"}, 1, testSealer{}); err != nil {
		t.Error(err)
	}
}
