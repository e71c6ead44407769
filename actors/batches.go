package actors

import (
	"context"
	"strings"

	"godwit/actors/record"
	"godwit/transfer/link"
	"godwit/transfer/namespace"
	"godwit/transfer/request"
)

// restriction returns why files of a sync with this template must not be copied now, "" if they may.
func (c *Config) restriction(t *request.Spec) string {
	if c.Shortage != nil {
		if why := c.Shortage(t); why != "" {
			return why
		}
	}
	if d := link.DecideOwn(t, c.Links.Now()); d.Pause != "" {
		return d.Message
	}
	if d := c.Links.Decide(t.Server().Host(), t); d.Pause != "" {
		return d.Message
	}
	return ""
}

// childEngine implements [children.Engine].
type childEngine struct{ *System }

// Start implements [children.Engine].
func (l childEngine) Start(ctx context.Context, spec request.Spec, replace bool) (*record.Snapshot, bool, error) {
	return l.intake.CreateAccepted(ctx, spec, true, replace)
}

// prefixPage is how many transfers WithPrefix lists at a time.
const prefixPage = 500

// WithPrefix implements [children.Engine].
func (l childEngine) WithPrefix(ctx context.Context, prefix string) (ids []string, err error) {
	for q := (Query{Namespace: namespace.Of(prefix), Search: namespace.Plain(prefix), Brief: true, Limit: prefixPage}); ; {
		page, err := l.List(ctx, q)
		if err != nil {
			return ids, err
		}
		for _, snap := range page.Transfers {
			if id := snap.State.Spec.ID; strings.HasPrefix(id, prefix) {
				ids = append(ids, id)
			}
		}
		if page.Next == nil {
			return ids, nil
		}
		q.After = *page.Next
	}
}
