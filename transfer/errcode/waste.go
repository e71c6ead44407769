package errcode

import "time"

const (
	// wasteFactor is how many times its size a job may transfer without progress before its retries slow down.
	wasteFactor = 4
	// minWaste is the size in bytes below which a failed attempt costs little more than a refused connection.
	minWaste = 64 << 10
	// The delay between the attempts of a wasteful job doubles from firstWastePause to WastePause. It starts low because
	// the cause may be a captive portal, to which the user is about to log in.
	firstWastePause = 2 * time.Minute
	// WastePause is the longest such delay.
	WastePause = 6 * time.Hour
)

// IsWasteful reports whether a job keeps transferring the same data. total is the number of bytes that it transferred
// since its last progress, last is the share of the latest attempt, and size is the size of the data. A cheap attempt is
// never wasteful, so an outage that follows is retried at the usual pace.
func IsWasteful(total, last, size int64) bool {
	return min(last, size) >= minWaste && total/wasteFactor >= size
}

// WasteNote explains to the user why a job waits after [SlowDown].
const WasteNote = " (retrying less often, because the same data was transferred several times)"
