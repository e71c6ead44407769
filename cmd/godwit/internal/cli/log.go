package cli

import (
	"io"
	"log"
	"log/slog"
	"strings"

	"github.com/spf13/cobra"
)

// logLevels maps --log-level values to slog levels.
var logLevels = map[string]slog.Level{
	"debug": slog.LevelDebug,
	"info":  slog.LevelInfo,
	"warn":  slog.LevelWarn,
	"error": slog.LevelError,
}

// AddLogLevel adds the --log-level flag, which selects the level for [NewLogger].
func AddLogLevel(cmd *cobra.Command, value *string, preset, usage string) {
	*value = preset
	AddWord(cmd, value, "log-level", "", usage, "debug", "info", "warn", "error")
}

// NewLogger returns a logger that writes text if w is a terminal and JSON otherwise. It also redirects the standard
// logger, which libraries use, to the new logger.
func NewLogger(w io.Writer, level string) *slog.Logger {
	options := &slog.HandlerOptions{Level: logLevels[level]}
	var handler slog.Handler = slog.NewJSONHandler(w, options)
	if IsTerminal(w) {
		handler = slog.NewTextHandler(w, options)
	}
	logger := slog.New(handler)
	log.SetOutput(libraryLog{logger})
	return logger
}

// SilenceLibraries discards the output of libraries that use the standard logger.
func SilenceLibraries() {
	log.SetFlags(0)
	log.SetOutput(io.Discard)
}

// libraryLog forwards the standard logger's output at debug level. Each Write receives one line.
type libraryLog struct{ log *slog.Logger }

// Write logs p up to its first double quote. The rest is dropped because quoted text may come from a remote host.
func (l libraryLog) Write(p []byte) (int, error) {
	text, _, _ := strings.Cut(string(p), `"`)
	l.log.Debug("third-party log message", slog.String("text", Printable(strings.TrimSpace(text))))
	return len(p), nil
}
