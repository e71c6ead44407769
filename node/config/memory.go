package config

import (
	"cmp"
	"math"
	"sync"

	"github.com/KimMachineGun/automemlimit/memlimit"
)

// These constants are used in the formulas in docs/sizing.md. The benchmark verifies them, and the Helm chart
// duplicates BaseMemory.
const (
	// BaseMemory is the memory that a node needs in addition to its memory budget and its transfers, including
	// uncollected garbage.
	BaseMemory ByteSize = 100 << 20
	// MemoryPerQueued and MemoryPerEnded are the memory used by each queued and each finished transfer.
	MemoryPerQueued ByteSize = 3 << 10
	MemoryPerEnded  ByteSize = 700
	// DiskPerTransfer is the peak disk usage per transfer. It is reached during compaction, when a state folder holds
	// each record three times.
	DiskPerTransfer ByteSize = 4 << 10
)

// minHistory is the number of finished transfers that BaseMemory already has room for.
const minHistory = 10_000

// Memory describes the memory available to a process. Zero means unknown.
type Memory struct {
	// Limit is the lowest limit of the process's cgroup and its parents. Machine is the size of the RAM.
	Limit, Machine ByteSize
}

// Available returns the memory that the process cannot exceed, or 0 if that is unknown.
func (m Memory) Available() ByteSize { return cmp.Or(m.Limit, m.Machine) }

// OwnMemory returns the memory available to this process. The first result is cached.
var OwnMemory = sync.OnceValue(func() Memory {
	limit, _ := memlimit.FromCgroup() // 0 if there is no limit or the cgroup files are hidden
	machine, _ := memlimit.FromSystem()
	if machine > 0 && limit > machine {
		limit = 0
	}
	return Memory{Limit: ByteSize(limit), Machine: ByteSize(machine)}
})

// budgetFits reports whether MemoryBudget fits in the memory limit. The Helm chart has the same rule.
func (c *Config) budgetFits() bool {
	return c.Memory.Limit == 0 || c.MemoryBudget <= max(c.Memory.Limit-BaseMemory, MinMemoryBudget)
}

// checkMemory rejects a memory budget that would get the node OOM-killed. A budget equal to the default is reduced
// rather than rejected, because the packaged configuration files and the Helm chart set that value explicitly.
func (c *Config) checkMemory() error {
	if c.budgetFits() || c.MemoryBudget == DefaultMemoryBudget {
		return nil
	}
	return Errorf("memory-budget", "%s does not fit in the memory limit of %s (the node needs an additional %s): "+
		"lower the budget or raise the limit", c.MemoryBudget, c.Memory.Limit.inMebibytes(), BaseMemory)
}

// Buffers returns the memory available for transfer buffers. This is MemoryBudget, reduced if it does not fit in the
// memory limit. A reduced budget leaves some room for the records of finished transfers. The default budget also takes
// only a fifth of the rest of a small machine, which has other programs and a page cache to hold.
func (c *Config) Buffers() ByteSize {
	budget := c.MemoryBudget
	if !c.budgetFits() {
		budget = max((c.Memory.Limit-BaseMemory)/4*3, MinMemoryBudget).inMebibytes()
	}
	if c.MemoryBudget == DefaultMemoryBudget && c.Memory.Machine > 0 {
		budget = min(budget, max((c.Memory.Machine-BaseMemory)/5, MinMemoryBudget).inMebibytes())
	}
	return budget
}

// LargestPart returns the size of the largest part that can be buffered. A bucket takes only 10,000 parts per object, so
// a single part may exceed the budget, up to half of the remaining memory.
func (c *Config) LargestPart() ByteSize {
	return max(c.MemoryBudget, (c.Memory.Available()-BaseMemory)/2)
}

func (b ByteSize) inMebibytes() ByteSize { return b >> 20 << 20 }

// MaxHistory returns how many finished transfers fit in memory.
func (c *Config) MaxHistory() int {
	room := c.Memory.Limit - BaseMemory - c.Buffers()
	switch {
	case c.Memory == Memory{}:
		return math.MaxInt
	case c.Memory.Limit == 0:
		room = (c.Memory.Machine - BaseMemory - c.Buffers()) / 2 // leave half for other programs
	}
	return max(int(room/MemoryPerEnded), minHistory)
}
