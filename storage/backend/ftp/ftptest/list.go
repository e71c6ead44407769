package ftptest

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
)

// Listing overrides how a Server lists folders.
type Listing struct {
	// Send handles LIST with the given argument. It returns the content to send on the data
	// connection, and the final reply. If the reply is "", the control connection is closed.
	Send func(argument string) (content, reply string)
	// Facts, if not empty, is the listing sent in response to MLSD.
	Facts string
}

// browse handles a directory navigation or listing command.
func (v *visit) browse(command, argument string) {
	switch command {
	case "PWD":
		resolved, _ := filepath.EvalSymlinks(v.path(""))
		v.say("257 %q", resolved)
	case "CWD":
		if info, err := os.Stat(v.path(argument)); err != nil || !info.IsDir() {
			v.say("550 no folder")
			return
		}
		v.folder = v.path(argument)
		v.say("250 there")
	case "LIST":
		v.list(argument)
	case "MLSD":
		if facts := v.server.Listing.Facts; facts != "" {
			v.sendListing(facts, "226 done")
			return
		}
		fallthrough
	default:
		v.say("502 unknown")
	}
}

func (v *visit) list(argument string) {
	send := v.server.Listing.Send
	if send == nil {
		send = v.longFormat
	}
	v.sendListing(send(argument))
}

func (v *visit) sendListing(content, reply string) {
	v.say("150 coming")
	if c, err := v.data.Accept(); err == nil {
		_, _ = io.WriteString(c, content) // the client notices
		_ = c.Close()
	}
	if reply == "" {
		_ = v.text.Close()
		return
	}
	v.say("%s", reply)
}

// longFormat lists the current folder as ls -l does.
func (v *visit) longFormat(string) (content, reply string) {
	entries, err := os.ReadDir(v.path(""))
	if err != nil {
		return "", "451 failed"
	}
	var lines strings.Builder
	for _, entry := range entries {
		if info, err := entry.Info(); err == nil {
			mode := strings.Replace(info.Mode().String(), "L", "l", 1) // as ls marks a link
			fmt.Fprintf(&lines, "%s 1 ftp ftp %8d %s %s\r\n", mode, info.Size(), info.ModTime().UTC().Format("Jan _2  2006"), info.Name())
		}
	}
	return lines.String(), "226 done"
}
