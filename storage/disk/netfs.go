package disk

// FileSystem describes a file system that may be shared by several machines. The zero value represents a local file
// system.
type FileSystem struct {
	Name string
	// POSIX reports whether processes on one machine can use it like a local file system.
	POSIX bool
	// Coherent reports whether all machines always see the same content.
	Coherent bool
}

// Refused reports whether the file system is unsafe for a record log.
func (f FileSystem) Refused() bool { return f.Name != "" && !f.Coherent }
