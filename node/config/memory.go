package config

import (
	"math"
	"sync"

	"github.com/KimMachineGun/automemlimit/memlimit"
)

// The terms of the formulas in docs/sizing.md. The benchmark checks them, and the chart repeats BaseMemory.
const (
	// BaseMemory is what a node needs besides its memory budget and its transfers, including garbage.
	BaseMemory ByteSize = 100 << 20
	// MemoryPerQueued and MemoryPerEnded are for each transfer that waits or has ended.
	MemoryPerQueued ByteSize = 3 << 10
	MemoryPerEnded  ByteSize = 700
	// DiskPerTransfer is reached while a state folder is compacted: it then has each record three times.
	DiskPerTransfer ByteSize = 4 << 10
)

// minHistory is the number of ended transfers that fit into the slack of BaseMemory.
const minHistory = 10_000

// Memory is how much memory a process can have. Zero means unknown.
type Memory struct {
	// Limit is the lowest limit of the process's cgroup and its parents. Machine is the size of the RAM.
	Limit, Machine ByteSize
}

// OwnMemory returns the memory that this process had at the first call.
var OwnMemory = sync.OnceValue(func() Memory {
	limit, _ := memlimit.FromCgroup() // 0 without a limit, or if the files of cgroups are hidden
	machine, _ := memlimit.FromSystem()
	if machine > 0 && limit > machine {
		limit = 0
	}
	return Memory{Limit: ByteSize(limit), Machine: ByteSize(machine)}
})

// budgetFits reports whether the memory limit allows MemoryBudget. The chart has the same rule.
func (c *Config) budgetFits() bool {
	return c.Memory.Limit == 0 || c.MemoryBudget <= max(c.Memory.Limit-BaseMemory, MinMemoryBudget)
}

// checkMemory refuses a budget with which the kernel would kill the node. The default value shrinks instead, even
// if it is stated, as it is in the files of the packages and the chart.
func (c *Config) checkMemory() error {
	if c.budgetFits() || c.MemoryBudget == DefaultMemoryBudget {
		return nil
	}
	return Errorf("memory-budget", "%s does not fit in the memory limit of %s (the node needs an additional %s): "+
		"lower the budget or raise the limit", c.MemoryBudget, c.Memory.Limit.inMebibytes(), BaseMemory)
}

// Buffers returns the memory budget that applies. If it has to shrink, it leaves some memory for ended transfers.
func (c *Config) Buffers() ByteSize {
	if c.budgetFits() {
		return c.MemoryBudget
	}
	return max((c.Memory.Limit-BaseMemory)/4*3, MinMemoryBudget).inMebibytes()
}

func (b ByteSize) inMebibytes() ByteSize { return b >> 20 << 20 }

// MaxHistory returns how many ended transfers fit into the memory.
func (c *Config) MaxHistory() int {
	room := c.Memory.Limit - BaseMemory - c.Buffers()
	switch {
	case c.Memory == Memory{}:
		return math.MaxInt
	case c.Memory.Limit == 0:
		room = (c.Memory.Machine - BaseMemory - c.Buffers()) / 2 // other programs run there too
	}
	return max(int(room/MemoryPerEnded), minHistory)
}
