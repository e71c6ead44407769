package transfer

import (
	"crypto/sha256"
	"encoding"
	"encoding/hex"
	"fmt"
	"slices"
	"time"

	"pgregory.net/rapid"

	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/parts"
)

// simulation simulates the environment of Apply: an origin whose content may change, a store, the
// record, and a node that executes effects and may crash at any point. Faults occur while trouble
// is true.
type simulation struct {
	t       *rapid.T
	trouble bool
	now     time.Time

	state  State
	record State
	// todo holds the pending effects, in order. running holds the started effects without a result,
	// and timers the delayed effects.
	todo    []Effect
	running []Effect
	timers  []After

	origin origin
	store  store
	// body is the version of the content in the last response. memory holds content that is kept in
	// memory instead of in an upload.
	body   int
	memory []byte
	// fetching is the upload that Fetch writes to.
	fetching UploadRef
	// far is the server of an upload, nil for a download.
	far *uploadServer
	// deleted: the record is deleted.
	deleted bool
	// wanted: a slot was requested and not granted.
	wanted bool
}

// origin serves content of version one, two, … of size bytes.
type origin struct {
	version int
	// sizes has the sizes of all versions.
	sizes  []int64
	ranges bool
	// sized means that responses have a length, and strong that the validator is strong. A weak
	// validator does not change with the content.
	sized, strong bool
}

func (o origin) size() int64 { return o.sizes[o.version] }

func (o origin) content(version int) []byte {
	return slices.Repeat([]byte{byte('a' + version)}, int(o.sizes[version]))
}

func (o origin) validator() content.Validator {
	if o.strong {
		return content.Validator{ETag: fmt.Sprintf(`"v%d"`, o.version)}
	}
	return content.Validator{ETag: `W/"v"`}
}

// store is an object store with one object.
type store struct {
	derivable bool
	uploads   map[UploadRef]*upload
	begun     int
	// published is the token of the published object, and versions are the versions of its
	// content.
	published string
	content   []byte
}

// foreign is the token of an object of another program.
const foreign = "foreign"

type upload struct {
	token string
	parts map[int]stored
}

type stored struct {
	part  parts.Part
	bytes []byte
}

// apply applies an event and checks the invariants.
func (w *simulation) apply(ev Event) {
	w.t.Logf("%s %+v", w.state.Phase, ev)
	before := w.state
	before.Gen.Ledger = w.state.Gen.Ledger.Clone()
	state, effects, err := Apply(w.state, ev, Context{Now: w.now, Random: 0.5})
	_, retry := ev.(Retry)
	if before.Phase.Terminal() && state.Phase != before.Phase && (before.Phase != PhaseFailed || !retry) {
		w.t.Fatalf("%T moved a transfer from %s to %s", ev, before.Phase, state.Phase)
	}
	if err != nil && (len(effects) > 0 || state.Phase != before.Phase) {
		w.t.Fatalf("%T was refused (%v) but had effects %v", ev, err, effects)
	}
	w.state = state
	if w.far != nil && err == nil {
		w.checkSending(ev, &before)
	}
	for _, e := range effects {
		w.t.Logf("    %T%+v", e, e)
		if _, halt := e.(Halt); halt {
			w.halt()
			continue
		}
		w.todo = append(w.todo, e)
	}
}

// halt drops running work. Each operation may or may not have been executed, and is not reported.
func (w *simulation) halt() {
	w.todo = slices.DeleteFunc(w.todo, w.bound)
	for _, e := range w.running {
		if w.bound(e) && w.flip("happened before the halt") {
			w.execute(e)
		}
	}
	w.running = slices.DeleteFunc(w.running, w.bound)
}

// bound reports whether Halt stops an effect.
func (w *simulation) bound(e Effect) bool {
	switch e.(type) {
	case Persist, Remove, Delete, Resolve, Announce, Queue, Release, After:
		return false
	}
	return true
}

func (w *simulation) flip(label string) bool { return rapid.Bool().Draw(w.t, label) }

// rarely is true one time in n, and only during faults.
func (w *simulation) rarely(n int, label string) bool {
	return w.trouble && rapid.IntRange(1, n).Draw(w.t, label) == n
}

