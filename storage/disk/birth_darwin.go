package disk

import (
	"time"

	"golang.org/x/sys/unix"
)

// BirthTime returns the time at which a file was created, or the zero time if that is unknown.
func BirthTime(path string) time.Time {
	var stat unix.Stat_t
	// A file system without creation times reports 0 or -1.
	if err := unix.Stat(path, &stat); err != nil || stat.Btim.Sec <= 0 {
		return time.Time{}
	}
	return time.Unix(stat.Btim.Unix())
}
