package admission

import (
	"time"

	"godwit/transfer/link"
)

// LinkStatus is the current state of a link.
type LinkStatus struct {
	*link.Link
	// Now holds the current rates. A rate of 0 means transfers are paused.
	Now link.Rates
	// Used is the number of budget bytes used between Start and End.
	Used       int64
	Start, End time.Time
	Openings   []link.Opening
}

// List returns the named links of the node, sorted by name.
func (l *Links) List() []LinkStatus {
	now := l.current.Load()
	if now == nil {
		return nil
	}
	out := make([]LinkStatus, 0, len(now.all))
	for _, one := range now.all {
		out = append(out, now.byName[one.Name].status(l.Now()))
	}
	return out
}

func (p *linkState) status(now time.Time) LinkStatus {
	usage, open := p.account.usage()
	start, end := p.Budget.Current(usage, now.In(p.Location))
	return LinkStatus{
		Link:     p.Link,
		Now:      p.RatesAt(now, open.After(now)),
		Used:     usage.Bytes(start),
		Start:    start,
		End:      end,
		Openings: p.account.overrides(),
	}
}
