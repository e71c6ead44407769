package webtest

import (
	"fmt"
	"io"
	"net/http"
	"time"
)

// SinkFaultKind is a kind of failure that a Sink can simulate.
type SinkFaultKind int

// The kinds of faults.
const (
	// FaultStatus responds with Status after reading the whole body.
	FaultStatus SinkFaultKind = iota + 1
	// FaultEarly responds with Status after reading At bytes, and closes the connection.
	FaultEarly
	// FaultCut resets the connection after reading At bytes. A resumable upload keeps those bytes.
	FaultCut
	// FaultLost accepts the whole request, and resets the connection instead of responding.
	FaultLost
	// FaultStall stops reading after At bytes, until the client disconnects.
	FaultStall
	// FaultSilent accepts the whole request but never responds, and waits for the client to disconnect.
	FaultSilent
)

// SinkFault describes a fault and the requests that it affects.
type SinkFault struct {
	Kind SinkFaultKind
	// Method and Path select the affected requests; "" matches any.
	Method, Path string
	// Skip is the number of matching requests to let through before the fault applies. Times is the number of requests
	// that then fail; 0 means one, and Always means all.
	Skip, Times int
	// At is the offset in the request body at which the fault occurs.
	At int64
	// Status, Location, RetryAfter and Body form the response.
	Status                     int
	Location, RetryAfter, Body string
}

// describe returns a description of the fault. It omits offsets and counts, so that randomized faults of the same kind
// are counted together.
func (f *SinkFault) describe() string {
	return fmt.Sprintf("sink fault of kind %d for method %q and path %q", f.Kind, f.Method, f.Path)
}

// Fault adds a fault for subsequent requests. If several faults match a request, the first one applies. The test fails
// if f is never triggered.
func (s *Sink) Fault(f SinkFault) {
	if f.Times == 0 {
		f.Times = 1
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.hits.Expect(f.describe())
	s.faults = append(s.faults, &f)
}

// Heal removes all faults.
func (s *Sink) Heal() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.faults = nil
}

// nextFault returns the fault for a request; its Kind is 0 if there is none.
func (s *Sink) nextFault(method, path string) SinkFault {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, f := range s.faults {
		if (f.Method != "" && f.Method != method) || (f.Path != "" && f.Path != path) || f.Times == 0 {
			continue
		}
		if f.Skip > 0 {
			f.Skip--
			continue
		}
		if Spend(&f.Times) {
			s.hits.Count(f.describe(), true)
			return *f
		}
	}
	return SinkFault{}
}

// reply writes the fault's response.
func (f *SinkFault) reply(w http.ResponseWriter) {
	if f.Location != "" {
		w.Header()["Location"] = []string{f.Location}
	}
	if f.RetryAfter != "" {
		w.Header().Set("Retry-After", f.RetryAfter)
	}
	if f.Kind == FaultEarly {
		w.Header().Set("Connection", "close")
	}
	w.WriteHeader(f.Status)
	_, _ = io.WriteString(w, f.Body)
}

// taking holds the state of a request whose body is being read.
type taking struct {
	s     *Sink
	w     http.ResponseWriter
	r     *http.Request
	fault SinkFault
	path  string
}

// content passes the request body to write, injecting the request's fault, if any. It returns false if a response was
// already sent or the request was aborted.
func (t *taking) content(write func([]byte)) bool {
	read := int64(0)
	buf := make([]byte, 64<<10)
	for {
		p := buf
		switch t.fault.Kind {
		case FaultEarly, FaultCut, FaultStall:
			if read == t.fault.At {
				t.injectFault()
				return false
			}
			p = p[:min(int64(len(p)), t.fault.At-read)]
		}
		n, err := t.r.Body.Read(p)
		read += int64(n)
		if n > 0 {
			write(p[:n])
			t.s.count(t.path, n)
			t.pace(n)
		}
		if err == io.EOF {
			break
		}
		if err != nil {
			panic(http.ErrAbortHandler)
		}
	}
	if t.fault.Kind == FaultStatus {
		t.fault.reply(t.w)
		return false
	}
	return true
}

// taken simulates a lost or missing response to a request that has been executed, if its fault is FaultLost or
// FaultSilent. It reports whether the response should be sent normally.
func (t *taking) taken() bool {
	switch t.fault.Kind {
	case FaultLost:
		t.cut()
	case FaultSilent:
		t.hang()
	default:
		return true
	}
	return false
}

func (t *taking) injectFault() {
	switch t.fault.Kind {
	case FaultEarly:
		t.fault.reply(t.w)
	case FaultCut:
		t.cut()
	case FaultStall:
		t.hang()
	}
}

// pace sleeps for the time it takes to read n bytes at the configured rate.
func (t *taking) pace(n int) {
	if t.s.opts.Rate <= 0 {
		return
	}
	wait := time.NewTimer(time.Duration(int64(n) * int64(time.Second) / t.s.opts.Rate))
	defer wait.Stop()
	select {
	case <-wait.C:
	case <-t.s.closed:
		panic(http.ErrAbortHandler)
	}
}

// hang waits until the client disconnects or the sink is closed. If the body was not read
// completely, net/http does not notice a disconnect.
func (t *taking) hang() {
	select {
	case <-t.r.Context().Done():
	case <-t.s.closed:
	}
	panic(http.ErrAbortHandler)
}

// cut resets the connection.
func (t *taking) cut() {
	conn, _, err := http.NewResponseController(t.w).Hijack()
	if err != nil {
		panic(http.ErrAbortHandler)
	}
	reset(conn)
}
