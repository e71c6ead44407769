package file

import "godwit/storage/backend"

// Config is the configuration of [New].
type Config struct {
	// Roots are the folders that must contain all names. They are absolute paths that must exist,
	// and symbolic links must not lead out of them. If Roots is empty, any path is allowed.
	Roots []string
	// DataDir is the absolute path of the node's data folder, or "". Jobs do not record the disk that holds this
	// folder, because they cannot run without it anyway. Nor do they record a root's disk, which other nodes may mount
	// differently.
	DataDir string
	// Mounts, if not nil, is consulted before each operation.
	Mounts Mounts
	// Buffers provides a buffer for each part that is being written. Default: a pool of 16 MiB.
	Buffers *backend.BufferPool
}

// defaultBuffers is the size in bytes of the default pool.
const defaultBuffers = 16 << 20

func (c Config) withDefaults() Config {
	if c.Buffers == nil {
		c.Buffers = backend.NewBufferPool(defaultBuffers)
	}
	return c
}
