package transfer

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/outgoing"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// uploadServer simulates a server for uploads.
type uploadServer struct {
	// speaks is its protocol.
	speaks outgoing.Protocol
	// sessions maps the URLs of unfinished uploads to their number of bytes. known has the sessions
	// whose URL is recorded.
	sessions map[string]int64
	known    map[string]bool
	opened   int
	// concatenates means that each part is a separate upload.
	concatenates bool
	// parts are the parts of a presigned upload, nil after it was aborted.
	parts map[int]bool
	// maybeExecuted counts the requests with the whole content that may have been executed since the
	// user's last command.
	maybeExecuted int
	// done: the upload is complete.
	done bool
}

const sentBytes = 30

// newSending returns a random upload and its server.
func newSending(t *rapid.T) *simulation {
	w := &simulation{t: t, trouble: true, now: time.Unix(1_800_000_000, 0).UTC(), origin: origin{sizes: []int64{0}}}
	w.store = store{uploads: map[UploadRef]*upload{}}
	speaks := rapid.SampledFrom([]outgoing.Protocol{outgoing.ProtocolPut, outgoing.ProtocolPost, outgoing.ProtocolTus, outgoing.ProtocolRange, outgoing.ProtocolS3}).Draw(t, "protocol")
	w.far = &uploadServer{speaks: speaks, sessions: map[string]int64{}, known: map[string]bool{}, parts: map[int]bool{}}
	w.far.concatenates = speaks == outgoing.ProtocolTus && w.flip("concatenates")
	spec := request.Spec{
		ID: "t", Direction: request.Upload, Source: place.EndAt("file:///d/x"), Destination: place.EndAt("http://h/x"), Method: "PUT", Size: content.UnknownSize,
		Retries: rapid.IntRange(0, 6).Draw(t, "retries"), WantSHA256: w.flip("digest"),
		Outgoing: request.Outgoing{Protocol: speaks, SourcePin: request.Pin{Size: sentBytes}, RepeatUnsafe: w.flip("unsafe")},
	}
	switch {
	case speaks == outgoing.ProtocolPost:
		spec.Method = "POST"
		if w.flip("key") {
			spec.Outgoing.IdempotencyKey = "k"
		}
	case speaks == outgoing.ProtocolS3:
		spec.PartSize = 10
		spec.Outgoing.Presigned = request.Presigned{PartURLs: []string{"1", "2", "3"}, CompleteURL: "c", AbortURL: "abort"}
	case w.flip("auto"):
		spec.Outgoing.Protocol = outgoing.ProtocolAuto
	}
	if w.flip("recoverable") {
		spec.Recoverable = []int{403}
	}
	if w.flip("notification") {
		spec.Notifications = []request.Notification{{Channel: request.ChannelLog, Success: "{id}"}}
	}
	w.state = State{Spec: spec, Nonce: "nonce", Phase: PhaseIdle, Created: w.now}
	w.record = copyState(w.state)
	return w
}

// Under any failures and owner crashes, an upload ends or waits for its user, completes only if the
// server confirms it, repeats a request only if that is allowed, and leaves no known session
// behind.
func TestRandomUploads(t *testing.T) {
	for range 40 {
		rapid.Check(t, func(t *rapid.T) {
			w := newSending(t)
			w.apply(Start{})
			for range rapid.IntRange(20, 120).Draw(t, "steps") {
				w.randomEvent()
			}
			w.settle()
			w.checkUpload()
		})
	}
}

// learn marks the sessions in a record as known.
func (f *uploadServer) learn(record *State) {
	f.known[record.Session.URL] = true
	for _, p := range record.Session.Parts {
		f.known[p.Ref] = true
	}
}

// checkSending checks the result of an event.
func (w *simulation) checkSending(ev Event, before *State) {
	after := &w.state
	if after.Session.Bytes() < before.Session.Bytes() && !after.Phase.Terminal() && after.Restarts == before.Restarts {
		w.t.Fatalf("%T: from %d bytes to %d without a restart", ev, before.Session.Bytes(), after.Session.Bytes())
	}
	if after.Restarts < before.Restarts || (before.MaybeDuplicate && !after.MaybeDuplicate) {
		w.t.Fatalf("%T: restarts %d to %d, duplicate %v to %v", ev, before.Restarts, after.Restarts, before.MaybeDuplicate, after.MaybeDuplicate)
	}
	if _, answered := ev.(Answered); !answered && after.Phase == PhaseCompleted && before.Phase != PhaseCompleted {
		w.t.Fatalf("%T: complete without an answer", ev)
	}
	if _, retry := ev.(Retry); retry && before.Phase == PhaseFailed && after.Phase == PhaseQueued {
		w.far.maybeExecuted = 0
	}
}

