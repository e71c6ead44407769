package transfer

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"godwit/transfer/content"
	"godwit/transfer/outgoing"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// asUpload sets the options of an upload from the words of a script line. "upload=PROTOCOL" selects
// the protocol, "key" adds an idempotency key, "unsafe" sets RepeatUnsafe, and "content" is the
// size in bytes.
func asUpload(w words, p outgoing.Protocol, spec *request.Spec, t *testing.T) {
	spec.Direction = request.Upload
	spec.Source.Place = place.Of("file:///d/x")
	spec.Destination.Place = place.Of("http://far/x?secret")
	spec.PartSize = 0
	spec.Outgoing = request.Outgoing{Protocol: p, SourcePin: request.Pin{Size: w.number(t, "content", 30)}, RepeatUnsafe: w.has("unsafe")}
	if w.named["method"] == "" {
		spec.Method = "PUT"
	}
	if w.has("key") {
		spec.Outgoing.IdempotencyKey = "k"
	}
	if p == outgoing.ProtocolS3 {
		spec.PartSize = 10
		spec.Outgoing.Presigned = request.Presigned{PartURLs: []string{"1", "2", "3"}, CompleteURL: "c", AbortURL: "http://far/abort"}
	}
}

// garbage returns the UploadRef for id, which is either the id of an upload in the store or a URL
// on the server.
func (h *history) garbage(id string) UploadRef {
	for _, up := range h.state.Garbage {
		if up.ID == id {
			return up
		}
	}
	return UploadRef{Name: "/d/x", ID: id}
}

// reportSending parses a report of an upload.
func (h *history) reportSending(w words) Event {
	answer := content.Response{StatusCode: int(w.number(h.t, "answer", 0))}
	switch w.name {
	case "probed":
		return Probed{Protocol: outgoing.Protocol(w.args[0]), Reason: "it says so"}
	case "session":
		if w.has("concatenate") {
			return SessionOpened{Session: outgoing.Session{Concatenate: true, PartSize: 10}}
		}
		return SessionOpened{Session: outgoing.Session{URL: w.args[0], Expires: h.now.Add(24 * time.Hour)}}
	case "at":
		return SessionFound{Offset: h.offset(w)}
	case "confirmed":
		return Confirmed{Offset: h.offset(w), CRC64: uint64(h.offset(w))}
	case "part-sent":
		n := int(h.offset(w))
		return PartSent{Part: outgoing.SessionPart{Number: n, Offset: int64(n-1) * 10, Size: 10, Ref: "http://far/" + w.args[0]}}
	case "answered":
		answer.StatusCode = 201
		return Answered{Response: answer, Body: []byte("ok"), BodySize: 2, CRC64: 7}
	case "send-failed":
		ev := SendFailed{Err: h.failure(w), Unknown: w.has("unknown"), Lost: w.has("lost"), Sent: w.has("sent"), Response: answer}
		if answer.StatusCode != 0 {
			ev.Body = []byte("no")
			ev.BodySize = 2
		}
		return ev
	}
	h.t.Fatalf("no event is called %q", w.name)
	return nil
}

func (h *history) offset(w words) int64 {
	n, err := strconv.ParseInt(w.args[0], 10, 64)
	if err != nil {
		h.t.Fatal(err)
	}
	return n
}

func effectOfSending(e Effect) string {
	if send, ok := e.(Send); ok {
		return fmt.Sprintf("Send from %d", send.From)
	}
	return strings.TrimPrefix(fmt.Sprintf("%T", e), "transfer.")
}

// session prints the session.
func (h *history) session(add func(when bool, format string, args ...any)) {
	s := &h.state
	add(s.Session.Protocol != "", "via %s", s.Session.Protocol)
	add(s.Session.URL != "", "at %s", s.Session.URL)
	add(s.Session.Concatenate, "in uploads of their own")
	add(s.Session.Bytes() > 0, "%d bytes", s.Session.Bytes())
	add(s.Session.Sent, "sent")
	add(s.SessionsLost > 0, "lost %d", s.SessionsLost)
	add(s.MaybeDuplicate, "maybe-duplicate")
	add(s.AnswerSize > 0, "answer %d %q", s.Response.StatusCode, s.Answer)
	add(s.Spec.Direction == request.Upload && s.SHA256 != "", "digested")
}
