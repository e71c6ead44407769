package main

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"
)

const (
	// startTimeout is how long a server may take to accept connections.
	startTimeout = 20 * time.Second
	// stopTimeout is how long a server may take to exit before it is killed.
	stopTimeout = 5 * time.Second
	// tick is the unit in which the kernel reports CPU time.
	tick = 10 * time.Millisecond
)

// server is a running server process.
type server struct {
	cmd *exec.Cmd
	// ended is closed when the process exits.
	ended chan struct{}
	log   *os.File
}

// startServer starts a process and waits until addr accepts connections. Its output is written to a file in the given
// logs folder.
func startServer(ctx context.Context, name, addr, logs string, c command) (*server, error) {
	s, err := startProcess(ctx, name, logs, c)
	if err != nil {
		return nil, err
	}
	if err := s.awaitListening(ctx, addr); err != nil {
		s.stop()
		return nil, fmt.Errorf("start %s: %w (see %s with -keep)", name, err, s.log.Name())
	}
	return s, nil
}

// startProcess is like startServer, but does not wait. A restarted process appends to its log.
func startProcess(ctx context.Context, name, logs string, c command) (*server, error) {
	log, err := os.OpenFile(filepath.Join(logs, name+".log"), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o666)
	if err != nil {
		return nil, fmt.Errorf("start %s: %w", name, err)
	}
	s := &server{cmd: c.prepare(ctx, log), ended: make(chan struct{}), log: log}
	if err := s.cmd.Start(); err != nil {
		log.Close() //nolint:errcheck // nothing was written
		return nil, fmt.Errorf("start %s: %w", name, err)
	}
	go func() {
		s.cmd.Wait() //nolint:errcheck // it ends by a signal
		close(s.ended)
	}()
	return s, nil
}

// awaitListening waits until addr accepts a connection.
func (s *server) awaitListening(ctx context.Context, addr string) error {
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	again := time.NewTicker(20 * time.Millisecond)
	defer again.Stop()
	for {
		var d net.Dialer
		if conn, err := d.DialContext(ctx, "tcp", addr); err == nil {
			return conn.Close()
		}
		select {
		case <-s.ended:
			return fmt.Errorf("it ended: %v", s.cmd.ProcessState)
		case <-ctx.Done():
			return fmt.Errorf("nothing listens on %s: %w", addr, ctx.Err())
		case <-again.C:
		}
	}
}

// stop sends SIGTERM and kills the process if it does not exit within stopTimeout.
func (s *server) stop() {
	s.cmd.Process.Signal(syscall.SIGTERM) //nolint:errcheck // it may have ended
	select {
	case <-s.ended:
	case <-time.After(stopTimeout):
		killGroup(s.cmd) //nolint:errcheck // it may have ended
		<-s.ended
	}
	s.log.Close() //nolint:errcheck // a log only
}

// cpu returns the CPU time that the process has used, or 0 if it has exited.
func (s *server) cpu() time.Duration { return cpuIn(s.proc("stat")) }

// cpuIn returns the CPU time of a process and its exited children, from the content of /proc/PID/stat.
func cpuIn(stat string) (used time.Duration) {
	fields := strings.Fields(stat)
	if len(fields) < 17 {
		return 0
	}
	for _, field := range fields[13:17] {
		ticks, _ := strconv.Atoi(field)
		used += time.Duration(ticks) * tick
	}
	return used
}

// memory returns a field of /proc/PID/status, such as VmRSS or VmHWM, in bytes. It returns 0 if the process has exited.
func (s *server) memory(field string) int64 {
	_, rest, found := strings.Cut(s.proc("status"), field+":")
	if !found {
		return 0
	}
	size, _ := strconv.ParseInt(strings.Fields(rest)[0], 10, 64)
	return size * kib
}

// await polls until done returns true. It fails if the process exits first.
func (s *server) await(ctx context.Context, done func() (bool, error)) error {
	for {
		gone := s.hasEnded()
		if ok, err := done(); ok || err != nil {
			return err
		}
		if gone {
			var output tail
			log, _ := os.ReadFile(s.log.Name()) // best effort, for the error message
			_, _ = output.Write(log)
			return fmt.Errorf("the process has ended: %v: %s", s.cmd.ProcessState, output.String())
		}
		if err := sleep(ctx, 100*time.Millisecond); err != nil {
			return err
		}
	}
}

func (s *server) hasEnded() bool {
	select {
	case <-s.ended:
		return true
	default:
		return false
	}
}

// proc reads a /proc file of the process. It returns "" if s is nil or has exited.
func (s *server) proc(name string) string {
	if s == nil {
		return ""
	}
	content, err := os.ReadFile(fmt.Sprintf("/proc/%d/%s", s.cmd.Process.Pid, name))
	if err != nil {
		return ""
	}
	return string(content)
}

// freeAddr returns a loopback address whose port was unused a moment ago. The port is not reserved.
func freeAddr() (string, error) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return "", fmt.Errorf("find a free port: %w", err)
	}
	return l.Addr().String(), l.Close()
}
