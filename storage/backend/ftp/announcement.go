package ftp

import (
	"regexp"
	"strconv"
)

// announcedSize matches the usual preliminary reply to RETR: "150 Opening ... (1234 bytes)".
var announcedSize = regexp.MustCompile(`(?m)^1(?:25|50) .*\((\d+) [Bb]ytes\)`)

// unreadableFolder matches how vsftpd confirms the empty listing of a folder that it cannot read, and
// how Pure-FTPd confirms a listing that it has cut short.
var unreadableFolder = regexp.MustCompile(`(?m)^226[ -].*(failed to open directory|Output truncated)`)

// announcement finds what matters of positive replies in the traffic of a control connection, because
// the library does not return them. It keeps nothing else.
type announcement struct {
	// size is that of the file that is sent.
	size int64
	// incomplete is set if the server has not listed all of a folder.
	incomplete bool
}

// Write implements io.Writer.
func (a *announcement) Write(p []byte) (int, error) {
	if match := announcedSize.FindSubmatch(p); match != nil {
		if size, err := strconv.ParseInt(string(match[1]), 10, 64); err == nil {
			a.size = size
		}
	}
	a.incomplete = a.incomplete || unreadableFolder.Match(p)
	return len(p), nil
}
