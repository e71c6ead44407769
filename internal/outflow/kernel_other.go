//go:build !linux && !darwin

package outflow

func kernelCount(int) (n int64, ok bool) { return 0, false }
