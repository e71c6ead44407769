package proxy

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"golang.org/x/time/rate"
)

// Scope distinguishes records of the state store from all other objects.
type Scope string

// Possible scopes. The empty Scope matches both state records and other objects.
const (
	State Scope = "state"
	Data  Scope = "data"
)

// Action is the fault that is injected into a call.
type Action string

const (
	// Pass injects no fault. Delay still applies.
	Pass Action = ""
	// Refuse responds with Status and Code. If After is set, the server executes the call first;
	// otherwise the call is not forwarded. With a Status of 200, the error is in the body, as can
	// happen with CompleteMultipartUpload.
	Refuse Action = "refuse"
	// Lose forwards the call and closes the connection without a response.
	Lose Action = "lose"
	// Drop closes the connection without forwarding the call.
	Drop Action = "drop"
	// Hang withholds the response until the client gives up. The call is forwarded only if After is
	// set.
	Hang Action = "hang"
	// Truncate forwards the call and ends the response in the middle of its body.
	Truncate Action = "truncate"
	// Duplicate forwards the call and responds normally. If the call is a PUT, the proxy replays it as soon as another
	// call has written the same key.
	Duplicate Action = "duplicate"
)

// Rule selects calls and the fault to inject into them. Its zero value matches all calls and
// changes nothing.
type Rule struct {
	// Node restricts the rule to calls from one node; "" matches all nodes. Ops restricts it to the given operations,
	// named as in history.Store; an empty list matches all.
	Node  string
	Ops   []string
	Scope Scope
	// Key restricts the rule to object keys that contain this substring.
	Key string
	// Nth restricts the fault to the nth matching call, counted from 1; 0 means any call. Chance is
	// the probability of the fault for a matching call; 0 means always.
	Nth    int
	Chance float64
	// Limit simulates rate limiting: the first Limit matching calls per second pass, and only the rest get the fault.
	// If it is 0, no call is exempt.
	Limit int

	Do Action
	// After makes Refuse and Hang forward the call to the server before they inject the fault.
	After bool
	// Status is 503 by default. Code defaults to S3's error code for the status.
	Status int
	Code   string
	// Delay is the time before a call is forwarded.
	Delay Delay
	// Then is called when the fault is injected, after any response from the server but before the client gets its
	// response. The call is blocked until Then returns.
	Then func()
}

// Delay is a range from which a random delay is chosen for each call.
type Delay struct{ Min, Max time.Duration }

// at returns the delay for a random number in [0, 1).
func (d Delay) at(random float64) time.Duration {
	return d.Min + time.Duration(random*float64(max(d.Max-d.Min, 0)))
}

// live is an active rule with its count of matching calls.
type live struct {
	Rule
	matched int
	// limiter is nil unless the rule has a Limit.
	limiter *rate.Limiter
}

// applies reports whether the rule's fault should be injected into a call, and counts the call if it matches. chance is
// a random number in [0, 1).
func (l *live) applies(c *call, chance float64) bool {
	if (l.Node != "" && l.Node != c.node) || (len(l.Ops) > 0 && !slices.Contains(l.Ops, c.seen.Op)) || (l.Scope != "" && (l.Scope == State) != c.seen.Record) {
		return false
	}
	if !strings.Contains(c.seen.Key, l.Key) {
		return false
	}
	l.matched++
	if l.limiter != nil && l.limiter.Allow() {
		return false
	}
	return (l.Nth == 0 || l.matched == l.Nth) && (l.Chance == 0 || chance < l.Chance)
}

// codes maps HTTP statuses to the default S3 error codes for rules without a Code.
var codes = map[int]string{
	409: "ConditionalRequestConflict",
	412: "PreconditionFailed",
	429: "TooManyRequests",
	503: "SlowDown",
}

// refusal returns the HTTP status and S3 error code of a rule's error response.
func (r *Rule) refusal() (status int, code string) {
	status = cmp.Or(r.Status, 503)
	return status, cmp.Or(r.Code, codes[status], "InternalError")
}
