package create

import (
	"fmt"
	"sync"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"godwit/cmd/godwit/internal/cli"
	pb "godwit/protos/godwit/v1"
)

// retriesUnavailable reports whether lookups and removals made by the command itself are retried when a server is
// unavailable, rather than only when it is busy. With --detach they are not, because the command should return without
// waiting for the source.
func (inv *invocation) retriesUnavailable() bool {
	if inv.kind&(lsCmd|checkCmd|rmCmd) != 0 {
		return inv.flagSet.Changed("retries")
	}
	return inv.kind&(fileCmds|syncCmd) != 0 && !inv.Detached()
}

// silentWait is how long a command may wait for a busy location before printing a warning.
const silentWait = 2 * time.Second

// waitPrinter returns a callback that is invoked before each retry. It prints a warning whenever the accumulated delay
// since the last warning reaches silentWait.
func (inv *invocation) waitPrinter() func(*pb.RetryWait) {
	var mu sync.Mutex
	var silent time.Duration
	return func(wait *pb.RetryWait) {
		mu.Lock()
		defer mu.Unlock()
		delay := wait.GetDelay().AsDuration()
		silent += delay
		if silent < silentWait || inv.Quiet.Quiet {
			return
		}
		silent = 0
		cause := wait.GetCause()
		inv.App.Warn(fmt.Sprintf("%s [%s], next try in %s", cause.GetMessage(), cause.GetCode(), cli.ShortDuration(max(delay, time.Second))))
	}
}

// retryPrinter is like waitPrinter, but for retries performed by the command itself.
func (inv *invocation) retryPrinter() func(cause error, delay time.Duration) {
	printWait := inv.waitPrinter()
	return func(cause error, delay time.Duration) {
		printWait(&pb.RetryWait{Cause: cli.Describe(cause), Delay: durationpb.New(delay)})
	}
}
