//go:build !linux

package submit

import "io"

// growPipe does nothing, because only Linux lets a program set the capacity of a pipe.
func growPipe(io.Writer) {}
