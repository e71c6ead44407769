package objstore

import (
	"net/http"
	"time"
)

// ServerTime returns the date of a response, or zero if it has none.
func ServerTime(header http.Header) time.Time {
	date, _ := http.ParseTime(header.Get("Date"))
	return date
}

// ClockDiffers reports whether the date of a response differs from the local time by more than limit.
func ClockDiffers(header http.Header, limit time.Duration) bool {
	date := ServerTime(header)
	return !date.IsZero() && time.Since(date).Abs() > limit
}
