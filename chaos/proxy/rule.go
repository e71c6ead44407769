package proxy

import (
	"cmp"
	"slices"
	"time"

	"golang.org/x/time/rate"
)

// Scope tells records of the state store from all other objects.
type Scope string

// The scopes; "" is both.
const (
	State Scope = "state"
	Data  Scope = "data"
)

// Action is what goes wrong with a call.
type Action string

const (
	// Pass does nothing to it, but see Delay.
	Pass Action = ""
	// Refuse answers with Status and Code, without asking the server, or, if
	// After, when it has done it. A Status of 200 comes with an error in the body,
	// as that of CompleteMultipartUpload may.
	Refuse Action = "refuse"
	// Lose has it done, and closes the connection without an answer.
	Lose Action = "lose"
	// Drop closes the connection without asking the server.
	Drop Action = "drop"
	// Hang neither has it done nor answers, or, if After, has it done and does not
	// answer, until the client has given up.
	Hang Action = "hang"
	// Truncate has it done, and ends the answer in the middle of its body.
	Truncate Action = "truncate"
	// Duplicate has it done and answers. It sends a copy of a PUT again as soon as
	// somebody has written that key once more.
	Duplicate Action = "duplicate"
)

// Rule says which calls go wrong, and how. Its zero value matches all calls
// and changes nothing.
type Rule struct {
	// Node is the one whose calls match, "" is all. Ops are the operations that do, as
	// history.Store names them; none is all.
	Node  string
	Ops   []string
	Scope Scope
	// Nth is the only matching call that is struck, from 1; 0 is any. Chance is
	// how probable it is that a matching call is struck; 0 is certain.
	Nth    int
	Chance float64
	// Limit is how many matching calls per second pass before further ones are struck; 0 is none.
	Limit int

	Do Action
	// After: see Refuse and Hang.
	After bool
	// Status is 503 by default, Code that which S3 has for the status.
	Status int
	Code   string
	// Delay passes before a call is forwarded.
	Delay Delay
	// Then is called when the fault strikes: after the server has answered, where it
	// is asked, and before the client is told. It holds the call while it runs.
	Then func()
}

// Delay is a time that is chosen at random between Min and Max for each call.
type Delay struct{ Min, Max time.Duration }

// at returns the delay for a random number in [0, 1).
func (d Delay) at(random float64) time.Duration {
	return d.Min + time.Duration(random*float64(max(d.Max-d.Min, 0)))
}

// live is a rule that is set, with how many calls it has met.
type live struct {
	Rule
	matched int
	// limiter is nil without a Limit.
	limiter *rate.Limiter
}

// strikes counts a call if it matches, and decides; chance is in [0, 1).
func (l *live) strikes(c *call, chance float64) bool {
	if l.Node != "" && l.Node != c.node || len(l.Ops) > 0 && !slices.Contains(l.Ops, c.seen.Op) || l.Scope != "" && (l.Scope == State) != c.seen.Record {
		return false
	}
	l.matched++
	if l.limiter != nil && l.limiter.Allow() {
		return false
	}
	return (l.Nth == 0 || l.matched == l.Nth) && (l.Chance == 0 || chance < l.Chance)
}

// codes are S3's words for what a refusal without a Code says.
var codes = map[int]string{
	409: "ConditionalRequestConflict", 412: "PreconditionFailed", 429: "TooManyRequests", 503: "SlowDown",
}

// refusal is the status and the code that a rule answers with.
func (r *Rule) refusal() (status int, code string) {
	status = cmp.Or(r.Status, 503)
	return status, cmp.Or(r.Code, codes[status], "InternalError")
}
