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
	if sample := path.Sample(Nearest{}, time.Now()); sample.Bytes < size {
		t.Errorf("sample = %+v, want at least %d bytes", sample, size)
	}
	client.Close()
	path.Sample(Nearest{}, time.Now())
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
	// The first host is reached from wifi, and its shortest round trip is 20 ms.
	for name, tc := range map[string]struct {
		firstRTT, pause time.Duration
		sameHost        bool
		localIP         string
		rtt             time.Duration
		queued          bool
	}{
		"same host behind a queue":          {20 * ms, 0, true, wifi, 120 * ms, true},
		"another host behind the queue":     {900 * ms, time.Minute, false, wifi, 900 * ms, true},
		"delayed ACK":                       {20 * ms, 0, true, wifi, 60 * ms, false},
		"distant host":                      {900 * ms, 0, false, wifi, 320 * ms, false},
		"another network":                   {900 * ms, 0, true, phone, 600 * ms, false},
		"satellite beside a LAN host":       {20 * ms, 0, false, wifi, 600 * ms, false},
		"satellite long after a full queue": {900 * ms, 10 * time.Minute, false, wifi, 600 * ms, false},
	} {
		t.Run(name, func(t *testing.T) {
			nearest := Nearest{}
			now := time.Now()
			connect := func(p *Path, localIP string, minRTT, rtt time.Duration) Sample {
				p.BeginDial()
				p.EndDial(fixedSocket{localIP, Stats{Bytes: 1000, Sent: 100, RTT: rtt, MinRTT: minRTT}})
				return p.Sample(nearest, now)
			}
			path := &Path{}
			connect(path, wifi, 20*ms, tc.firstRTT)
			now = now.Add(tc.pause)
			if !tc.sameHost {
				path = &Path{}
			}
			if sample := connect(path, tc.localIP, tc.rtt, tc.rtt); (sample.Queued > 0) != tc.queued {
				t.Errorf("sample = %+v, want queued = %v", sample, tc.queued)
			}
		})
	}
}

func TestDeadHostShowsNoCongestion(t *testing.T) {
	var path Path
	path.BeginDial()
	path.EndDial(fixedSocket{stats: Stats{Losses: 5, RTT: time.Minute}})
	if sample := path.Sample(Nearest{}, time.Now()); sample != (Sample{}) {
		t.Errorf("sample = %+v, want none", sample)
	}
}

func TestQueueExpires(t *testing.T) {
	const base, queued = 20 * time.Millisecond, 820 * time.Millisecond
	receive := func(*Stats) {}
	send := func(s *Stats) { s.Sent += 100 }
	sendOnFreeLink := func(s *Stats) {
		send(s)
		s.RTT += (base - s.RTT) / rttSmoothing
	}
	for name, tc := range map[string]struct {
		// The connection sends through the queue for congested seconds. After that, then is called each second.
		congested, wantQueued int
		then                  func(*Stats)
	}{
		"brief congestion":                 {congested: 6, then: receive, wantQueued: 15},
		"long congestion":                  {congested: 31, then: receive, wantQueued: 60},
		"reused connection on a free link": {congested: 6, then: sendOnFreeLink, wantQueued: 15},
		"upload through the queue":         {congested: 6, then: send, wantQueued: 100},
	} {
		t.Run(name, func(t *testing.T) {
			socket := &fixedSocket{stats: Stats{RTT: queued, MinRTT: base}}
			var path Path
			path.BeginDial()
			path.EndDial(socket)
			nearest := Nearest{}
			start := time.Now()
			got := 0
			for second := range 100 {
				socket.stats.Bytes += 1000
				if second < tc.congested {
					send(&socket.stats)
				} else {
					tc.then(&socket.stats)
				}
				if path.Sample(nearest, start.Add(time.Duration(second)*time.Second)).Queued > 0 {
					got++
				}
			}
			if got != tc.wantQueued {
				t.Errorf("samples showed a queue for %d seconds, want %d", got, tc.wantQueued)
			}
		})
	}
}
