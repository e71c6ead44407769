//go:build darwin || freebsd || netbsd

package disk

import "syscall"

func statusTime(stat *syscall.Stat_t) *syscall.Timespec { return &stat.Ctimespec }
