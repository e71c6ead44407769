package main

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"
)

// unevenRows returns the benchmarks in which one connection, response or server is far slower than the others.
func unevenRows() []row {
	list := batchTools(50) // curl's default
	return []row{
		{
			name:  "slow-connection",
			title: "One distant file at 5 MB/s a connection, but 50 kB/s on the third",
			files: oneFile(96 * mib),
			from:  oneSlowConnection,
			to:    local,
			tools: []tool{godwitGet, curlGet, aria2(4), aria2(16)},
			gauge: &unusedBytes,
		},
		{
			name:  "late-responses",
			title: "A list of distant small files, with one response in 100 late by 10 s",
			files: manyFiles(1000, 64*kib),
			from:  lateResponses,
			to:    local,
			tools: []tool{list[0], list[1], list[4], list[5]},
			gauge: &connections,
		},
		{
			name:  "slow-mirror",
			title: "One file from four distant mirrors of 8 MB/s, but 0.5 MB/s on the first",
			files: oneFile(96 * mib),
			from:  slowFirstMirror,
			to:    local,
			tools: mirrorTools(),
		},
	}
}

func oneSlowConnection(ctx context.Context, s *stage, folder string) (*site, error) {
	return unevenServer{limit: func(connection int64) *rate.Limiter {
		if connection == 3 {
			return bytesPerSecond(50e3)
		}
		return bytesPerSecond(5e6)
	}}.start(ctx, s, folder)
}

func lateResponses(ctx context.Context, s *stage, folder string) (*site, error) {
	return unevenServer{lateEvery: 100, lateBy: 10 * time.Second}.start(ctx, s, folder)
}

func slowFirstMirror(ctx context.Context, s *stage, folder string) (*site, error) {
	var first *site
	for i, total := range []rate.Limit{0.5e6, 8e6, 8e6, 8e6} {
		shared := bytesPerSecond(total)
		mirror, err := unevenServer{host: byte(i), limit: func(int64) *rate.Limiter { return shared }}.start(ctx, s, folder)
		if err != nil {
			return nil, err
		}
		if first == nil {
			first = mirror
		} else {
			first.mirrors = append(first.mirrors, mirror.url)
		}
	}
	return first, nil
}

// unevenServer describes a distant web server. Its connections and requests are counted from 1 in each run.
type unevenServer struct {
	// host selects a loopback address, because tools tell mirrors apart by their host names.
	host byte
	// limit, if not nil, returns the rate limit of a connection.
	limit func(connection int64) *rate.Limiter
	// Of every lateEvery requests, the one in the middle is answered after lateBy.
	lateEvery int64
	lateBy    time.Duration
}

// start serves a folder until the stage is closed.
func (u unevenServer) start(ctx context.Context, s *stage, folder string) (*site, error) {
	l, err := net.Listen("tcp", fmt.Sprintf("127.0.0.%d:0", 1+u.host))
	if err != nil {
		return nil, err
	}
	listener := &limitedListener{Listener: l, limit: u.limit}
	var requests atomic.Int64
	files := http.FileServer(http.Dir(folder))
	server := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		isLate := u.lateEvery > 0 && requests.Add(1)%u.lateEvery == u.lateEvery/2
		if !isLate || sleep(r.Context(), u.lateBy) == nil {
			w.Header().Set("ETag", fmt.Sprintf("%q", r.URL.Path))
			files.ServeHTTP(w, r)
		}
	})}
	go server.Serve(listener) //nolint:errcheck // it returns when the server is closed
	s.closers = append(s.closers, func() { _ = server.Close() })
	far, err := s.distant(ctx, l.Addr().String())
	if err != nil {
		return nil, err
	}
	origin := webSite(folder, "http://"+far.addr()+"/")
	origin.relay = far
	origin.env = []string{"NO_PROXY=*", "no_proxy=*"}
	origin.rewind = func() {
		listener.accepted.Store(0)
		requests.Store(0)
	}
	return origin, nil
}

// bytesPerSecond returns a limiter whose burst is twice the largest write of an HTTP server, to make up for late timers.
func bytesPerSecond(limit rate.Limit) *rate.Limiter { return rate.NewLimiter(limit, 64*kib) }

// limitedListener limits the rate at which its connections send.
type limitedListener struct {
	net.Listener
	limit    func(connection int64) *rate.Limiter
	accepted atomic.Int64
}

// Accept implements net.Listener.
func (l *limitedListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err != nil || l.limit == nil {
		return conn, err
	}
	return limitedConn{Conn: conn, limiter: l.limit(l.accepted.Add(1))}, nil
}

type limitedConn struct {
	net.Conn
	limiter *rate.Limiter
}

// Write implements io.Writer.
func (c limitedConn) Write(p []byte) (int, error) {
	if err := c.limiter.WaitN(context.Background(), len(p)); err != nil {
		return 0, err
	}
	return c.Conn.Write(p)
}
