package background

import (
	"errors"
	"io"
	"os"
)

// maxLog is the size in bytes at which the log is rotated.
const maxLog = 1 << 20

// LogPath returns the path of the log file for workers and their shell commands.
func (f Folder) LogPath() string { return f.path("log") }

// openLog opens the log for appending, and rotates it if it is full.
func (f Folder) openLog() (*os.File, error) {
	log, err := os.OpenFile(f.LogPath(), os.O_RDWR|os.O_APPEND|os.O_CREATE, 0o600)
	if err == nil {
		f.trimLog(log)
	}
	return log, err
}

// trimLog rotates a full log by copying its tail to log.1. It truncates the file instead of renaming it, because other
// workers and shell commands have it open.
func (f Folder) trimLog(log *os.File) {
	info, err := log.Stat()
	if err != nil || info.Size() < maxLog {
		return
	}
	end, err := io.ReadAll(io.NewSectionReader(log, info.Size()-maxLog, maxLog))
	_ = errors.Join(err, os.WriteFile(f.LogPath()+".1", end, 0o600), log.Truncate(0)) // there is nowhere to report an error
}

// TrimLog rotates the log if it is full, which keeps log and log.1 at about 1 MiB each.
func (f Folder) TrimLog() {
	if info, err := os.Stat(f.LogPath()); err != nil || info.Size() < maxLog {
		return
	}
	if log, err := f.openLog(); err == nil {
		_ = log.Close() // nothing was written
	}
}
