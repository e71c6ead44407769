package ftp

import (
	"regexp"
	"strconv"
)

// announcedSize matches the usual preliminary reply to RETR: "150 Opening ... (1234 bytes)".
var announcedSize = regexp.MustCompile(`(?m)^1(?:25|50) .*\((\d+) [Bb]ytes\)`)

// announcement finds the announced size of a file in the traffic of a control connection, because the
// library does not return that reply. It keeps nothing else.
type announcement struct{ size int64 }

// Write implements io.Writer.
func (a *announcement) Write(p []byte) (int, error) {
	if match := announcedSize.FindSubmatch(p); match != nil {
		if size, err := strconv.ParseInt(string(match[1]), 10, 64); err == nil {
			a.size = size
		}
	}
	return len(p), nil
}
