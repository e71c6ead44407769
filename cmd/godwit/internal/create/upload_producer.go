package create

import (
	"context"
	"errors"
	"io"
	"os"
	"os/exec"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"godwit/cmd/godwit/internal/cli"
	"godwit/transfer/errcode"
)

// producerGrace is how long a producer may take to exit after SIGTERM before it is killed.
const producerGrace = 10 * time.Second

// producer reads the output of the command in "put - URL -- COMMAND". Read returns [io.EOF] only if the command
// exited with 0.
type producer struct {
	output *os.File
	cancel context.CancelFunc
	// wait waits for the command to exit, and returns source.command_failed unless it succeeded.
	wait func() error
	// failed is set once Read has returned the error from wait.
	failed atomic.Bool
}

// startProducer starts a command without a shell. The caller must call [producer.stop].
func startProducer(ctx context.Context, a *cli.App, argv []string) (*producer, error) {
	output, stdout, err := os.Pipe()
	if err != nil {
		return nil, commandFailed(argv[0], err)
	}
	defer func() { _ = stdout.Close() }() // the command has its own copy
	ctx, cancel := context.WithCancel(ctx)
	cmd := exec.CommandContext(ctx, argv[0], argv[1:]...)
	cmd.Stdin = a.Stdin
	cmd.Stdout = stdout
	cmd.Stderr = a.Stderr
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	cmd.WaitDelay = producerGrace
	if err := cmd.Start(); err != nil {
		cancel()
		return nil, errcode.Errorf(errcode.SourceCommand, "nothing was uploaded: %v; check the program's name, and do not quote it with its arguments", errors.Join(err, output.Close()))
	}
	wait := sync.OnceValue(func() error { return commandFailed(argv[0], cmd.Wait()) })
	return &producer{output: output, cancel: cancel, wait: wait}, nil
}

func commandFailed(name string, err error) error {
	if err == nil {
		return nil
	}
	return errcode.Errorf(errcode.SourceCommand, "%s failed, so nothing was uploaded: %v", name, err)
}

func (p *producer) Read(b []byte) (int, error) {
	n, err := p.output.Read(b)
	if errors.Is(err, io.EOF) && p.wait() != nil {
		p.failed.Store(true)
		return n, p.wait()
	}
	return n, err
}

// stop terminates the command if it is still running, and waits for it to exit.
func (p *producer) stop() {
	p.cancel()
	_ = p.output.Close() // unblock a command that writes during shutdown
	_ = p.wait()         // Read already reported any relevant failure
}
