package task

import (
	"fmt"
	"strings"

	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
)

// Refusals collects the members for which an attempt of a Submit could not create a transfer.
type Refusals struct {
	count int
	// member and cause belong to the refusal that decides whether the task is retried.
	member string
	cause  *errcode.Error
	// lines has a line for each refusal, as far as the output of an attempt has room.
	lines strings.Builder
}

// Add notes why the transfer for a member was refused.
func (r *Refusals) Add(member string, err *errcode.Error) {
	ns, id := namespace.Split(member)
	r.count++
	// A permanent refusal must not end the task while a later attempt could create another transfer.
	if r.cause == nil || (isPermanent(Submit, r.cause) && !isPermanent(Submit, err)) {
		r.member = id
		r.cause = err
	}
	if r.lines.Len() < maxOutput {
		fmt.Fprintf(&r.lines, "\n%s: %s", id, namespace.PlainError(ns, err).Text())
	}
}

// Err returns the error of the attempt, nil if no transfer was refused.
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

// Output returns the output of an attempt that has created some number of transfers.
func (r *Refusals) Output(created int) string {
	if r.count == 0 {
		return fmt.Sprintf("%d transfers created", created)
	}
	return fmt.Sprintf("%d transfers created, %d rejected%s", created, r.count, r.lines.String())
}
