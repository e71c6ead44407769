package godwit

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"slices"
	"strings"

	"godwit/client"
	"godwit/internal/journal"
	pb "godwit/protos/godwit/v1"
)

// An ID that this package chooses has idLength characters, and begins with a hash of the paths of its call. The hash
// covers nothing else, because others can read an ID, and could test guesses of a password.
const (
	idLength     = 26
	idHashLength = 8
)

// chooseID chooses the ID for a call without one, and passes it to start. The group is nil for a single transfer.
// An earlier ID is only a guess: the node decides whether the requests are equal.
func (m *Manager) chooseID(ctx context.Context, group any, rs []Request, start func(id string) error) error {
	arguments := []any{group}
	paths := []any{group == nil}
	uploads := false
	for _, r := range rs {
		r.Edit = nil
		arguments = append(arguments, r)
		paths = append(paths, r.Path)
		uploads = uploads || r.Upload || len(r.Form) > 0
	}
	hash := journal.Digest(paths)[:idHashLength]
	newID := func() string { return (hash + rand.Text())[:idLength] }
	err := m.journal.Run(arguments, newID, start)
	if client.CodeOf(err) == "id.conflict" { // for example, the file of an interrupted upload has changed since
		err = m.journal.Run(arguments, newID, start)
	}
	// If an equal call has returned, or has used a service, the journal lacks its ID, and its unfinished downloads make the
	// node refuse this call. Only those are looked for: a second upload is other work, and a finished download may be old.
	if uploads || len(rs) == 0 || !slices.Contains([]string{"dest.busy", "dest.exists", "id.conflict"}, client.CodeOf(err)) {
		return err
	}
	if id := m.unfinishedID(ctx, hash, rs[0].ID != ""); id != "" {
		if again := start(id); again == nil || isInterruption(again) {
			return again
		}
	}
	return err
}

// unfinishedID returns the latest ID that begins with a hash and has an unfinished transfer, or "".
func (m *Manager) unfinishedID(ctx context.Context, hash string, membersHaveIDs bool) string {
	statuses := []pb.Transfer_Status{pb.Transfer_IDLE, pb.Transfer_QUEUED, pb.Transfer_RUNNING, pb.Transfer_PAUSED}
	filter := &pb.ListTransfersRequest{Statuses: statuses, NewestFirst: true}
	if !membersHaveIDs {
		filter.Search = hash
	}
	for t, err := range m.client.List(ctx, filter) {
		if err != nil {
			break // the caller reports its refusal
		}
		if id := cmp.Or(t.GetCompletionGroup(), t.GetId()); strings.HasPrefix(id, hash) && len(id) >= idLength {
			return id[:idLength]
		}
	}
	return ""
}

// isInterruption reports whether a call failed without learning its result.
func isInterruption(err error) bool {
	e, ok := errors.AsType[*client.Error](err)
	return ok && (e.Retryable || e.Code == client.CodeInterrupted || e.Code == client.CodeUnreachable)
}
