package main

import (
	"context"
	"fmt"
	"math"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"time"
)

const (
	// filesPerHost is the mean number of files per host in manyHosts.
	filesPerHost = 20
	// Of every hostCycle hosts, one never responds and one resets each connection.
	hostCycle = 33
	// One in every goneEvery URLs in the list returns 404.
	goneEvery = 20
)

// listEntry is a line of an input file.
type listEntry struct{ url, name string }

// webHost is a web server with its own loopback address.
type webHost struct {
	url  string
	dead bool
}

// manyHosts spreads a folder's files over high-latency hosts, a few of which hold most of the files. The URL list also
// includes missing files and dead hosts.
func manyHosts(_ context.Context, s *stage, folder string) (*site, error) {
	source, err := readTree(folder)
	if err != nil {
		return nil, err
	}
	hosts := make([]webHost, max(len(source.files)/filesPerHost, hostCycle))
	for i := range hosts {
		if hosts[i], err = startHost(s, i, folder); err != nil {
			return nil, fmt.Errorf("start host %d: %w", i, err)
		}
	}
	var list []listEntry
	for files := source.files; len(files) > 0; {
		line := len(list) + 1
		host := hosts[hostOfLine(line, len(hosts))]
		name := fmt.Sprintf("gone-%05d.bin", line)
		if !host.dead && line%goneEvery != 0 {
			name = files[0].path
			files = files[1:]
		}
		list = append(list, listEntry{host.url + name, name})
	}
	return &site{folder: folder, list: list, env: []string{"NO_PROXY=*", "no_proxy=*"}}, nil
}

// hostOfLine distributes lines by Zipf's law: the share of host i is proportional to about 1/(i+3).
func hostOfLine(line, hosts int) int {
	const offset = 2.5
	return int(offset*math.Pow(float64(hosts)/offset+1, scatter(line)) - offset)
}

// scatter maps consecutive numbers evenly to the interval [0, 1).
func scatter(n int) float64 { return math.Mod(float64(n)*math.Phi, 1) }

// startHost starts a web server that is closed when the stage is closed.
func startHost(s *stage, number int, folder string) (webHost, error) {
	l, err := net.Listen("tcp", fmt.Sprintf("127.88.%d.%d:0", number/250, number%250+1))
	if err != nil {
		return webHost{}, err
	}
	host := webHost{url: "http://" + l.Addr().String() + "/", dead: true}
	server := &http.Server{}
	switch number % hostCycle {
	case 20:
		server.Handler = http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() })
	case 30:
		server.ConnState = resetConnection
	default:
		host.dead = false
		rtt := 50*time.Millisecond + time.Duration(scatter(number+1)*float64(200*time.Millisecond))
		serveDistant(server, folder, rtt)
	}
	go server.Serve(l) //nolint:errcheck // it returns when the server is closed
	s.closers = append(s.closers, func() { _ = server.Close() })
	return host, nil
}

func resetConnection(conn net.Conn, _ http.ConnState) {
	_ = conn.(*net.TCPConn).SetLinger(0)
	conn.Close()
}

// serveDistant makes a server delay each connection and each response by a round trip.
func serveDistant(server *http.Server, folder string, rtt time.Duration) {
	type connectedKey struct{}
	server.ConnContext = func(ctx context.Context, _ net.Conn) context.Context {
		return context.WithValue(ctx, connectedKey{}, time.Now().Add(rtt))
	}
	files := http.FileServer(http.Dir(folder))
	server.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		handshake := max(time.Until(r.Context().Value(connectedKey{}).(time.Time)), 0)
		if sleep(r.Context(), handshake+rtt) == nil {
			w.Header().Set("ETag", fmt.Sprintf("%q", r.URL.Path))
			files.ServeHTTP(w, r)
		}
	})
}

// arrivals returns a local destination that ends the measurement as soon as all files have arrived. It is for URL lists
// with dead links, which a tool might keep retrying. The tool is killed at that point, so leftover temporary files are
// ignored.
func arrivals(_ context.Context, _ *stage, folder string) (*site, error) {
	s := localSite(folder)
	s.verify = func(_ context.Context, source tree) error { return source.checkContent(folder) }
	s.await = func(ctx context.Context, source tree) error {
		for files := source.files; len(files) > 0; {
			info, err := os.Stat(filepath.Join(folder, files[0].path))
			if err == nil && info.Size() == files[0].size {
				files = files[1:]
			} else if err := sleep(ctx, 20*time.Millisecond); err != nil {
				return err
			}
		}
		return nil
	}
	return s, nil
}
