package create

import (
	"fmt"
	"os"
	"runtime/debug"

	"godwit/cmd/godwit/internal/cli"
)

// checkMemory rejects a list that is about to exceed the memory limit, because the kernel would kill the command
// without a message. It measures actual usage, since an entry's size depends on its URL and options. next is the number
// of bytes the caller is about to allocate.
func (c *listChecks) checkMemory(next int) error {
	// Leave headroom for the program's code, the kernel, and the entries read before the next check.
	most := c.memoryLimit - c.memoryLimit/32 - 8<<20 - int64(next)
	if c.memoryLimit == 0 || residentMemory() < most {
		return nil
	}
	debug.FreeOSMemory() // do not count garbage
	if residentMemory() < most {
		return nil
	}
	return cli.WithAdvice(cli.Usagef("file list exceeds the memory limit of %s", cli.HumanBytes(c.memoryLimit)),
		"Split the list into smaller parts, or raise the memory limit of the container or systemd unit.")
}

// residentMemory returns this process's resident memory in bytes, excluding file-backed pages. It returns 0 if the size
// is unknown.
func residentMemory() int64 {
	text, _ := os.ReadFile("/proc/self/statm") // Linux only, like cgroups
	var size, resident, shared int64
	if _, err := fmt.Sscan(string(text), &size, &resident, &shared); err != nil {
		return 0
	}
	return (resident - shared) * int64(os.Getpagesize())
}
