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

// notifyTimeout bounds the program that shows a notification.
const notifyTimeout = 10 * time.Second

// withNotices also logs the notifications of the channel "log", which are below the level of a worker's log.
type withNotices struct{ slog.Handler }

func (withNotices) Enabled(_ context.Context, level slog.Level) bool { return level >= slog.LevelInfo }

func (h withNotices) Handle(ctx context.Context, r slog.Record) error {
	if r.Message != "notification" && !h.Handler.Enabled(ctx, r.Level) {
		return nil
	}
	return h.Handler.Handle(ctx, r)
}

// tell logs a text. It also shows it, if the ticket asks for that.
func (k *worker) tell(ctx context.Context, t *background.Ticket, text string) {
	k.log("%s", text)
	if t.Notify {
		k.show(ctx, text)
	}
}

// show shows a desktop notification, if the text is not empty and the system has a program for that.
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

// notification returns the command that shows a text. A server chooses file names and messages, so the text is
// an argument after "--", and is never read as a script, an option or markup.
func notification(system, text string) []string {
	if system == "darwin" {
		return []string{"osascript", "-e", "on run argv", "-e", `display notification (item 1 of argv) with title "godwit"`, "-e", "end run", "--", text}
	}
	plain := strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;", `\`, `\\`)
	return []string{"notify-send", "--app-name=godwit", "--", "godwit", plain.Replace(text)}
}
