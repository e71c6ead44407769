package subprocess

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"godwit/internal/speedtest"
)

// actAsInit names the environment variable that makes the test binary inherit orphans, as process 1 does.
const actAsInit = "COMMAND_TEST_INIT"

func init() {
	if os.Getenv(actAsInit) != "" {
		runtime.LockOSThread()
	}
}

// runAsInit runs commands that leave orphans. It exits with 0 once all are reaped, if no exit code was lost.
func runAsInit() {
	check := func(ok bool, what any) {
		if !ok {
			fmt.Println(what)
			os.Exit(1)
		}
	}
	err := unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
	check(err == nil, err)
	r, err := New(map[string]Config{"c": {Argv: []string{"/bin/sh", "-c", "sleep 1000 & echo $!; exit 7"}}})
	check(err == nil, err)
	go func() {
		late := exec.Command("/bin/sh", "-c", "exit 3")
		check(late.Start() == nil, "cannot start a shell")
		awaitExit(late.Process.Pid)
		for range 10 {
			res := r.Run(context.Background(), Request{Name: "c"})
			check(res.Exit == 7, res)
			for err := error(nil); err == nil; runtime.Gosched() {
				_, err = os.Stat("/proc/" + strings.TrimSpace(res.Output))
			}
		}
		err := late.Wait()
		check(late.ProcessState.ExitCode() == 3, err)
		os.Exit(0)
	}()
	ReapOrphans()
}

func TestOrphansAreReapedAndExitCodesKept(t *testing.T) {
	speedtest.Slow(t)
	node := exec.CommandContext(t.Context(), os.Args[0])
	node.Env = append(os.Environ(), actAsInit+"=1")
	if out, err := node.CombinedOutput(); err != nil {
		t.Errorf("%v: %s", err, out)
	}
}
