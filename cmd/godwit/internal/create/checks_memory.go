package create

import (
	"fmt"
	"os"
	"runtime/debug"

	"godwit/cmd/godwit/internal/cli"
)

// checkMemory refuses a list that is about to fill the memory limit, because the kernel would kill the command
// without a message. It measures, since the memory of an entry depends on its URL and its options. next is the
// number of bytes that the caller is about to allocate.
func (c *listChecks) checkMemory(next int) error {
	// The rest is for the program's code, the kernel, and the entries until the next check.
	most := c.memoryLimit - c.memoryLimit/32 - 8<<20 - int64(next)
	if c.memoryLimit == 0 || residentMemory() < most {
		return nil
	}
	debug.FreeOSMemory() // garbage is no reason to refuse
	if residentMemory() < most {
		return nil
	}
	return cli.WithAdvice(cli.Usagef("file list exceeds the memory limit of %s", cli.HumanBytes(c.memoryLimit)),
		"Split the list into smaller parts, or raise the memory limit of the container or systemd unit.")
}

// residentMemory returns the bytes of this process in RAM that no file backs, or 0 if they are unknown.
func residentMemory() int64 {
	text, _ := os.ReadFile("/proc/self/statm") // only Linux has it, and cgroups
	var size, resident, shared int64
	if _, err := fmt.Sscan(string(text), &size, &resident, &shared); err != nil {
		return 0
	}
	return (resident - shared) * int64(os.Getpagesize())
}
