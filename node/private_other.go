//go:build !unix

package node

import "os"

func ownedByUs(os.FileInfo) bool { return false }

func closeToOthers(uintptr) {}
