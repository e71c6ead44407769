//go:build !linux && !darwin

package disk

import "time"

// BirthTime returns the zero time, which stands for an unknown time of creation.
func BirthTime(string) time.Time { return time.Time{} }
