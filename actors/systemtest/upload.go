package systemtest

import (
	"bytes"
	"io"
	"testing"

	"github.com/minio/crc64nvme"

	"godwit/actors"
	"godwit/actors/actorstest"
	"godwit/actors/record"
	"godwit/storage/backend/webtest"
	"godwit/transfer"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/outgoing"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// In upload tests, the source file is at SourceAt, the destination is FarURL, and each request carries Chunk bytes.
const (
	FarURL   = "https://far.example/put?token=SECRET"
	SourceAt = "file:///sources/a"
	Chunk    = PartSize
)

// InUpload runs a test in virtual time, with an upload server and a source of the given number of
// chunks.
func InUpload(t *testing.T, protocol outgoing.Protocol, chunks int, test func(b *Bubble, far *actorstest.UploadServer)) {
	t.Helper()
	InBubble(t, 1, func(b *Bubble) {
		far := b.FarSide(protocol, chunks)
		test(b, far)
	})
}

// FarSide sets up an upload server and a source file with the given number of chunks.
func (b *Bubble) FarSide(protocol outgoing.Protocol, chunks int) *actorstest.UploadServer {
	far := actorstest.NewUploadServer(b.T, protocol, Chunk)
	b.Config = func(c *actors.Config) {
		actorstest.UseUploads(c.Backends, far)
		c.SpoolURL = "file:///spool/"
	}
	b.Objects.Publish("/sources/a", ContentOf(chunks))
	return far
}

// ContentOf returns content that is slightly shorter than the given number of chunks.
func ContentOf(chunks int) []byte {
	content := webtest.Content{Seed: 7, Generation: 1, Size: int64(chunks)*Chunk - 11}
	out, err := io.ReadAll(content.Reader(0))
	if err != nil {
		panic(err)
	}
	return out
}

// UploadSpec returns a normalized spec for uploading the test's source file.
func UploadSpec(id string, change ...func(*request.Spec)) request.Spec {
	s := request.Spec{
		ID:          id,
		Direction:   request.Upload,
		Source:      place.EndAt(SourceAt),
		Destination: place.EndAt(FarURL),
		Method:      "PUT",
		Size:        content.UnknownSize,
		Retries:     5,
		IfExists:    request.IfExistsFail,
		Priority:    request.PriorityDefault,
		Cost:        request.CostDefault,
		Outgoing:    request.Outgoing{Protocol: outgoing.ProtocolAuto},
	}
	for _, c := range change {
		c(&s)
	}
	return s
}

// Sent waits for an upload to complete and checks that the server received the correct content exactly once.
func (b *Bubble) Sent(sys *actors.System, far *actorstest.UploadServer, id string) *record.View {
	b.Helper()
	view := b.Await(sys, id)
	if view.State.Phase != transfer.PhaseCompleted {
		b.Fatalf("%s ended %s: %v", id, view.State.Phase, view.State.Err)
	}
	b.arrived(far, view)
	return view
}

func (b *Bubble) arrived(far *actorstest.UploadServer, view *record.View) {
	b.Helper()
	want := b.Objects.Result("/sources/a")
	got := far.Arrived(FarURL)
	if len(got) != 1 || !bytes.Equal(got[0], want) {
		b.Fatalf("%d uploads arrived, or other bytes", len(got))
	}
	s := &view.State
	if !s.HasCRC64 || s.CRC64 != crc64nvme.Checksum(want) || s.Done() != int64(len(want)) || s.Response.StatusCode != 201 {
		b.Errorf("checksum %x, %d bytes done, status %d", s.CRC64, s.Done(), s.Response.StatusCode)
	}
}

// Refusing returns the response of a server that refuses a request.
func Refusing(code errcode.Code, status int) actorstest.Answer {
	return actorstest.Answer{Err: &errcode.Error{Code: code, Status: status, Message: "for a test"}}
}
