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

// A generated ID is idLength characters long and begins with a hash of the requests' paths. No other fields are hashed,
// because IDs are visible to other users, who could use the hash to guess passwords.
const (
	idLength     = 26
	idHashLength = 8
)

// chooseID picks an ID for a call that did not specify one, and passes it to start. group is nil for a single transfer.
// It may reuse the ID of an earlier call that looks identical; the node then verifies that the requests really are
// equal.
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
	if client.CodeOf(err) == "id.conflict" { // for example, an interrupted upload's file was modified
		err = m.journal.Run(arguments, newID, start)
	}
	// The node rejects the new downloads if an identical earlier call is still downloading to the same files. The
	// journal does not know about that call if it returned normally or used a service, so look up its ID and reuse it.
	// Do this only for unfinished downloads, because a repeated upload is a new transfer and a finished download may be
	// stale.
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

// unfinishedID returns the newest ID that begins with hash and has an unfinished transfer, or "".
func (m *Manager) unfinishedID(ctx context.Context, hash string, membersHaveIDs bool) string {
	statuses := []pb.Transfer_Status{pb.Transfer_IDLE, pb.Transfer_QUEUED, pb.Transfer_RUNNING, pb.Transfer_PAUSED}
	filter := &pb.ListTransfersRequest{Statuses: statuses, NewestFirst: true}
	if !membersHaveIDs {
		filter.Search = hash
	}
	for t, err := range m.client.List(ctx, filter) {
		if err != nil {
			break // the caller reports the original error
		}
		if id := cmp.Or(t.GetCompletionGroup(), t.GetId()); strings.HasPrefix(id, hash) && len(id) >= idLength {
			return id[:idLength]
		}
	}
	return ""
}

// isInterruption reports whether a call failed in a way that leaves its outcome unknown.
func isInterruption(err error) bool {
	e, ok := errors.AsType[*client.Error](err)
	return ok && (e.Retryable || e.Code == client.CodeInterrupted || e.Code == client.CodeUnreachable)
}
