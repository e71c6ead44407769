package worker

import (
	"context"
	"errors"
	"log/slog"
	"os/exec"
	"runtime"
	"strings"
	"time"

	"godwit/cmd/godwit/internal/cli"
	"godwit/node/background"
)

// notifyTimeout limits how long the desktop notification program may run.
const notifyTimeout = 10 * time.Second

// withNotices is a log handler that always passes through notifications for the "log" channel, even though they are
// below the worker's log level.
type withNotices struct{ slog.Handler }

func (withNotices) Enabled(_ context.Context, level slog.Level) bool { return level >= slog.LevelInfo }

func (h withNotices) Handle(ctx context.Context, r slog.Record) error {
	if r.Message != "notification" && !h.Handler.Enabled(ctx, r.Level) {
		return nil
	}
	return h.Handler.Handle(ctx, r)
}

// tell logs text, and also shows it as a desktop notification if the ticket requests that.
func (k *worker) tell(ctx context.Context, t *background.Ticket, text string) {
	k.log("%s", text)
	if t.Notify {
		k.show(ctx, text)
	}
}

// show displays text as a desktop notification. It does nothing if text is empty or no notification program is
// installed.
func (k *worker) show(ctx context.Context, text string) {
	if text == "" {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, notifyTimeout)
	defer cancel()
	words := notification(runtime.GOOS, cli.Printable(text))
	if err := exec.CommandContext(ctx, words[0], words[1:]...).Run(); err != nil && !errors.Is(err, exec.ErrNotFound) {
		k.log("%s failed to show notification: %v", words[0], err)
	}
}

// notification returns the command that displays text. File names and messages come from servers and are untrusted, so
// the text is passed as an argument after "--" and is never interpreted as a script, an option or markup.
func notification(system, text string) []string {
	if system == "darwin" {
		return []string{"osascript", "-e", "on run argv", "-e", `display notification (item 1 of argv) with title "godwit"`, "-e", "end run", "--", text}
	}
	plain := strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;", `\`, `\\`)
	return []string{"notify-send", "--app-name=godwit", "--", "godwit", plain.Replace(text)}
}
