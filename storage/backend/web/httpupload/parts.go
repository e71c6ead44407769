package httpupload

import (
	"cmp"
	"context"
	"slices"
	"sync"

	"godwit/internal/panics"
	"godwit/storage/backend/upload"
	"godwit/transfer/outgoing"
)

// parts uploads the parts that the server is missing, concurrently and in any order.
type parts struct {
	d *upload.Upload
	// own is the protocol's default number of concurrent part uploads. inFlight limits their total size in bytes.
	own      int
	inFlight int64
	// send sends one part and records the server's identifier for it.
	send func(*outgoing.SessionPart) *upload.Failure

	mu            sync.Mutex // guards the fields below
	missing, have []outgoing.SessionPart
	failure       *upload.Failure // first failure
	active        int             // number of running workers

	running sync.WaitGroup
}

// newParts divides the content into parts using the session's part size. Empty content results in a single part.
func newParts(d *upload.Upload, own int, inFlight int64, send func(*outgoing.SessionPart) *upload.Failure) *parts {
	p := &parts{d: d, own: own, inFlight: inFlight, send: send, have: slices.Clone(d.Session.Parts)}
	known := map[int]bool{}
	for _, part := range p.have {
		known[part.Number] = true
	}
	size := d.Session.PartSize
	for i := range max(1, (d.Size+size-1)/size) {
		part := outgoing.SessionPart{Number: int(i) + 1, Offset: i * size, Size: min(size, d.Size-i*size)}
		if !known[part.Number] {
			p.missing = append(p.missing, part)
		}
	}
	return p
}

// workers returns the current limit on concurrent part uploads.
func (p *parts) workers() int {
	return max(1, min(p.d.AtATime(p.own), int(p.inFlight/p.d.Session.PartSize)))
}

// run sends parts until none are left or one fails. After a failure it lets the parts in flight finish, so that their
// progress is not lost. It returns all uploaded parts, in order.
func (p *parts) run(ctx context.Context, sent func(outgoing.SessionPart)) ([]outgoing.SessionPart, *upload.Failure) {
	p.start(ctx, sent)
	p.running.Wait()
	slices.SortFunc(p.have, func(a, b outgoing.SessionPart) int { return cmp.Compare(a.Number, b.Number) })
	return p.have, p.failure
}

// start starts as many additional workers as the limit allows.
func (p *parts) start(ctx context.Context, sent func(outgoing.SessionPart)) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for len(p.missing) > 0 && p.failure == nil {
		p.count(1)
		if p.active > p.workers() {
			p.count(-1)
			return
		}
		p.running.Go(panics.Guard(ctx, func() { p.supervise(ctx, sent) }))
	}
}

// count adds n to the number of workers.
func (p *parts) count(n int) {
	p.active += n
	if p.d.Connected != nil {
		p.d.Connected(p.active)
	}
}

// supervise runs a worker. A panic in the worker fails the upload, so that an incomplete set of
// parts is never returned as complete.
func (p *parts) supervise(ctx context.Context, sent func(outgoing.SessionPart)) {
	err := panics.Call(ctx, func() error {
		p.work(ctx, sent)
		return nil
	})
	if err != nil {
		p.done(outgoing.SessionPart{}, upload.Crashed(err))
	}
}

func (p *parts) work(ctx context.Context, sent func(outgoing.SessionPart)) {
	for {
		part, ok := p.next()
		if !ok {
			return
		}
		if f := p.send(&part); p.done(part, f) {
			sent(part)
		}
		p.start(ctx, sent)
	}
}

// next returns the next part to send. It reports false if the worker should exit: no parts are left, the upload failed
// or is stopping, or there are too many workers.
func (p *parts) next() (part outgoing.SessionPart, ok bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	switch {
	case p.failure != nil || len(p.missing) == 0 || p.active > p.workers():
	case p.d.Ending():
		p.failure = upload.Stopping()
	default:
		part = p.missing[0]
		p.missing = p.missing[1:]
		return part, true
	}
	p.count(-1)
	return part, false
}

// done records the result of sending a part and reports whether it succeeded.
func (p *parts) done(part outgoing.SessionPart, f *upload.Failure) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if f == nil {
		p.have = append(p.have, part)
	} else if p.failure == nil {
		p.failure = f
	}
	return f == nil
}
