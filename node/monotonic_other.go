//go:build history && !linux

package node

import "time"

// monotonic returns the wall clock in nanoseconds, on systems where processes share no other clock.
func monotonic() int64 { return time.Now().UnixNano() }
