package translate

import (
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/proto"

	"godwit/actors/record"
	"godwit/internal/network"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage/backend"
	"godwit/storage/backend/web"
	"godwit/storage/backend/webtest"
	"godwit/storage/storagetest"
	"godwit/transfer"
	"godwit/transfer/outgoing"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// openRaw opens a source whose server, which is in memory, responds to every request with the given bytes.
func openRaw(t *testing.T, source place.End, raw string) (*backend.Response, error) {
	config := network.Config{Policy: network.ForegroundPolicy()}
	config.Lookup, config.Dial = webtest.Pipe(t, func(conn net.Conn, _ *http.Request) { _, _ = io.WriteString(conn, raw) })
	routes, err := network.New(config)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(routes.Close)
	return web.New(routes).Open(t.Context(), backend.Location{End: source}.Request())
}

// checkEncodings stores a transfer and encodes it for other nodes and for the API. It returns the state that was stored.
func checkEncodings(t *testing.T, s *transfer.State) *transfer.State {
	t.Helper()
	body, _, err := record.NewTransfer(s.Spec.ID).Encode(s, &recordpb.Owner{Node: "n"}, 1, clearSealer{})
	if err != nil {
		t.Fatal(err)
	}
	store := record.Store{Records: storagetest.NewMemory(), Sealer: clearSealer{}}
	if _, err := store.Records.Create(t.Context(), record.TransferKey(s.Spec.ID), body); err != nil {
		t.Fatal(err)
	}
	read, e := store.Read(t.Context(), s.Spec.ID)
	if e != nil {
		t.Fatal(e)
	}
	view := &record.View{State: *s}
	if _, err := proto.Marshal(record.EncodeView(view, clearSealer{}, true)); err != nil {
		t.Errorf("encode for another node: %v", err)
	}
	if _, err := EncodeJSON(ToMessage(view)); err != nil {
		t.Errorf("encode for the API: %v", err)
	}
	return read.State()
}

func FuzzResponseToRecord(f *testing.F) {
	for _, header := range []string{
		"Last-Modified: Di, 02 M\xe4r 2021 10:00:00 GMT",
		"Last-Modified: Sat, 01 Jan 0000 00:00:00 GMT",
		"ETag: \"\xe4%E4\"",
		"Content-Encoding: \xff",
		"Content-Type: text/\xe4",
		"Content-Disposition: attachment; filename=\"\x80\xe4\"",
		"X-Amz-Checksum-\xe4: \xe4",
	} {
		f.Add("HTTP/1.1 200 OK\r\n" + header + "\r\nContent-Length: 1\r\n\r\nx")
	}
	f.Add("HTTP/1.1 404 Nicht gef\xfcnden\r\nContent-Length: 1\r\n\r\n\xe4")
	f.Add("HTTP/1.1 302 Found\r\nLocation: /\xe4?\xe4\r\nConnection: close\r\n\r\n")
	f.Add("\xe4\x00")
	f.Fuzz(func(t *testing.T, raw string) {
		synctest.Test(t, func(t *testing.T) {
			s := &transfer.State{Spec: request.Spec{ID: "a", Source: place.EndAt("http://h.example/f"), Destination: place.EndAt("file:///f")}}
			resp, err := openRaw(t, s.Spec.Source, raw)
			if err != nil {
				s.Err = backend.AsError(err)
				checkEncodings(t, s)
				return
			}
			defer resp.Body.Close()
			s.Response = resp.Redacted
			s.Gen.Validator = resp.Validator
			s.Gen.Metadata = resp.File.Metadata
			for _, s.Spec.Direction = range []request.Direction{request.Download, request.Upload} {
				got := checkEncodings(t, s).Gen.Validator
				got.Date = resp.Validator.Date // it may have another zone
				if got != resp.Validator {
					t.Errorf("stored validator = %q, want %q", got, resp.Validator)
				}
			}
		})
	})
}

func TestUploadOfObjectWithInvalidTextIsEncoded(t *testing.T) {
	const etag = "\xe4"
	source := place.EndAt("s3://bucket/f")
	modified := time.Date(10000, 1, 1, 0, 0, 0, 0, time.UTC)
	info := backend.Info{ETag: etag, ModTime: modified}
	resp, err := backend.StoredResponse(backend.Location{End: source}.Request(), info, io.NopCloser(strings.NewReader("")))
	if err != nil {
		t.Fatal(err)
	}
	s := &transfer.State{Spec: request.Spec{ID: "a", Direction: request.Upload, Source: source, Destination: place.EndAt("http://h.example/f")}}
	s.Spec.Outgoing.SourcePin = request.Pin{ETag: etag, Modified: modified}
	s.Response = resp.Redacted
	s.Session = outgoing.Session{Reason: "\xe4", Expires: modified}
	if got := checkEncodings(t, s).Spec.Outgoing.SourcePin.ETag; got != etag {
		t.Errorf("stored ETag = %q, want %q", got, etag)
	}
}

func TestEntriesKeepInvalidETagsApart(t *testing.T) {
	a := EntryMessage(backend.Info{ETag: "\xe4"}, nil)
	b := EntryMessage(backend.Info{ETag: "\xe5"}, nil)
	if a.GetEtag() != "%E4" || b.GetEtag() != "%E5" {
		t.Errorf("ETags = %q and %q, want %%E4 and %%E5", a.GetEtag(), b.GetEtag())
	}
}
