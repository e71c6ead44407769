package login

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"syscall"

	"golang.org/x/term"

	"godwit/cmd/godwit/internal/cli"
)

// Ask prompts for a secret on the terminal without echoing it. It returns "" if standard input is not a terminal, and
// context.Canceled if the user interrupts the command.
func Ask(a *cli.App, prompt string) (string, error) {
	keyboard, ok := a.Stdin.(*os.File)
	if !ok || !cli.IsTerminal(keyboard) {
		return "", nil
	}
	fd := int(keyboard.Fd())
	state, err := term.GetState(fd)
	if err != nil {
		return "", cli.Unreadable("the terminal", err)
	}
	interrupted, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	fmt.Fprintf(a.Stderr, "%s: ", cli.Printable(prompt))
	defer fmt.Fprintln(a.Stderr)
	var secret []byte
	done := make(chan error, 1)
	go func() {
		var err error
		secret, err = term.ReadPassword(fd)
		done <- err
	}()
	select {
	case <-interrupted.Done():
		_ = term.Restore(fd, state) // the command exits either way
		return "", context.Canceled
	case err := <-done:
		if err != nil {
			return "", cli.Unreadable("the terminal", err)
		}
		return string(secret), nil
	}
}