// crash drops everything but the record and the store, and recovers.
func (w *simulation) crash() {
	for _, e := range w.running {
		if w.flip("happened before the kill") {
			w.execute(e)
		}
	}
	w.t.Logf("--- killed")
	w.todo = nil
	w.running = nil
	w.timers = nil
	w.memory = nil
	w.state = copyState(w.record)
	w.wanted = w.state.Phase == PhaseQueued
	w.apply(Recovered{})
}

// rest simulates stopping the actor of a waiting transfer. The transfer is later loaded from its
// record.
func (w *simulation) rest() {
	if !w.state.Dormant() || len(w.todo) > 0 {
		return
	}
	for _, e := range w.running {
		if w.flip("happened before the rest") {
			w.execute(e)
		}
	}
	w.t.Logf("--- at rest")
	w.running = nil
	w.timers = nil
	w.memory = nil
	w.state = copyState(w.record)
}

// copyState returns a state as it is recorded.
func copyState(s State) State {
	s.Gen.Ledger = s.Gen.Ledger.Clone()
	s.Garbage = slices.Clone(s.Garbage)
	s.Pauses = slices.Clone(s.Pauses)
	s.Persisted = time.Time{}
	s.PersistedBytes = 0
	s.Resolving = false
	s.Announcing = false
	return s
}

// step executes one pending effect, and reports whether there was one.
func (w *simulation) step() bool {
	switch {
	case len(w.todo) > 0:
		e := w.todo[0]
		w.todo = w.todo[1:]
		w.start(e)
	case len(w.running) > 0:
		i := 0
		if w.trouble {
			i = rapid.IntRange(0, len(w.running)-1).Draw(w.t, "which")
		}
		e := w.running[i]
		w.running = slices.Delete(w.running, i, i+1)
		w.finish(e)
	case len(w.timers) > 0:
		after := w.timers[0]
		w.timers = w.timers[1:]
		w.now = w.now.Add(after.Delay)
		if w.state.StillNeeds(after.Effect) {
			w.todo = append(w.todo, after.Effect)
		}
	case w.wanted:
		w.wanted = false
		if w.now.Before(w.state.NotBefore) {
			w.now = w.state.NotBefore
		}
		w.apply(Granted{})
	default:
		return false
	}
	return true
}

// start executes an effect, or starts it if it takes time.
func (w *simulation) start(e Effect) {
	switch e := e.(type) {
	case Persist:
		w.record = copyState(w.state)
		if w.far != nil {
			w.far.learn(&w.record)
		}
	case Delete:
		if !w.record.Purging || len(w.store.uploads) > 0 {
			w.t.Fatalf("the record is deleted (purging: %v) while there are uploads %v", w.record.Purging, w.store.uploads)
		}
		w.deleted = true
	case Queue:
		w.wanted = true
	case Release:
	case After:
		w.timers = append(w.timers, e)
	case Fetch:
		w.fetching = w.state.Gen.Upload
		w.running = append(w.running, e)
	case Remove:
		w.checkRemoval(e)
		w.running = append(w.running, e)
	case Send:
		w.beginSend()
		w.running = append(w.running, e)
	default:
		w.running = append(w.running, e)
	}
}

// checkRemoval checks that a removed upload is neither written to nor recorded as the current one.
func (w *simulation) checkRemoval(e Remove) {
	if slices.Contains(w.running, Effect(Fetch{})) && w.fetching == e.Upload {
		w.t.Fatalf("upload %v is removed while parts are written to it", e.Upload)
	}
	if w.record.Gen.Upload == e.Upload || (w.record.Session.URL != "" && w.record.Session.URL == e.Upload.ID) || !slices.Contains(w.record.Garbage, e.Upload) {
		w.t.Fatalf("upload %v is removed but not recorded as garbage", e.Upload)
	}
}

// finish ends an operation, with or without an error, and reports it.
func (w *simulation) finish(e Effect) {
	w.now = w.now.Add(time.Second)
	if fetch, ok := e.(Fetch); ok {
		w.fetch(fetch)
		return
	}
	if send, ok := e.(Send); ok {
		w.sendSome(send)
		return
	}
	switch {
	case w.rarely(6, "fails without effect"):
		w.apply(w.failure(e))
	case w.rarely(60, "is refused") && w.atStore(e):
		w.apply(StoreFailed{Err: errcode.Errorf(errcode.StoreDenied, "%T", e)})
	case w.rarely(6, "fails after its effect"):
		w.execute(e)
		w.apply(w.failure(e))
	default:
		w.apply(w.execute(e))
	}
}

