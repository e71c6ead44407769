package hedge

import (
	"cmp"
	"context"
	"io"
	"slices"
	"time"

	"godwit/internal/hostgate"
	"godwit/storage/backend"
	"godwit/transfer/content"
)

const (
	// maxSources is how many sources are used at once. A later one is used only in place of one that failed.
	maxSources = 5
	// minBusy is how long a source must have been sending before its rate counts.
	minBusy = 300 * time.Millisecond
	// A mirror that fails, or does not respond within mirrorTimeout, is avoided for minAvoid. It may merely have been
	// busy. Each further failure in a row doubles that time, up to maxAvoid.
	mirrorTimeout = 2 * time.Second
	minAvoid      = 2 * time.Second
	maxAvoid      = time.Minute
)

// mirror is one of a download's sources.
type mirror struct {
	url     string
	isFirst bool
	// The mirror is avoided for the time avoidFor after failed.
	failed   time.Time
	avoidFor time.Duration
	// latest is the pass of the latest response, or nil.
	latest *hostgate.Pass
	// requests counts the requests in progress, and bodies those that have a response.
	requests, bodies int
	// bytes were received during busy, which is for how long there were bodies, up to since.
	bytes int64
	busy  time.Duration
	since time.Time
}

// UseMirrors spreads later ranges of urls[0] over all urls, which are in order of preference. Only the errors of urls[0]
// are reported. The caller must verify a checksum.
func (s *Source) UseMirrors(urls []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.mirrors = nil
	for i, url := range urls {
		s.mirrors = append(s.mirrors, &mirror{url: url, isFirst: i == 0})
	}
}

// open sends a request to the best source.
func (s *Source) open(ctx context.Context, req backend.Request) (*backend.Response, error) {
	for isRetry := false; ; isRetry = true {
		m := s.choose(isRetry)
		if m == nil {
			return s.Opener.Open(ctx, req)
		}
		if resp, err := s.openAt(ctx, m, req); resp != nil || err != nil {
			return resp, err
		}
	}
}

// choose returns the source at which another request gets the highest rate, and counts that request. It returns nil
// without mirrors. A source without a rate is assumed to be as fast as the best. A retry goes only to a source that has
// responded, so that it does not wait for one dead mirror after another.
func (s *Source) choose(isRetry bool) *mirror {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.mirrors) == 0 {
		return nil
	}
	highest := 1.0
	for _, m := range s.mirrors {
		highest = max(highest, m.rate(0))
	}
	usable := slices.DeleteFunc(slices.Clone(s.mirrors), func(m *mirror) bool {
		isUntried := isRetry && m.bytes == 0
		isAvoided := time.Since(m.failed) < m.avoidFor || isUntried
		return !m.isFirst && isAvoided
	})
	offer := func(m *mirror) float64 { return m.rate(highest) / float64(m.requests+1) }
	best := slices.MaxFunc(usable[:min(len(usable), maxSources)], func(a, b *mirror) int { return cmp.Compare(offer(a), offer(b)) })
	best.requests++
	return best
}

// rate returns the bytes per second of all responses together, or unknown if it is too early to tell.
func (m *mirror) rate(unknown float64) float64 {
	m.addBodies(0)
	if m.busy < minBusy {
		return unknown
	}
	return float64(m.bytes) / m.busy.Seconds()
}

// addBodies brings busy up to date, and changes the number of bodies.
func (m *mirror) addBodies(n int) {
	now := time.Now()
	if m.bodies > 0 {
		m.busy += now.Sub(m.since)
	}
	m.since = now
	m.bodies += n
}

// fastest returns the pass whose host has the highest usual rate, among own and those of the sources.
func (s *Source) fastest(own *hostgate.Pass) *hostgate.Pass {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, m := range s.mirrors {
		if m.latest.Usual().Rate > own.Usual().Rate {
			own = m.latest
		}
	}
	return own
}

// openAt sends a request to a chosen source, and returns the response as if it came from the first one. If another
// source fails, both results are nil.
func (s *Source) openAt(ctx context.Context, m *mirror, req backend.Request) (*backend.Response, error) {
	own, cancel := context.WithCancel(ctx)
	b := &mirrorBody{ctx: ctx, cancel: cancel, source: s, from: m}
	timeout := time.AfterFunc(mirrorTimeout, cancel)
	asked := req
	if m.isFirst {
		timeout.Stop()
	} else {
		asked.URL = m.url
		asked.Validator = content.Validator{}
	}
	resp, err := s.Opener.Open(own, asked)
	inTime := timeout.Stop()
	if err == nil && (m.isFirst || (inTime && continues(resp, &req))) {
		s.mu.Lock()
		defer s.mu.Unlock()
		m.latest = resp.Pass
		m.addBodies(1)
		b.ReadCloser = resp.Body
		resp.Body = b
		if !m.isFirst {
			resp.Validator = req.Validator
		}
		return resp, nil
	}
	if err == nil {
		_ = resp.Body.Close() // the bytes are not needed
	}
	cancel()
	b.end(true)
	if m.isFirst {
		return nil, err
	}
	if err := ctx.Err(); err != nil {
		return nil, backend.AsError(err)
	}
	return nil, nil
}

// continues reports whether resp has the requested range of a file of the expected size.
func continues(resp *backend.Response, req *backend.Request) bool {
	hasRange := resp.Offset == req.Offset && resp.Length == req.Length
	return hasRange && resp.Size == req.Size && resp.Validator.Encoding == req.Validator.Encoding
}

// mirrorBody is the body of a counted request.
type mirrorBody struct {
	io.ReadCloser
	ctx    context.Context
	cancel context.CancelFunc
	source *Source
	from   *mirror
	ended  bool
}

// Read implements io.Reader.
func (b *mirrorBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	b.source.mu.Lock()
	b.from.bytes += int64(n)
	b.source.mu.Unlock()
	if err != nil && err != io.EOF { //nolint:errorlint // the error of a broken connection may wrap io.EOF
		b.end(true)
	}
	return n, err
}

// Close implements io.Closer.
func (b *mirrorBody) Close() error {
	b.end(false)
	defer b.cancel()
	return b.ReadCloser.Close()
}

// end records the end of the request. Only the first call counts.
func (b *mirrorBody) end(failed bool) {
	b.source.mu.Lock()
	defer b.source.mu.Unlock()
	if b.ended {
		return
	}
	b.ended = true
	m := b.from
	m.requests--
	if b.ReadCloser != nil {
		m.addBodies(-1)
	}
	if !failed {
		m.avoidFor = min(m.avoidFor, minAvoid)
	} else if b.ctx.Err() == nil {
		m.failed = time.Now()
		m.avoidFor = min(max(2*m.avoidFor, minAvoid), maxAvoid)
	}
}
