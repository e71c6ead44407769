package objstore

import (
	"net/http"
	"time"
)

// ServerTime returns the time in a response's Date header, or zero if there is none.
func ServerTime(header http.Header) time.Time {
	date, _ := http.ParseTime(header.Get("Date"))
	return date
}

// ClockDiffers reports whether a response's Date header differs from the local time by more than limit.
func ClockDiffers(header http.Header, limit time.Duration) bool {
	date := ServerTime(header)
	return !date.IsZero() && time.Since(date).Abs() > limit
}
