package task

import (
	"fmt"
	"strings"

	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
)

// Refusals collects the members for which a Submit attempt could not create a transfer.
type Refusals struct {
	count int
	// member and cause identify the most significant rejection, which is reported as the attempt's error and determines
	// whether the task is retried.
	member string
	cause  *errcode.Error
	// lines holds one line per rejection, up to the size limit for an attempt's output.
	lines strings.Builder
}

// Add records why a member's transfer was rejected.
func (r *Refusals) Add(member string, err *errcode.Error) {
	ns, id := namespace.Split(member)
	r.count++
	// Prefer a temporary error over a permanent one, so that the task is retried as long as any transfer could still be
	// created.
	if r.cause == nil || (isPermanent(Submit, r.cause) && !isPermanent(Submit, err)) {
		r.member = id
		r.cause = err
	}
	if r.lines.Len() < maxOutput {
		fmt.Fprintf(&r.lines, "\n%s: %s", id, namespace.PlainError(ns, err).Text())
	}
}

// Err returns the attempt's error, or nil if no transfer was rejected.
func (r *Refusals) Err() *errcode.Error {
	if r.cause == nil {
		return nil
	}
	err := *r.cause
	members := "member " + r.member
	if r.count > 1 {
		members = fmt.Sprintf("%d members, such as %s", r.count, r.member)
	}
	err.Message = fmt.Sprintf("failed to create a transfer for %s: %s", members, err.Message)
	return &err
}

// Output returns the attempt's output, given the number of transfers that it created.
func (r *Refusals) Output(created int) string {
	if r.count == 0 {
		return fmt.Sprintf("%d transfers created", created)
	}
	return fmt.Sprintf("%d transfers created, %d rejected%s", created, r.count, r.lines.String())
}
