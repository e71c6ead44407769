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
