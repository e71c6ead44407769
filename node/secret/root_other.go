//go:build !unix

package secret

import "os"

func ownedBy(os.FileInfo, int) bool { return false }
