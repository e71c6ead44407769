package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// stage is a temporary working directory and the servers that use it.
type stage struct {
	// dir holds logs and configuration files. files is the subfolder for the data being copied.
	dir, files string
	programs   programs
	cert       certificate
	// rtt is the simulated round-trip time to distant servers.
	rtt     time.Duration
	log     io.Writer
	closers []func()
}

// newStage creates the work folder, and finds or builds the programs. The caller must close the
// stage, even after an error.
func newStage(ctx context.Context, o options, log io.Writer) (*stage, error) {
	s := &stage{log: log, rtt: o.rtt}
	dir, err := os.MkdirTemp(o.dir, "godwit-bench-")
	if err != nil {
		return s, fmt.Errorf("make the work folder: %w", err)
	}
	s.closers = append(s.closers, func() { s.remove(dir, o.keep) })
	if s.dir, err = filepath.Abs(dir); err != nil {
		return s, fmt.Errorf("make the work folder: %w", err)
	}
	s.files = s.path("files")
	// Apache runs as another user and must be able to traverse the folder.
	if err := errors.Join(os.Chmod(dir, 0o711), makeEmpty(s.files), makeEmpty(s.path("logs"))); err != nil {
		return s, fmt.Errorf("make the work folder: %w", err)
	}
	s.programs = find("curl", "wget2", "aria2c", "rclone", "rsync", "nginx", "apache2", "versitygw", "sftp", "sshd", "vsftpd",
		"pure-ftpd", "pure-pw", "lftp", "s5cmd", "azurite-blob", "fake-gcs-server", "chromium", "ip", "tc", "sysctl", "python3")
	if s.programs["godwit"], err = godwitBinary(ctx, o, s.dir); err != nil {
		return s, err
	}
	s.cert, err = makeCertificate(s.dir)
	return s, err
}

// sub returns a stage in a subfolder. Closing it stops its servers and removes its files, but not
// its logs.
func (s *stage) sub(name string) *stage {
	sub := *s
	sub.dir = s.path(name)
	sub.files = sub.path("files")
	sub.closers = []func(){func() { sub.remove(sub.files, false) }}
	return &sub
}

func (s *stage) path(name string) string { return filepath.Join(s.dir, name) }

// godwitBinary returns the binary given in the options, or else builds godwit with release settings.
func godwitBinary(ctx context.Context, o options, dir string) (string, error) {
	if o.godwit != "" {
		return filepath.Abs(o.godwit)
	}
	path := filepath.Join(dir, "godwit")
	return path, buildGodwit(ctx, "", path)
}

// buildGodwit builds the module in the folder source, or in the current folder if source is "".
func buildGodwit(ctx context.Context, source, binary string) error {
	command := "godwit/cmd/godwit"
	if source != "" {
		command = "./cmd/godwit" // another revision may have another module path
	}
	cmd := exec.CommandContext(ctx, "go", "build", "-trimpath", "-buildvcs=false", "-ldflags=-s -w", "-o", binary, command)
	cmd.Dir = source
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0")
	if output, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("build godwit (from its repository): %w: %s", err, output)
	}
	return nil
}

// serve starts a server that is stopped when the stage is closed.
func (s *stage) serve(ctx context.Context, name, addr string, c command) error {
	started, err := startServer(ctx, name, addr, s.dir, c)
	if err != nil {
		return err
	}
	s.closers = append(s.closers, started.stop)
	return nil
}

// serveConfigured starts a program whose last argument is a configuration file, and returns the
// address on which it listens.
func (s *stage) serveConfigured(ctx context.Context, program string, args []string, config func(addr string) string) (string, error) {
	if err := s.programs.require(program); err != nil {
		return "", err
	}
	addr, err := freeAddr()
	if err != nil {
		return "", err
	}
	path := s.path(program + ".conf")
	if err := os.WriteFile(path, []byte(config(addr)), 0o600); err != nil {
		return "", fmt.Errorf("configure %s: %w", program, err)
	}
	return addr, s.serve(ctx, program, addr, command{argv: slices.Concat([]string{s.programs[program]}, args, []string{path})})
}

// distant starts a proxy that adds latency in front of addr. The proxy is stopped when the stage is closed.
func (s *stage) distant(ctx context.Context, addr string) (*relay, error) {
	r, err := startRelay(ctx, addr, s.rtt)
	if err != nil {
		return nil, err
	}
	s.closers = append(s.closers, r.stop)
	return r, nil
}

// close stops the servers and removes the work folder.
func (s *stage) close() {
	for _, stop := range slices.Backward(s.closers) {
		stop()
	}
}

func (s *stage) remove(dir string, keep bool) {
	if keep {
		s.note("kept: %s", dir)
		return
	}
	if err := os.RemoveAll(dir); err != nil {
		s.note("left behind: %v", err)
	}
}

// note prints a progress message.
func (s *stage) note(format string, args ...any) {
	fmt.Fprintf(s.log, strings.TrimSuffix(format, "\n")+"\n", args...)
}

// progress prints the result of one run.
func (s *stage) progress(row string, round int, name string, took sample, err error) {
	if err != nil {
		s.note("%s: round %d: %s: %v", row, round+1, name, err)
		return
	}
	if took.figures != nil {
		s.note("%s: round %d: %s: done", row, round+1, name)
		return
	}
	s.note("%s: round %d: %s: %v, CPU %v, %d MiB", row, round+1, name,
		took.wall.Round(time.Millisecond), took.cpu.Round(time.Millisecond), took.rss>>20)
}
