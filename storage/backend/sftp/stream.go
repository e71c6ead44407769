package sftp

import (
	"context"
	"sync"

	"godwit/internal/panics"
)

const (
	// mostStreams is the default number of SSH channels used for an upload. Another channel is added only if at least
	// worthStream bytes per channel remain to be sent.
	mostStreams = 4
	worthStream = 8 << 20
)

// stream writes a subset of an upload's blocks, in order, over one SSH channel. A channel transfers at most one flow
// control window per round trip, so a high-latency link needs several streams.
type stream struct {
	user caller
	// file is the SFTP handle returned by the server.
	file string
	// end closes the file and releases the session.
	end func()
}

// keepInOrder makes later uploads to an account write sequentially over a single stream, instead of over several in
// parallel.
func (c *Client) keepInOrder(to account) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.inOrder == nil || len(c.inOrder) >= maxInOrder {
		c.inOrder = map[account]bool{}
	}
	c.inOrder[to] = true
}

// maxInOrder limits the number of accounts that keepInOrder remembers.
const maxInOrder = 1024

// mayWiden reports whether the file may be written by several streams in parallel, and thus out of order. The server
// must be OpenSSH, and the upload must use a temporary file. The server must also report the file's size, so that we
// can detect if it appends writes instead of honoring their offsets.
func (w *writer) mayWiden() bool {
	w.client.mu.Lock()
	defer w.client.mu.Unlock()
	return w.user.openSSH && !w.inPlace() && w.created.Exists && !w.client.inOrder[w.account]
}

// widen opens additional upload streams in the background, using the given context for their requests. The returned
// function closes them.
func (w *writer) widen(writing context.Context) (done func()) {
	ctx, cancel := context.WithCancel(writing)
	var opening sync.WaitGroup
	if w.mayWiden() {
		opening.Go(panics.Guard(ctx, func() {
			for n := 2; n <= mostStreams && w.upload.Size-w.Offset > int64(n)*worthStream && w.mayHave(n); n++ {
				l, err := w.openStream(ctx, writing)
				if err != nil {
					w.count(n - 1)
					return // continue with the existing streams
				}
				select {
				case w.more <- l:
				case <-ctx.Done():
					l.end()
					return
				}
			}
		}))
	}
	return func() {
		cancel()
		opening.Wait()
		w.narrow(1)
	}
}

// mayHave reports whether the upload is currently allowed to use n streams.
func (w *writer) mayHave(n int) bool {
	w.count(n)
	if w.upload.AtATime(mostStreams) >= n {
		return true
	}
	w.count(n - 1)
	return false
}

func (w *writer) count(n int) {
	if w.upload.Connected != nil {
		w.upload.Connected(n)
	}
}

// openStream opens the file in another session and rewrites its first byte as a test, because even OpenSSH may serve a
// file system without random access. If the server rejects the write, no stream is added. If the server appends the
// byte, the file ends up with the wrong size and is never published.
func (w *writer) openStream(ctx, writing context.Context) (*stream, error) {
	s, err := w.client.acquire(ctx, w.account, useAlone, openTimeout, nil)
	if err != nil {
		return nil, err
	}
	opener := caller{sessionLease: s, ctx: ctx, timeout: w.user.timeout}
	file, err := opener.open(w.name, openWrite)
	if err == nil {
		w.widened.Store(true)
		err = w.rewrite(opener, file, 0)
	}
	if err != nil {
		s.release(true)
		return nil, err
	}
	l := &stream{user: caller{sessionLease: s, ctx: writing, timeout: w.user.timeout}, file: file}
	l.end = func() {
		err := l.user.do(newPacket(packetClose, file)) // OpenSSH executes it after the writes
		if isRefusal(err) {
			w.closeFailed.Store(true)
		}
		s.release(err != nil)
	}
	return l, nil
}

// join adds a newly opened stream, if one is ready, and closes streams that exceed the host's connection limit.
func (w *writer) join() {
	select {
	case l := <-w.more:
		w.streams = append(w.streams, l)
	default:
	}
	w.narrow(max(1, w.upload.AtATime(mostStreams)))
}

func (w *writer) narrow(most int) {
	for len(w.streams) > most {
		last := len(w.streams) - 1
		w.streams[last].end()
		w.streams = w.streams[:last]
		w.count(last)
	}
}