// atStore reports whether the store can refuse an effect permanently.
func (w *simulation) atStore(e Effect) bool {
	switch e := e.(type) {
	case Begin, ListParts, Digest, CheckDestination:
		return w.far == nil
	case Complete:
		// The store must not refuse after an earlier attempt has succeeded unnoticed, because the
		// transfer could then never learn of that success.
		return w.store.published != e.Token
	}
	return false
}

// failure returns the report of an operation with an unknown outcome.
func (w *simulation) failure(e Effect) Event {
	switch e := e.(type) {
	case Probe, OpenSession, FindSession:
		return SendFailed{Err: failed(rapid.SampledFrom([]errcode.Code{errcode.Reset, errcode.StatusRetry, errcode.Status, errcode.Offline, errcode.UploadLocked}).Draw(w.t, "code"))}
	case Open:
		code := rapid.SampledFrom([]errcode.Code{errcode.Reset, errcode.StatusRetry, errcode.Status, errcode.Offline, errcode.RangeIgnored, errcode.SourceChanged}).Draw(w.t, "code")
		return OpenFailed{Err: failed(code)}
	case Resolve:
		return Resolved{}
	case Announce:
		return Announced{}
	case Complete:
		w.memory = nil // it is sent once
	case Remove:
		if w.far != nil && w.now.Sub(w.state.Finished) > removeTimeout {
			delete(w.far.known, e.Upload.ID) // it is left to the server
		}
		return RemoveFailed{Upload: e.Upload, Err: errcode.Errorf(errcode.StoreUnavailable, "remove")}
	}
	return StoreFailed{Err: errcode.Errorf(errcode.StoreUnavailable, "%T", e)}
}

// failed returns an error of the server.
func failed(code errcode.Code) *errcode.Error {
	err := errcode.Errorf(code, "server")
	if code == errcode.Status {
		err.Status = 403
	}
	return err
}

// execute executes an effect and returns its report.
func (w *simulation) execute(e Effect) Event {
	if w.far != nil {
		if ev, ok := w.atServer(e); ok {
			return ev
		}
	}
	switch e := e.(type) {
	case Open:
		return w.open(e)
	case CheckDestination:
		if w.store.published != "" {
			return DestinationExists{}
		}
		return DestinationFree{}
	case Begin:
		return w.begin(e)
	case ListParts:
		return w.list(e)
	case CheckSource:
		if !w.state.Gen.Validator.Same(w.origin.validator()) {
			return SourceChecked{Err: errcode.Errorf(errcode.SourceChanged, "check")}
		}
		return SourceChecked{}
	case Digest:
		return w.digest(e)
	case Complete:
		return w.complete(e)
	case Announce:
		return Announced{}
	case Resolve:
		return Resolved{Found: w.flip("the resolver knows")}
	case Remove:
		delete(w.store.uploads, e.Upload)
		return Removed(e)
	case Fetch:
		_, _ = w.fetchOne()
		return nil
	}
	w.t.Fatalf("nobody carries out %T", e)
	return nil
}

func (w *simulation) open(e Open) Event {
	w.body = w.origin.version
	ev := Opened{Validator: w.origin.validator(), Size: w.origin.size(), Ranges: w.origin.ranges}
	if !w.origin.sized {
		ev.Size = content.UnknownSize
	}
	if e.Offset > 0 && w.origin.ranges {
		if !w.state.Gen.Validator.Same(ev.Validator) && w.flip("the change is noticed by the request") {
			return OpenFailed{Err: errcode.Errorf(errcode.SourceChanged, "open")}
		}
		if e.Offset < w.origin.size() {
			ev.Offset = e.Offset
		}
	}
	ev.Entire = w.origin.sized && ev.Offset == 0
	return ev
}

