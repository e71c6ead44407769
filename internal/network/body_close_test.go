package network

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"net/http"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"godwit/transfer/place"
)

// A server that allows one connection would refuse the next request while the old connection is open.
func TestAbandonedResponseClosesItsConnectionAtOnce(t *testing.T) {
	for name, abandon := range map[string]func(*Exchange){
		"Discard": (*Exchange).Discard,
		"Close": func(x *Exchange) {
			x.Body(x.Response.ContentLength, Config{StallTimeout: defaultHeaderTimeout}).Close()
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				closed := make(chan struct{})
				h := newFakeHost(t, func(conn net.Conn) {
					defer close(closed)
					http.ReadRequest(bufio.NewReader(conn))
					fmt.Fprintf(conn, "HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n", 2*maxDrain)
					staySilent(conn)
				})
				x := NewExchange(t.Context(), "files.example", "")
				r, _ := http.NewRequestWithContext(x.Context, http.MethodGet, "http://files.example/", nil)
				route, _ := h.routes.Reach(place.Network{}, r.URL)
				var err error
				if x.Response, err = route.Send(x, route.Pooled, r, &Auth{}); err != nil {
					t.Fatal(err)
				}
				synctest.Wait()
				abandon(x)
				synctest.Wait()
				select {
				case <-closed:
				default:
					t.Error("the connection is still open")
				}
			})
		})
	}
}

// abortRecorder is an empty stream that records an abort before the end of Close.
type abortRecorder struct {
	aborted            atomic.Bool
	abortedBeforeClose bool
}

func (s *abortRecorder) Read([]byte) (int, error) { return 0, io.EOF }
func (s *abortRecorder) Abort(error)              { s.aborted.Store(true) }

func (s *abortRecorder) Close() error {
	synctest.Wait()
	s.abortedBeforeClose = s.aborted.Load()
	return nil
}

// After an abort, SFTP stops sharing its sessions.
func TestClosingAStreamDoesNotAbortIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		transport := &Transport{config: Config{StallTimeout: defaultHeaderTimeout}}
		s := &abortRecorder{}
		transport.Watch(t.Context(), "files.example", 0, s).Close()
		if s.abortedBeforeClose {
			t.Error("the stream was aborted")
		}
	})
}
