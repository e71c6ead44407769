package sftp

import (
	"context"
	"encoding/binary"
	"io"
	"os"
	"sync"

	"github.com/pkg/sftp"

	"godwit/internal/panics"
)

const (
	// mostStreams is how many channels an upload uses by default. worthStream is the minimum number
	// of unsent bytes per channel that justifies using another channel.
	mostStreams = 4
	worthStream = 8 << 20
)

// sequencer is the writer of a session's requests. Each library call blocks until its response
// arrives; the sequencer lets such calls overlap and still reach the server in order.
//
// File.ReadFromWithConcurrency keeps the order too, but does not report which bytes are
// acknowledged, blocks Sync until it returns, and cannot share one source among several channels.
type sequencer struct {
	io.WriteCloser
	// left is the number of unwritten bytes of the current packet. The library holds a lock from
	// the first Write of a packet to the last.
	left int
	// begun receives a value when a packet begins.
	begun chan struct{}
}

func newSequencer(requests io.WriteCloser) *sequencer {
	return &sequencer{WriteCloser: requests, begun: make(chan struct{}, 1)}
}

// Write implements io.Writer.
func (q *sequencer) Write(p []byte) (int, error) {
	const lengthSize = 4
	if q.left <= 0 && len(p) >= lengthSize {
		q.left = lengthSize + int(binary.BigEndian.Uint32(p))
		select {
		case q.begun <- struct{}{}:
		default:
		}
	}
	q.left -= len(p)
	return q.WriteCloser.Write(p)
}

// start runs call in a new goroutine. The function call must send one request and must not panic.
// start returns as soon as no later request can overtake that request. Only one goroutine may begin
// requests in the session.
func (q *sequencer) start(call func() error) <-chan error {
	select {
	case <-q.begun:
	default:
	}
	done := make(chan error, 1)
	ended := make(chan struct{})
	go func() {
		done <- call()
		close(ended)
	}()
	select {
	case <-q.begun:
	case <-ended:
	}
	return done
}

// stream writes some blocks of an upload, in order. A channel transfers at most one window per
// round trip, so a distant server needs several streams.
type stream struct {
	session *session
	file    *sftp.File
	// writing counts the writes that wait for a response.
	writing sync.WaitGroup
	// end closes the file and gives the session back.
	end func()
}

// keepInOrder makes further uploads to an account use one stream.
func (c *Client) keepInOrder(to account) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.inOrder == nil || len(c.inOrder) >= maxInOrder {
		c.inOrder = map[account]bool{}
	}
	c.inOrder[to] = true
}

// maxInOrder is the limit for the accounts that keepInOrder remembers.
const maxInOrder = 1024

// mayWiden reports whether the file may be written by several streams, and thus out of order. The
// server must be OpenSSH, and the upload must use a temporary file. The server must also report the
// file's size, which would reveal that it appends writes instead of honoring their offsets.
func (w *writer) mayWiden() bool {
	w.client.mu.Lock()
	defer w.client.mu.Unlock()
	return w.session.openSSH && !w.inPlace() && w.created.Exists && !w.client.inOrder[w.account]
}

// widen opens further streams in the background. The returned function closes them.
func (w *writer) widen() (done func()) {
	ctx, cancel := context.WithCancel(w.dog.Context)
	var opening sync.WaitGroup
	if w.mayWiden() {
		opening.Go(panics.Guard(ctx, func() {
			for n := 2; n <= mostStreams && w.upload.Size-w.Offset > int64(n)*worthStream && w.mayHave(n); n++ {
				l, err := w.openStream(ctx)
				if err != nil {
					w.count(n - 1)
					return // the upload goes on with the streams that it has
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

// openStream opens the file in another session and writes its first byte again, because even
// OpenSSH may serve a file system without random access. A server that refuses the write gets no
// further stream. A server that appends the byte ends up with a file of the wrong size, which is
// never published.
func (w *writer) openStream(ctx context.Context) (*stream, error) {
	s, _, err := w.client.session(ctx, w.account)
	if err != nil {
		return nil, err
	}
	l := &stream{session: s}
	err = within(ctx, func() (err error) {
		if l.file, err = s.sftp.OpenFile(w.name, os.O_WRONLY); err != nil {
			return err
		}
		w.widened.Store(true)
		return w.rewrite(ctx, l.file, 0)
	})
	if err != nil {
		w.client.end(s)
		return nil, err
	}
	stop := context.AfterFunc(w.dog.Context, panics.Guard(ctx, func() { w.client.end(s) }))
	l.end = func() {
		l.writing.Wait()
		err := l.file.Close()
		if isRefusal(err) {
			w.closeFailed.Store(true)
		}
		switch {
		case !stop(): // the session has ended
		case err == nil:
			w.client.give(s)
		default:
			w.client.end(s)
		}
	}
	return l, nil
}

// join adds a stream that is ready, and ends the streams that exceed the host's connection limit.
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
