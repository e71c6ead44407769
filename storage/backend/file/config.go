package file

import "godwit/storage/backend"

// Config holds the settings for [New].
type Config struct {
	// Roots restricts access to files under the given folders, which must be existing absolute paths. Symlinks must not
	// point outside them. If Roots is empty, any path is allowed.
	Roots []string
	// DataDir is the absolute path of the node's data folder, or "". A job normally checks that the disk it uses is
	// still mounted. It skips that check for the disk containing DataDir, without which it could not run anyway, and
	// for disks containing a root, which other nodes may mount differently.
	DataDir string
	// Mounts, if not nil, is consulted before each operation.
	Mounts Mounts
	// Buffers provides a buffer for each part that is being written. Default: a pool of 16 MiB.
	Buffers *backend.BufferPool
}

// defaultBuffers is the size in bytes of the default pool.
const defaultBuffers = 16 << 20