// beginSend checks the record before bytes are sent.
func (w *simulation) beginSend() {
	s := &w.state
	if w.record.Session.URL != s.Session.URL {
		w.t.Fatalf("bytes are sent to %q, recorded is %q", s.Session.URL, w.record.Session.URL)
	}
	if s.Session.Protocol.HasSession() && s.Session.URL == "" && !(w.far.concatenates && w.record.Session.Concatenate) {
		w.t.Fatal("bytes are sent without a session")
	}
	if s.Session.Protocol.Resumes() {
		return
	}
	o := &s.Spec.Outgoing
	harmless := s.Spec.Method == "PUT" || o.IdempotencyKey != ""
	switch again := w.far.maybeExecuted > 0; {
	case !w.record.Session.Sent:
		w.t.Fatal("a request is made that is not recorded")
	case again && !harmless && !o.RepeatUnsafe:
		w.t.Fatal("a request in doubt is repeated")
	case again && !harmless && !s.MaybeDuplicate:
		w.t.Fatal("a request in doubt is repeated, and that is not told")
	}
	w.far.maybeExecuted++
}

// atServer executes an effect on the server.
func (w *simulation) atServer(e Effect) (Event, bool) {
	f := w.far
	switch e := e.(type) {
	case Probe:
		return Probed{Protocol: f.speaks, Reason: "asked"}, true
	case Digest:
		return digested("00"), true
	case OpenSession:
		if f.concatenates {
			return SessionOpened{Session: outgoing.Session{Concatenate: true, PartSize: 10}}, true
		}
		f.opened++
		url := fmt.Sprintf("http://h/s%d", f.opened)
		f.sessions[url] = 0
		return SessionOpened{Session: outgoing.Session{URL: url}}, true
	case FindSession:
		return f.find(w), true
	case Send:
		if !f.concatenates {
			f.take(w.state.Session.URL)
		}
		return nil, true
	case Remove:
		delete(f.sessions, e.Upload.ID)
		if e.Upload.ID == "abort" {
			f.parts = nil
		}
		return Removed(e), true
	}
	return nil, false
}

func (f *uploadServer) find(w *simulation) Event {
	n, ok := f.sessions[w.state.Session.URL]
	switch {
	case n == sentBytes:
		return Answered{Response: content.Response{StatusCode: 201}}
	case !ok && w.state.Session.Protocol.HasSession():
		return SendFailed{Lost: true, Err: errcode.Errorf(errcode.SessionLost, "find")}
	}
	return SessionFound{Offset: n}
}

// take receives more bytes, and reports whether the upload is complete.
func (f *uploadServer) take(url string) bool {
	switch f.speaks {
	case outgoing.ProtocolTus, outgoing.ProtocolRange:
		f.sessions[url] = min(f.sessions[url]+10, sentBytes)
		f.done = f.done || f.sessions[url] == sentBytes
		return f.sessions[url] == sentBytes
	case outgoing.ProtocolS3:
		if f.parts == nil {
			return false
		}
		for n := 1; n <= 3; n++ {
			if !f.parts[n] {
				f.parts[n] = true
				return false
			}
		}
		f.done = true
	default:
		f.done = true
	}
	return f.done
}

// forget loses a session, or the response to a complete upload.
func (f *uploadServer) forget(w *simulation) {
	url := w.state.Session.URL
	if parts := w.state.Session.Parts; f.concatenates && len(parts) > 0 {
		delete(f.sessions, parts[0].Ref)
		return
	}
	n, ok := f.sessions[url]
	switch {
	case !ok || n == sentBytes:
	case w.flip("all of it"):
		delete(f.sessions, url)
	default:
		f.sessions[url] = max(n-10, 0)
	}
}

