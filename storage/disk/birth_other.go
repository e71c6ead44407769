//go:build !linux && !darwin

package disk

import "time"

// BirthTime returns the zero time, because creation times are unavailable on this platform.
func BirthTime(string) time.Time { return time.Time{} }
