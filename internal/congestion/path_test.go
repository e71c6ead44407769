package congestion

import (
	"io"
	"net"
	"testing"
	"time"
)

func TestStatsOfARealConnection(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	client, err := net.Dial("tcp", listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	server, err := listener.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer server.Close()

	var path Path
	path.BeginDial()
	path.EndDial(SocketOf(client))
	const size = 5000
	server.Write(make([]byte, size))
	if _, err := io.CopyN(io.Discard, client, size); err != nil {
		t.Fatal(err)
	}
	if sample := path.Sample(Baseline{}); sample.Bytes < size {
		t.Errorf("sample = %+v, want at least %d bytes", sample, size)
	}
	client.Close()
	path.Sample(Baseline{})
	if path.Sockets() != 0 {
		t.Error("the closed connection is still tracked")
	}
}

type fixedSocket struct {
	localIP string
	stats   Stats
}

func (s fixedSocket) LocalAddr() net.Addr   { return &net.TCPAddr{IP: net.ParseIP(s.localIP)} }
func (s fixedSocket) Stats() (Stats, error) { return s.stats, nil }

func TestQueueIsMeasuredAgainstTheBaseline(t *testing.T) {
	const ms = time.Millisecond
	const wifi, phone = "192.0.2.1", "198.51.100.1"
	// The first connection is from wifi and has a round trip of 20 ms.
	for name, tc := range map[string]struct {
		sameHost bool
		localIP  string
		rtt      time.Duration
		queued   bool
	}{
		"same host behind a queue":    {true, wifi, 120 * ms, true},
		"another host behind a queue": {false, wifi, 900 * ms, true},
		"delayed ACK":                 {true, wifi, 60 * ms, false},
		"distant host":                {false, wifi, 320 * ms, false},
		"another network":             {true, phone, 600 * ms, false},
	} {
		t.Run(name, func(t *testing.T) {
			nearest := Baseline{}
			connect := func(p *Path, localIP string, rtt time.Duration) Sample {
				p.BeginDial()
				p.EndDial(fixedSocket{localIP, Stats{Bytes: 1000, RTT: rtt, MinRTT: rtt}})
				return p.Sample(nearest)
			}
			path := &Path{}
			connect(path, wifi, 20*ms)
			if !tc.sameHost {
				path = &Path{}
			}
			if sample := connect(path, tc.localIP, tc.rtt); (sample.Queued > 0) != tc.queued {
				t.Errorf("sample = %+v, want queued = %v", sample, tc.queued)
			}
		})
	}
}

func TestDeadHostShowsNoCongestion(t *testing.T) {
	var path Path
	path.BeginDial()
	path.EndDial(fixedSocket{stats: Stats{Losses: 5, RTT: time.Minute}})
	if sample := path.Sample(Baseline{}); sample != (Sample{}) {
		t.Errorf("sample = %+v, want none", sample)
	}
}
