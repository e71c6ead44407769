package fileserver

import (
	"context"
	"crypto/rand"
	"io"
	"net/http"
	"net/url"
	"path"
	"strings"
	"time"

	"godwit/internal/hostgate"
	"godwit/storage/backend"
	"godwit/storage/backend/upload"
	"godwit/transfer/errcode"
	"godwit/transfer/outgoing"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

const (
	// clockLifetime is how long a clock reading is cached.
	clockLifetime = 10 * time.Minute
	// clockWait is how long to wait for a reading that is in progress.
	clockWait = 5 * time.Second
	// removalTimeout is the timeout for removing the temporary file used to read a server's clock.
	removalTimeout = 10 * time.Second
)

// clockReading is a cached result of [Backend.ClockOffset].
type clockReading struct {
	offset time.Duration
	known  bool
}

// ClockOffset implements [backend.ClockReader]. It reads the timestamp of a new, empty file, which reflects both the
// server's clock and the time zone it reports timestamps in.
func (b *Backend) ClockOffset(ctx context.Context, at backend.Location) (offset time.Duration, known bool, err error) {
	server := at.Account.Remote + " " + at.UserKey() + " " + place.OriginOf(at.URL())
	folder := server + " " + path.Dir(at.Path())
	// Let one of many files that start together read the clock for the others. Limit the wait, because the caller may
	// hold the connection that the reading needs.
	done := make(chan struct{})
	defer close(done)
	if other, busy := b.readingClock.LoadOrStore(server, done); busy {
		otherDone, _ := other.(chan struct{})
		select {
		case <-otherDone:
		case <-time.After(clockWait):
		case <-ctx.Done():
		}
	} else {
		defer b.readingClock.Delete(server)
	}
	for _, key := range []string{server, folder} {
		if r, ok := b.clocks.Get(key); ok {
			return r.offset, r.known, nil
		}
	}
	r, err := b.readClock(ctx, at)
	switch {
	case r.known:
		b.clocks.Put(server, r, clockLifetime)
	case !backend.IsTemporary(err) && ctx.Err() == nil:
		b.clocks.Put(folder, r, clockLifetime)
	case backend.IsBusy(err) || !errcode.Has(err, errcode.StatusRetry): // a full disk must not block a deletion
		return 0, false, err
	}
	return r.offset, r.known, nil
}

// readClock measures the clock offset by creating, statting and removing a temporary file next to the given location.
func (b *Backend) readClock(ctx context.Context, beside backend.Location) (clockReading, error) {
	var r clockReading
	neighbor, err := url.Parse(beside.URL())
	if err != nil {
		return r, errcode.Errorf(errcode.URLInvalid, "cannot parse URL")
	}
	file := beside
	file.Place = place.Of(upload.PartialURL(neighbor, strings.ToLower(rand.Text()[:12])))
	defer func() {
		cleanup, cancel := hostgate.ForCleanup(ctx, removalTimeout)
		defer cancel()
		_ = b.Remove(cleanup, file) // if left behind, it is empty and hidden from listings
	}()
	empty := &upload.Upload{
		URL:         file.URL(),
		Headers:     file.Headers,
		Network:     file.Network,
		Replace:     true,
		Connections: 1,
		Outgoing:    request.Outgoing{InPlace: true},
		Open:        func(context.Context, int64, int64) (io.ReadCloser, error) { return http.NoBody, nil },
	}
	ignored := upload.Progress{Confirmed: func(int64, time.Time) {}, PartSent: func(outgoing.SessionPart) {}}
	if _, f := b.Send(ctx, empty, 0, ignored); f != nil {
		return r, f.Err
	}
	written := time.Now()
	info, err := b.Stat(ctx, file)
	if err == nil && !info.ModTime.IsZero() {
		r.offset = info.ModTime.Sub(written)
		r.known = true
	}
	return r, err
}
