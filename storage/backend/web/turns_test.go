package web

import (
	"bufio"
	"context"
	"io"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"godwit/internal/network"
)

// smallServer returns a client for a server that serves a limited number of connections at a time,
// each until the client closes it. The counter counts the opened connections.
func smallServer(t *testing.T, workers int, delay time.Duration) (*Client, *atomic.Int32) {
	t.Helper()
	busy := make(chan struct{}, workers)
	opened := new(atomic.Int32)
	serve := func(conn net.Conn) {
		defer conn.Close()
		busy <- struct{}{}
		defer func() { <-busy }()
		for in := bufio.NewReader(conn); ; {
			if _, err := http.ReadRequest(in); err != nil {
				return
			}
			time.Sleep(delay)
			_, _ = io.WriteString(conn, "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok")
		}
	}
	return newClient(t, nil, func(c *network.Config) {
		c.Dial = func(context.Context, string, string) (net.Conn, error) {
			client, server := net.Pipe()
			opened.Add(1)
			go serve(server)
			return client, nil
		}
	}), opened
}

func fetchAtOnce(t *testing.T, c *Client, n int) {
	t.Helper()
	var all sync.WaitGroup
	for range n {
		all.Go(func() {
			if _, data, err := fetch(t, c, first("http://127.0.0.1/f")); err != nil || string(data) != "ok" {
				t.Errorf(`one of %d concurrent fetches = %q, %v; want "ok", nil`, n, data, err)
			}
		})
	}
	all.Wait()
}

func TestIdleConnectionsDoNotBlockASmallServer(t *testing.T) {
	for _, workers := range []int{1, 2} {
		synctest.Test(t, func(t *testing.T) {
			c, _ := smallServer(t, workers, 10*time.Millisecond)
			start := time.Now()
			fetchAtOnce(t, c, 8)
			if time.Since(start) > 2*time.Second {
				t.Errorf("%d workers: %v", workers, time.Since(start))
			}
		})
	}
}

func TestSlowServerKeepsItsConnections(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, opened := smallServer(t, 8, 3*time.Second)
		for _, n := range []int{8, 1, 8} {
			fetchAtOnce(t, c, n)
			time.Sleep(time.Second)
		}
		if opened.Load() != 8 {
			t.Errorf("%d connections", opened.Load())
		}
	})
}

func TestDistantServerKeepsItsConnections(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, opened := smallServer(t, 8, 800*time.Millisecond)
		fetchAtOnce(t, c, 4)
		var all sync.WaitGroup
		all.Go(func() { fetchAtOnce(t, c, 4) })
		// The fifth connection waits for its first response while the others are idle.
		time.Sleep(700 * time.Millisecond)
		fetchAtOnce(t, c, 1)
		all.Wait()
		fetchAtOnce(t, c, 5)
		if opened.Load() != 5 {
			t.Errorf("%d connections", opened.Load())
		}
	})
}
