package admin

import (
	"cmp"
	"context"
	"errors"
	"io"
	"time"

	"github.com/spf13/cobra"

	"godwit/client"
	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/session"
	"godwit/node/config"
)

// healthTimeout is how long the servers may take to respond.
const healthTimeout = 5 * time.Second

// defaultServer is the default API address of a node on this machine.
const defaultServer = "http://" + config.DefaultAPIAddr

// NewHealth returns the "health" command, which checks whether servers are ready.
func NewHealth(a *cli.App) *cobra.Command {
	var t session.Target
	timeout := healthTimeout
	cmd := &cobra.Command{
		Use:   "health",
		Short: "Check whether servers are ready",
		Long: `Check whether each server is ready; the default server is ` + defaultServer + `. The exit code
is 0 if all are ready, 6 if a server does not respond, and 1 if a server is starting, draining or
stopping. Use this command as the health check of a container. For the health of the whole cluster
and its state store, run 'godwit status'.`,
		Example: `  godwit health
  godwit health --server https://10.0.0.1:7480,https://10.0.0.2:7480 --tls-ca ca.pem`,
		Args: cli.Arguments(0, 0),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if len(t.Servers) == 0 {
				t.Servers = []string{defaultServer}
			}
			return t.With(cmd.Context(), a, func(s *session.Session) error { return health(cmd.Context(), a, s, timeout) })
		},
	}
	t.AddServers(cmd)
	cmd.Flags().Var(cli.TimeoutValue(&timeout), "timeout", "timeout for each request")
	a.AddOutput(cmd)
	return cmd
}

// serverHealth is the JSON output for one server.
type serverHealth struct {
	Server string `json:"server"`
	Ready  bool   `json:"ready"`
	// Code and Reason explain why the server is not ready.
	Code   string `json:"code,omitempty"`
	Reason string `json:"reason,omitempty"`
}

func health(ctx context.Context, a *cli.App, s *session.Session, timeout time.Duration) error {
	bounded, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	found := s.Health(bounded)
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	rows := make([]serverHealth, len(found))
	for i, h := range found {
		rows[i] = serverHealth{Server: h.Server, Ready: h.Err == nil}
		if h.Err != nil {
			rows[i].Code = h.Err.Code
			rows[i].Reason = h.Err.Message
		}
		if errors.Is(bounded.Err(), context.DeadlineExceeded) && rows[i].Code == client.CodeUnreachable {
			rows[i].Reason = "server did not respond within " + timeout.String()
		}
	}
	if err := printHealth(a, rows); err != nil {
		return err
	}
	return worstHealth(rows)
}

// worstHealth returns the most important failure, or nil. A server that does not respond is worse than a
// server that is not ready.
func worstHealth(rows []serverHealth) error {
	var out error
	for _, row := range rows {
		err := &cli.Error{Code: row.Code, Message: row.Server + ": " + row.Reason}
		switch {
		case row.Ready:
		case row.Code != client.CodeNotReady:
			return err
		case out == nil:
			out = err
		}
	}
	return out
}

func printHealth(a *cli.App, rows []serverHealth) error {
	return a.Print(map[string]any{"servers": rows}, func(w io.Writer) {
		tb := &cli.TextTable{}
		for _, row := range rows {
			tb.Add(row.Server, cmp.Or(row.Code, "ready"))
		}
		tb.Print(w)
	})
}
