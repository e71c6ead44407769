package admission

import (
	"maps"
	"strings"
	"sync"
	"time"

	"godwit/transfer"
	"godwit/transfer/link"
	"godwit/transfer/namespace"
	"godwit/transfer/request"
)

// The transfers of one command can share a combined rate limit (--total-rate). It is implemented as a virtual network link that
// only those transfers use. The link's name encodes the rate schedule, so any node can enforce it without further state.

const (
	// totalPrefix is the name prefix of total rate limits. Configured link names cannot contain spaces.
	totalPrefix = "total "
	// totalRateTTL is how long a total rate limit is cached after its last use.
	totalRateTTL = time.Minute
)

// totalName returns the name of the limiter for a transfer's --total-rate flag, or "" if the flag is not set.
func totalName(spec *request.Spec) string {
	if spec.TotalRate == "" {
		return ""
	}
	return totalPrefix + namespace.Of(spec.ID) + "/" + spec.TotalRateKey + " " + spec.TotalRate
}

// IsTotalRate reports whether the named bandwidth limit was created by the --total-rate flag.
func IsTotalRate(name string) bool { return strings.HasPrefix(name, totalPrefix) }

// totalRates caches recently used total rate limits.
type totalRates struct {
	mu     sync.Mutex
	byName map[string]*totalRate
	swept  time.Time
}

type totalRate struct {
	*linkState
	used time.Time
}

// totalRateLink returns the limiter for the named --total-rate limit, creating it if necessary. It returns nil for other names.
func (l *Links) totalRateLink(name string) *linkState {
	if !IsTotalRate(name) {
		return nil
	}
	t := &l.totals
	now := time.Now()
	t.mu.Lock()
	defer t.mu.Unlock()
	if now.Sub(t.swept) > totalRateTTL {
		maps.DeleteFunc(t.byName, func(_ string, r *totalRate) bool { return now.Sub(r.used) > totalRateTTL })
		t.swept = now
	}
	r := t.byName[name]
	if r == nil {
		_, text, _ := strings.Cut(name[len(totalPrefix):], " ")
		table, err := link.ParseTimetable(text)
		if err != nil {
			return nil // the API rejects invalid rates
		}
		one := &link.Link{
			Name:      name,
			Timetable: table,
			Rates:     link.Rates{Down: link.Unlimited, Up: link.Unlimited},
			Location:  time.Local,
			Class:     link.Free,
		}
		r = &totalRate{linkState: &linkState{Link: one, account: &bandwidthAccount{}, now: l.Now}}
		t.byName[name] = r
	}
	r.used = now
	return r.linkState
}

// decideTotal reports whether a transfer's --total-rate schedule pauses it, and until when.
func (l *Links) decideTotal(spec *request.Spec) link.Decision {
	total := l.totalRateLink(totalName(spec))
	if total == nil {
		return link.Decision{}
	}
	now := l.Now().In(total.Location)
	if total.Timetable.At(now).Of(spec.Direction) > 0 {
		return link.Decision{}
	}
	d := link.Decision{
		Pause:   transfer.PauseSystemPolicy,
		Until:   total.Timetable.NextOpen(now, spec.Direction),
		Message: "paused by the --total-rate schedule",
	}
	if !d.Until.IsZero() {
		d.Message += " until " + link.FormatTime(now, d.Until)
	}
	return d
}
