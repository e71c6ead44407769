package background

import "golang.org/x/sys/unix"

func bootID() string {
	id, _ := unix.Sysctl("kern.bootsessionuuid") // without it, stopped jobs wait for "godwit background"
	return id
}
