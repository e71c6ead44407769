package link

import (
	"fmt"
	"strings"
	"time"

	"godwit/transfer"
	"godwit/transfer/request"
)

// Class is the cost class of a link.
type Class string

// Class values.
const (
	// Free links have no restrictions.
	Free Class = "free"
	// Metered links block transfers with the cost policy UNRESTRICTED_ONLY. They delay other transfers while the data
	// budget is being used too quickly to last the whole period.
	Metered Class = "metered"
	// Expensive links may be used only by transfers with the cost policy ALWAYS.
	Expensive Class = "expensive"
)

// Link is a network connection whose limits are shared by all transfers that use it.
type Link struct {
	// Name is the link's name. It is empty for the link that represents the node's own limits.
	Name string
	// Rates holds the maximum rates, which apply regardless of the schedule.
	Rates     Rates
	Timetable Timetable
	// Location is the time zone for Timetable and Budget.
	Location *time.Location
	Class    Class
	Budget   Budget
	// Price is the cost per GB (10⁹ bytes). It is used only for display.
	Price float64
	// Hosts lists the hosts that are reached over this link, as names or as *.example.com for all
	// subdomains. A link without hosts applies to all hosts that no other link names.
	Hosts []string
}

// RatesAt returns the link's rate limits at time now. If opened is true, the schedule is ignored because a user has
// overridden it; see [Opening].
func (l *Link) RatesAt(now time.Time, opened bool) Rates {
	if opened {
		return l.Rates
	}
	return l.Rates.capped(l.Timetable.At(now.In(l.Location)))
}

// Query is the input of Decide.
type Query struct {
	Now       time.Time
	Direction request.Direction
	Cost      request.CostPolicy
	Usage     Usage
	// OpenUntil is when the link's most recent manual override expires; see [Opening].
	OpenUntil time.Time
}

// Decision specifies whether a transfer may use a link.
type Decision struct {
	// Pause is the reason the transfer must wait, or "" if it may run.
	Pause transfer.PauseReason
	// Until is when the transfer may resume, or zero if that does not depend on time. Message
	// explains the decision.
	Until   time.Time
	Message string
}

// These thresholds compare the used fraction of the budget with the elapsed fraction of the period.
// A transfer pauses when usage is ahead by pauseAhead, and resumes when that lead has fallen to
// resumeAhead.
const (
	pauseAhead  = 0.10
	resumeAhead = 0.09
)

// Decide returns whether a transfer may use the link now.
func (l *Link) Decide(q Query) Decision {
	now := q.Now.In(l.Location)
	start, end := l.Budget.Current(q.Usage, now)
	used := q.Usage.Bytes(start)
	opened := q.OpenUntil.After(now)
	switch {
	case !opened && l.Timetable.At(now).Of(q.Direction) == 0:
		return l.wait(now, transfer.PauseSystemPolicy, l.Timetable.NextOpen(now, q.Direction), "is closed")
	case l.Budget.Limited() && used >= l.Budget.Bytes:
		return l.wait(now, transfer.PauseCostedNetwork, end, "has exhausted its data budget")
	case opened || q.Cost == request.CostAlways:
		return Decision{}
	case l.Class == Expensive:
		return l.wait(now, transfer.PauseCostedNetwork, time.Time{}, "is marked expensive and requires cost policy \"always\"")
	case l.Class == Metered && q.Cost == request.CostUnrestrictedOnly:
		return l.wait(now, transfer.PauseCostedNetwork, time.Time{}, "is metered, but the cost policy is unrestricted-only")
	case l.Budget.Limited() && used >= l.Budget.unreserved():
		return l.wait(now, transfer.PauseCostedNetwork, end, "has only its reserved data budget left, which requires cost policy \"always\"")
	case l.Class == Metered && l.Budget.Limited():
		return l.pace(now, start, end, float64(used)/float64(l.Budget.Bytes))
	}
	return Decision{}
}

// AvoidsMetered reports whether a transfer must wait while the machine is on a metered connection.
func AvoidsMetered(spec *request.Spec) bool {
	local := spec.Source.Scheme().IsLocal() && spec.Destination.Scheme().IsLocal()
	return spec.Cost == request.CostUnrestrictedOnly && !local
}

// OnMeteredConnection returns the decision for a transfer that waits because of [AvoidsMetered].
func OnMeteredConnection() Decision {
	return Decision{
		Pause:   transfer.PauseCostedNetwork,
		Message: "NetworkManager reports a metered connection, but the cost policy is unrestricted-only",
	}
}

// pace delays transfers while the budget is being consumed ahead of schedule.
func (l *Link) pace(now, start, end time.Time, used float64) Decision {
	period := end.Sub(start)
	if used <= float64(max(now.Sub(start), 0))/float64(period)+pauseAhead {
		return Decision{}
	}
	until := start.Add(time.Duration((used - resumeAhead) * float64(period))).Truncate(time.Second).Add(time.Second)
	return l.wait(now, transfer.PauseCostedNetwork, until, "is using its data budget too quickly")
}

func (l *Link) wait(now time.Time, reason transfer.PauseReason, until time.Time, why string) Decision {
	words := fmt.Sprintf("network link %s %s", l.Name, why)
	if l.Name == "" {
		words = "this node " + why
	}
	if !until.IsZero() {
		words += ", until " + FormatTime(now, until.In(l.Location))
	}
	return Decision{reason, until, words}
}

// FormatTime formats a time for users, with the day unless it is today.
func FormatTime(now, t time.Time) string {
	if now.YearDay() == t.YearDay() && now.Year() == t.Year() {
		return t.Format("15:04 MST")
	}
	return t.Format("Mon 2 Jan 15:04 MST")
}

// Find returns the link with the most specific pattern that matches host, or nil if there is none.
func Find(links []*Link, host string) *Link {
	var found *Link
	best := -1
	for _, l := range links {
		if n := l.matches(strings.ToLower(host)); n > best {
			found = l
			best = n
		}
	}
	return found
}

// matches returns how specifically the link applies to host: the length of its longest matching pattern, 0 if the link
// has no patterns and so applies to any host, or -1 if it does not apply.
func (l *Link) matches(host string) int {
	if len(l.Hosts) == 0 {
		return 0
	}
	best := -1
	for _, pattern := range l.Hosts {
		suffix, wild := strings.CutPrefix(strings.ToLower(pattern), "*")
		if host == suffix || (wild && strings.HasSuffix(host, suffix)) {
			best = max(best, len(pattern))
		}
	}
	return best
}
