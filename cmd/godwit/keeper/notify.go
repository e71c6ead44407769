package keeper

import (
	"context"
	"errors"
	"os/exec"
	"runtime"
	"strings"
	"time"

	"godwit/cmd/godwit/cli"
)

// notifyTimeout bounds the program that shows a notification.
const notifyTimeout = 10 * time.Second

// notify shows a desktop notification, if the system has a program for that.
func (k *keeper) notify(ctx context.Context, text string) {
	ctx, cancel := context.WithTimeout(ctx, notifyTimeout)
	defer cancel()
	words := notification(runtime.GOOS, cli.Printable(text))
	if err := exec.CommandContext(ctx, words[0], words[1:]...).Run(); err != nil && !errors.Is(err, exec.ErrNotFound) {
		k.log("%s has shown no notification: %v", words[0], err)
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