func (w *simulation) begin(e Begin) Event {
	for ref, up := range w.store.uploads {
		if up.token != e.Token {
			continue
		}
		if !e.Retry {
			w.t.Fatalf("token %s is in use and the store was not told", e.Token)
		}
		delete(w.store.uploads, ref)
	}
	if w.store.published == e.Token {
		w.t.Fatalf("token %s was published and is begun again", e.Token)
	}
	w.store.begun++
	ref := UploadRef{Name: "object", ID: fmt.Sprint(w.store.begun)}
	if w.store.derivable {
		ref.ID = e.Token
	}
	w.store.uploads[ref] = &upload{token: e.Token, parts: map[int]stored{}}
	return Begun{Upload: ref}
}

func (w *simulation) list(e ListParts) Event {
	up, ok := w.store.uploads[e.Upload]
	if !ok {
		return StoreFailed{UploadLost: true, Err: errcode.Errorf(errcode.UploadLost, "list")}
	}
	var found parts.Ledger
	for _, s := range up.parts {
		found.Add(s.part)
	}
	return PartsFound{Parts: found.Parts()}
}

func (w *simulation) digest(e Digest) Event {
	up, ok := w.store.uploads[e.Upload]
	if !ok {
		return StoreFailed{UploadLost: true, Err: errcode.Errorf(errcode.UploadLost, "digest")}
	}
	content, ok := assemble(up, w.state.Gen.Ledger.Parts())
	if !ok {
		return StoreFailed{PartLost: true, Err: errcode.Errorf(errcode.StoreCorrupt, "digest")}
	}
	return digested(hexSum(content))
}

func (w *simulation) complete(e Complete) Event {
	up, ok := w.store.uploads[e.Upload]
	if w.store.published == e.Token {
		return Published{}
	}
	if w.store.published != "" && !e.Replace {
		return StoreFailed{Exists: true, Err: errcode.Errorf(errcode.DestExists, "complete")}
	}
	content := w.memory
	if ok {
		content, ok = assemble(up, e.Parts)
	} else if content == nil || e.Upload != (UploadRef{}) {
		return StoreFailed{UploadLost: true, Err: errcode.Errorf(errcode.UploadLost, "complete")}
	}
	if e.Upload != (UploadRef{}) && !ok {
		return StoreFailed{PartLost: true, Err: errcode.Errorf(errcode.UploadLost, "complete")}
	}
	if int64(len(content)) != e.Size {
		w.t.Fatalf("%d bytes would be published as %d", len(content), e.Size)
	}
	for _, c := range content {
		if c != content[0] {
			w.t.Fatalf("a mixture of versions would be published: %s", content)
		}
	}
	if want := w.state.Spec.SHA256; want != "" && want != hexSum(content) {
		w.t.Fatalf("content with another digest would be published: %s", content)
	}
	w.store.published = e.Token
	w.store.content = content
	delete(w.store.uploads, e.Upload)
	return Published{}
}

// assemble combines parts as the store would; false if one differs from the record.
func assemble(up *upload, parts []parts.Part) ([]byte, bool) {
	var content []byte
	for i, p := range parts {
		s, ok := up.parts[p.Number]
		if !ok || s.part.ETag != p.ETag || p.Number != i+1 || p.Offset != int64(len(content)) {
			return nil, false
		}
		content = append(content, s.bytes...)
	}
	return content, true
}

func hexSum(b []byte) string {
	sum := sha256.Sum256(b)
	return hex.EncodeToString(sum[:])
}

