package disk

import "golang.org/x/sys/unix"

// setLock takes a lock that belongs to the open file, so that closing the same file elsewhere does not release it.
const setLock = unix.F_OFD_SETLK
