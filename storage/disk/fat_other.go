//go:build !linux

package disk

import "os"

// IsFAT returns false, because only the FAT driver of Linux is known to need special handling.
func IsFAT(*os.File) bool { return false }

// TrimClusters does nothing; see [IsFAT].
func TrimClusters(*os.File) error { return nil }

// NeedsFsck returns false; see [IsFAT].
func NeedsFsck(string) bool { return false }

func syncEntries(*os.File) error { return nil }
