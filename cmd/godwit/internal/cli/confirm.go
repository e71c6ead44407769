package cli

import (
	"bufio"
	"context"
	"fmt"
	"strings"

	"godwit/client"
	"godwit/internal/panics"
)

// Confirm asks a yes/no question and returns nil if the user agrees. Otherwise it returns an error with declined as its
// message.
func (a *App) Confirm(ctx context.Context, question, declined string) error {
	fmt.Fprintf(a.Stderr, "%s [y/N] ", question)
	answered := panics.Start(ctx, func() error {
		line, _ := bufio.NewReader(a.Stdin).ReadString('\n') // no answer means no
		if answer := strings.ToLower(strings.TrimSpace(line)); answer == "y" || answer == "yes" {
			return nil
		}
		return WithoutCode(&Error{Code: client.CodeCanceled, Message: declined})
	})
	select {
	case err := <-answered:
		return err
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}