// sendSome sends more bytes, fails, or ends.
func (w *simulation) sendSome(e Send) {
	f := w.far
	s := &w.state.Session
	n, ok := f.sessions[s.URL]
	if f.concatenates {
		w.sendPart(e)
		return
	}
	switch {
	case s.Protocol.HasSession() && !ok:
		w.apply(SendFailed{Lost: true, Err: errcode.Errorf(errcode.SessionLost, "send")})
		return
	case s.Protocol == outgoing.ProtocolS3 && f.parts == nil:
		w.apply(SendFailed{Lost: true, Err: errcode.Errorf(errcode.SessionLost, "send")})
		return
	case (s.Protocol == outgoing.ProtocolTus || s.Protocol == outgoing.ProtocolRange) && n != e.From:
		w.apply(SendFailed{Err: errcode.Errorf(errcode.UploadOffset, "send")})
		return
	case w.rarely(8, "sending fails"):
		w.failSend()
		return
	}
	all := f.take(s.URL)
	switch {
	case all && w.rarely(8, "the answer is lost"):
		w.apply(SendFailed{Unknown: true, Sent: true, Err: errcode.Errorf(errcode.Reset, "send")})
		return
	case all:
		w.apply(Answered{Response: content.Response{StatusCode: 201}, Body: []byte("ok"), BodySize: 2})
		return
	}
	e.From = f.sessions[s.URL]
	w.running = append(w.running, e)
	if s.Protocol != outgoing.ProtocolS3 {
		w.apply(Confirmed{Offset: e.From})
		return
	}
	for n := range f.parts {
		if !s.Has(n) {
			w.apply(PartSent{Part: outgoing.SessionPart{Number: n, Size: 10}})
		}
	}
}

// sendPart sends one more part as a separate upload, or concatenates all parts.
func (w *simulation) sendPart(e Send) {
	f := w.far
	s := &w.state.Session
	for _, p := range s.Parts {
		if _, ok := f.sessions[p.Ref]; !ok {
			w.apply(SendFailed{Lost: true, Err: errcode.Errorf(errcode.SessionLost, "send")})
			return
		}
	}
	switch {
	case w.rarely(8, "a part fails"):
		w.apply(SendFailed{Unknown: true, Sent: true, Err: failed(errcode.Reset)})
	case s.Bytes() == sentBytes:
		f.done = true
		w.apply(Answered{Response: content.Response{StatusCode: 201}})
	default:
		f.opened++
		url := fmt.Sprintf("http://h/s%d", f.opened)
		f.sessions[url] = 10
		n := 1
		for s.Has(n) {
			n++
		}
		w.running = append(w.running, e)
		w.apply(PartSent{Part: outgoing.SessionPart{Number: n, Size: 10, Ref: url}})
	}
}

// failSend fails a request, with or without an effect on the server.
func (w *simulation) failSend() {
	if w.flip("for certain") {
		if !w.state.Session.Protocol.Resumes() {
			w.far.maybeExecuted--
		}
		code := rapid.SampledFrom([]errcode.Code{errcode.Connect, errcode.Status, errcode.Offline, errcode.StatusRetry, errcode.StoreCorrupt, errcode.SourceChanged}).Draw(w.t, "code")
		w.apply(SendFailed{Err: failed(code), Sent: w.flip("content was sent")})
		return
	}
	if w.flip("it was taken") {
		w.far.take(w.state.Session.URL)
	}
	w.apply(SendFailed{Unknown: true, Sent: true, Err: failed(rapid.SampledFrom([]errcode.Code{errcode.Reset, errcode.StatusRetry, errcode.StoreCorrupt}).Draw(w.t, "code"))})
}

// checkUpload checks the final state.
func (w *simulation) checkUpload() {
	s := &w.state
	if !s.Phase.Terminal() || !s.Dormant() {
		w.t.Fatalf("it rests in %s with garbage %v, error %v", s.Phase, s.Garbage, s.Err)
	}
	if s.Phase == PhaseCompleted && (!w.far.done || s.Done() != sentBytes) {
		w.t.Fatalf("complete with %d bytes, but the server does not have it", s.Done())
	}
	w.checkSessions()
	if s.Phase == PhaseFailed {
		w.apply(Cancel{})
		for w.step() {
			continue
		}
		if s.Session.URL != "" {
			w.t.Fatalf("a canceled failure keeps %s", s.Session.URL)
		}
		w.checkSessions()
	}
	w.purge()
	if len(w.record.Garbage) > 0 {
		w.t.Fatalf("the record is left with garbage %v", w.record.Garbage)
	}
}

// checkSessions checks that the only known sessions left are completed sessions and sessions that a
// failed transfer can resume.
func (w *simulation) checkSessions() {
	var left []string
	for url, n := range w.far.sessions {
		kept := (w.state.Phase == PhaseFailed && url == w.state.Session.URL) || (w.state.Phase == PhaseCompleted && w.far.concatenates)
		for _, p := range w.state.Session.Parts {
			kept = kept || (w.state.Phase == PhaseFailed && url == p.Ref)
		}
		if url != "" && w.far.known[url] && n < sentBytes && !kept {
			left = append(left, url)
		}
	}
	slices.Sort(left)
	if len(left) > 0 {
		w.t.Fatalf("%s, and %v is left", w.state.Phase, left)
	}
}
