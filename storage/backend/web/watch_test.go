package web

import (
	"context"
	"io"
	"net"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"godwit/internal/network"
	"godwit/storage/backend/webtest"
	"godwit/transfer/errcode"
)

// pipeClient returns a client that is connected to serve through memory, for use in a synctest
// bubble.
func pipeClient(t *testing.T, serve func(net.Conn, *http.Request), change ...func(*network.Config)) *Client {
	t.Helper()
	lookup, dial := webtest.Pipe(t, serve)
	return newClient(t, nil, append([]func(*network.Config){func(c *network.Config) {
		c.Lookup = lookup
		c.Dial = dial
	}}, change...)...)
}

const wholeHeader = "HTTP/1.1 200 OK\r\nAccept-Ranges: bytes\r\nETag: \"v\"\r\nContent-Length: 100000\r\n\r\n"

// readAll opens and reads; it returns how many bytes came and how long it took.
func readAll(t *testing.T, c *Client) (n int64, took time.Duration, err error) {
	t.Helper()
	start := time.Now()
	r, err := c.Open(t.Context(), first("http://h.example/f"))
	if err != nil {
		return 0, time.Since(start), err
	}
	defer r.Body.Close()
	n, err = io.Copy(io.Discard, r.Body)
	return n, time.Since(start), err
}

func TestStallIsFoundAfterItsTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := pipeClient(t, func(far net.Conn, _ *http.Request) {
			_, _ = io.WriteString(far, wholeHeader+"hello")
			time.Sleep(59 * time.Second)
			_, _ = io.WriteString(far, "again")
			_, _ = io.Copy(io.Discard, far) // until the client goes
		}, func(c *network.Config) { c.MinRate = -1 })
		n, took, err := readAll(t, c)
		if code(err) != errcode.Stall || n != 10 || took != 119*time.Second {
			t.Errorf("%d bytes, %v, %v", n, took, err)
		}
	})
}

func TestSlowSourceIsFound(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := pipeClient(t, func(far net.Conn, _ *http.Request) {
			_, _ = io.WriteString(far, wholeHeader)
			webtest.Trickle(far, 100_000, 10*time.Second)
		})
		n, took, err := readAll(t, c)
		if code(err) != errcode.Slow || n != 6 || took != time.Minute {
			t.Errorf("%d bytes, %v, %v", n, took, err)
		}
	})
}

// Only the URL that has stalled gets more time, and only for a while.
func TestStalledURLGetsMoreTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := pipeClient(t, func(far net.Conn, _ *http.Request) {
			_, _ = io.WriteString(far, wholeHeader)
			_, _ = io.Copy(io.Discard, far) // until the client goes
		})
		expect := func(url string, want time.Duration) {
			t.Helper()
			start := time.Now()
			if _, _, err := fetch(t, c, first(url)); code(err) != errcode.Stall || time.Since(start) != want {
				t.Errorf("%s: %v after %v, want a stall after %v", url, err, time.Since(start), want)
			}
		}
		expect("http://h.example/f", time.Minute)
		expect("http://h.example/f", 5*time.Minute)
		expect("http://h.example/other", time.Minute)
		time.Sleep(heldMemory)
		expect("http://h.example/f", time.Minute)
	})
}

func TestSlowEnoughIsNotAnError(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := pipeClient(t, func(far net.Conn, _ *http.Request) {
			_, _ = io.WriteString(far, wholeHeader)
			for range 100 {
				time.Sleep(time.Second - time.Millisecond)
				_, _ = far.Write(make([]byte, 1000))
			}
		}, func(c *network.Config) { c.MinRate = 1000 })
		n, took, err := readAll(t, c)
		if err != nil || n != 100_000 {
			t.Errorf("%d bytes, %v, %v", n, took, err)
		}
	})
}

// A caller that reads slowly does not make the server count as too slow.
func TestOurOwnSlownessIsNotAnError(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := pipeClient(t, func(far net.Conn, _ *http.Request) {
			_, _ = io.WriteString(far, wholeHeader)
			_, _ = far.Write(make([]byte, 100_000))
		})
		r, err := c.Open(t.Context(), first("http://h.example/f"))
		if err != nil {
			t.Fatal(err)
		}
		defer r.Body.Close()
		p := make([]byte, 1000)
		for range 100 {
			time.Sleep(10 * time.Minute)
			if _, err := io.ReadFull(r.Body, p); err != nil {
				t.Fatal(err)
			}
		}
	})
}

func TestHeaderMustComeInTime(t *testing.T) {
	for name, serve := range map[string]func(net.Conn, *http.Request){
		"silence": func(far net.Conn, _ *http.Request) { _, _ = io.Copy(io.Discard, far) },
		"drip": func(far net.Conn, _ *http.Request) {
			_, _ = io.WriteString(far, "HTTP/1.1 200 ")
			webtest.Trickle(far, 1000, 10*time.Second)
		},
		"slow informational": func(far net.Conn, _ *http.Request) {
			for {
				time.Sleep(50 * time.Second)
				if _, err := io.WriteString(far, "HTTP/1.1 103 Early Hints\r\n\r\n"); err != nil {
					return
				}
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := pipeClient(t, serve)
				if _, took, err := readAll(t, c); code(err) != errcode.Timeout || took != 15*time.Minute {
					t.Errorf("%v after %v", err, took)
				}
				for most, want := range map[time.Duration]time.Duration{0: time.Minute, 5 * time.Second: 5 * time.Second, time.Hour: time.Minute} {
					part := first("http://h.example/f")
					part.Offset = 1
					part.Length = 5
					part.Network.FirstByteTimeout = most
					start := time.Now()
					if _, err := pipeClient(t, serve).Open(t.Context(), part); code(err) != errcode.Timeout || time.Since(start) != want {
						t.Errorf("a part: %v after %v, want %v", err, time.Since(start), want)
					}
				}
			})
		})
	}
}

// A response that cannot be resumed is not aborted for being slow.
func TestSlowAnswerThatCannotResume(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := pipeClient(t, func(far net.Conn, _ *http.Request) {
			_, _ = io.WriteString(far, "HTTP/1.1 200 OK\r\nContent-Length: 10\r\n\r\n")
			webtest.Trickle(far, 10, 14*time.Minute)
		})
		if n, _, err := readAll(t, c); err != nil || n != 10 {
			t.Errorf("%d bytes, %v", n, err)
		}
	})
}

func TestConnectingMustSucceedInTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := pipeClient(t, nil, func(c *network.Config) {
			c.Dial = func(ctx context.Context, _, _ string) (net.Conn, error) {
				<-ctx.Done()
				return nil, ctx.Err()
			}
		})
		if _, took, err := readAll(t, c); code(err) != errcode.Timeout || took != 30*time.Second {
			t.Errorf("%v after %v", err, took)
		}
	})
}

func TestHandshakeMustSucceedInTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newClient(t, nil, func(c *network.Config) {
			c.Dial = func(context.Context, string, string) (net.Conn, error) {
				near, far := net.Pipe()
				go func() {
					defer far.Close()
					_, _ = io.Copy(io.Discard, far)
				}()
				return near, nil
			}
		})
		start := time.Now()
		_, err := c.Open(t.Context(), first("https://8.8.8.8/f"))
		if took := time.Since(start); code(err) != errcode.Timeout || took != 15*time.Second {
			t.Errorf("%v after %v", err, took)
		}
	})
}
