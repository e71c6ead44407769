//go:build unix

package node

import (
	"context"
	"os"
	"os/signal"
	"syscall"

	"golang.org/x/sys/unix"

	"godwit/storage/state/recordlog"
)

// suspendBetweenWrites delays the effect of Ctrl-Z until this process does not hold the lock of the record log, which
// would block its siblings. It returns when ctx is done.
func suspendBetweenWrites(ctx context.Context, log *recordlog.Log) {
	// Without a shell that could continue it, as under "docker run -it" or "ssh -t", the system ignores Ctrl-Z.
	session, _ := unix.Getsid(0)
	group, _ := unix.Getpgid(0)
	if signal.Ignored(syscall.SIGTSTP) || group == session || os.Getpid() == 1 {
		return
	}
	suspended := make(chan os.Signal, 1)
	continued := make(chan os.Signal, 1)
	signal.Notify(suspended, syscall.SIGTSTP)
	defer signal.Stop(suspended)
	for {
		select {
		case <-ctx.Done():
			return
		case <-suspended:
		}
		release := log.HoldWrites()
		signal.Notify(continued, syscall.SIGCONT)
		_ = syscall.Kill(os.Getpid(), syscall.SIGSTOP) // cannot fail; Go cannot restore the default action of SIGTSTP
		<-continued
		signal.Stop(continued)
		release()
	}
}
