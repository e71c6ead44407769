package node

import (
	"context"
	"time"

	"github.com/coreos/go-systemd/v22/daemon"
)

// notify sends a state to the service manager, if there is one. Errors are ignored, because no caller could act on
// them. A library sends nothing, because its state is not that of the host program.
func (n *Node) notify(state string) {
	if !n.role.library {
		_, _ = daemon.SdNotify(false, state)
	}
}

// watchdog pings the service manager twice per watchdog interval, until ctx is done. If the actors do not respond, it
// sends nothing and the manager restarts the process.
func (n *Node) watchdog(ctx context.Context) error {
	interval, err := daemon.SdWatchdogEnabled(false)
	if err != nil || interval <= 0 {
		<-ctx.Done()
		return nil
	}
	tick := time.Tick(interval / 2)
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-tick:
			if n.alive(ctx, interval/2) {
				n.notify(daemon.SdNotifyWatchdog)
			}
		}
	}
}

// alive reports whether the actors respond within the timeout. A node that is still loading its
// transfers, or is stopping, counts as alive.
func (n *Node) alive(ctx context.Context, timeout time.Duration) bool {
	if n.readiness.check() != nil {
		return true
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	return n.engine.Alive(ctx) == nil
}