// fetch stores the next part, fails, or ends; it continues until it is halted.
func (w *simulation) fetch(e Fetch) {
	if w.state.Gen.Upload == (UploadRef{}) {
		w.receive()
		return
	}
	switch {
	case w.rarely(8, "the connection fails"):
		code := rapid.SampledFrom([]errcode.Code{errcode.Reset, errcode.StatusRetry, errcode.Stall, errcode.Status, errcode.Offline}).Draw(w.t, "code")
		active := rapid.IntRange(0, 1).Draw(w.t, "others go on")
		if active > 0 {
			w.running = append(w.running, e)
		}
		w.apply(FetchFailed{Err: failed(code), Active: active})
		return
	case w.rarely(12, "the store fails"):
		w.apply(StoreFailed{Err: errcode.Errorf(errcode.StoreUnavailable, "part")})
		return
	case w.rarely(30, "the upload is lost"):
		delete(w.store.uploads, w.state.Gen.Upload)
	}
	if _, ok := w.store.uploads[w.state.Gen.Upload]; !ok {
		w.apply(StoreFailed{UploadLost: true, Err: errcode.Errorf(errcode.UploadLost, "part")})
		return
	}
	ev, err := w.fetchOne()
	switch {
	case err != nil:
		if w.flip("others go on after a change") {
			w.running = append(w.running, e)
		}
		w.apply(FetchFailed{Err: err})
		return
	case ev == nil:
		if w.state.Gen.Plan.Size == content.UnknownSize {
			w.apply(Ended{Size: w.origin.sizes[w.body]})
		}
		return
	}
	w.running = append(w.running, e)
	w.apply(ev)
	if w.rarely(5, "it is reported twice") {
		before := w.state.Gen.Ledger.Bytes()
		w.apply(ev)
		if w.state.Gen.Ledger.Bytes() > before {
			w.t.Fatal("a part counts twice")
		}
	}
}

// receive keeps the whole content of the open response in memory, or fails.
func (w *simulation) receive() {
	if w.rarely(8, "the connection fails") {
		w.apply(FetchFailed{Err: failed(errcode.Reset)})
		return
	}
	w.memory = w.origin.content(w.body)
	size := int64(len(w.memory))
	ev := PartStored{Part: parts.Part{Number: 1, Size: size, CRC64: uint64(w.body) + 1}}
	if len(w.state.Digests()) > 0 {
		h := sha256.New()
		h.Write(w.memory)
		ev.Hashed, _ = h.(encoding.BinaryMarshaler).MarshalBinary()
		ev.HashedBytes = size
	}
	w.apply(ev)
}

// fetchOne stores a missing part, or more bytes of it, from the open response or from a new request
// with the validator.
func (w *simulation) fetchOne() (Event, *errcode.Error) {
	gen := w.state.Gen
	up, ok := w.store.uploads[gen.Upload]
	if !ok {
		return nil, nil
	}
	plan := gen.Plan
	if plan.Size == content.UnknownSize {
		plan.Size = w.origin.sizes[w.body]
	}
	n, ok := gen.Ledger.FirstMissing(plan)
	if !ok {
		return nil, nil
	}
	version := w.body
	if gen.Resumable && !w.state.HashesOnTheFly() && w.flip("another part") {
		if !gen.Validator.Same(w.origin.validator()) || w.origin.size() != plan.Size {
			return nil, errcode.Errorf(errcode.SourceChanged, "fetch")
		}
		version = w.origin.version
		for n < plan.Count() && (gen.Ledger.Has(n) || w.flip("a later one")) {
			n++
		}
		if gen.Ledger.Has(n) {
			n, _ = gen.Ledger.FirstMissing(plan)
		}
	}
	return w.storePart(up, plan, n, version), nil
}

func (w *simulation) storePart(up *upload, plan parts.Plan, n, version int) Event {
	offset, size := plan.Part(n)
	content := w.origin.content(version)
	begun := w.state.Gen.Ledger.Beginning(n).Size
	if int64(len(up.parts[n].bytes)) < begun {
		return StoreFailed{PartLost: true, Err: errcode.Errorf(errcode.StoreCorrupt, "part")}
	}
	whole := size
	length := int64(len(content))
	if w.state.Traits.ReadBack && size > begun+1 && length > offset+begun && w.flip("not all of it") {
		size = begun + 1
	}
	data := slices.Concat(up.parts[n].bytes[:begun], content[min(offset+begun, length):min(offset+size, length)])
	ev := PartStored{Part: parts.Part{
		Number: n, Offset: offset, Size: size, ETag: hexSum(data)[:8], CRC64: uint64(version) + 1,
	}}
	up.parts[n] = stored{part: ev.Part, bytes: data}
	if size < whole {
		return PartGrown{Part: ev.Part}
	}
	if w.state.HashesOnTheFly() && w.state.Gen.HashedBytes == offset {
		h := sha256.New()
		h.Write(content[:offset+int64(len(data))])
		ev.Hashed, _ = h.(encoding.BinaryMarshaler).MarshalBinary()
		ev.HashedBytes = offset + size
	}
	return ev
}
