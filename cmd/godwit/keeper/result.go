package keeper

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"godwit/cmd/godwit/cli"
	"godwit/cmd/godwit/progress"
	"godwit/internal/webhook"
	pb "godwit/protos/godwit/v1"
)

// The statuses that transfers and syncs have in common.
const (
	completed = "COMPLETED"
	failed    = "FAILED"
	canceled  = "CANCELED"
)

// result has the last states of the work of one ticket.
type result struct {
	transfers []*pb.Transfer
	syncs     []*pb.Sync
	// incomplete reports that the command could not record all of its work.
	incomplete bool
}

// paused reports whether some of the work waits for the user who has paused it.
func (r *result) paused() bool {
	return slices.ContainsFunc(r.transfers, pausedByUser) ||
		slices.ContainsFunc(r.syncs, func(m *pb.Sync) bool { return m.GetStatus() == pb.Sync_PAUSED && m.GetPaused() })
}

// part is a transfer or a run of a sync that has ended.
type part struct {
	name, status string
	// reason says why it has not completed, or is "".
	reason string
}

func (r *result) parts() (all []part) {
	for _, t := range r.transfers {
		name := t.GetId()
		if t.GetDestination() != nil {
			name = progress.Name(t)
		}
		all = append(all, part{name, t.GetStatus().String(), t.GetError().GetMessage()})
	}
	for _, m := range r.syncs {
		_, destination := progress.SyncEnds(m)
		p := part{cmp.Or(destination, m.GetName()), m.GetStatus().String(), cmp.Or(m.GetError().GetMessage(), m.GetReason())}
		if m.GetStatus() == pb.Sync_PAUSED { // an error has stopped the run, and nothing resumes it unasked
			p.status = failed
		}
		all = append(all, p)
	}
	return all
}

// status is COMPLETED if all parts are. Otherwise it is the status that the other parts share, or else FAILED.
func (r *result) status() string {
	if r.incomplete {
		return failed
	}
	status := completed
	for _, p := range r.parts() {
		switch {
		case p.status == completed:
		case status == completed:
			status = p.status
		case status != p.status:
			return failed
		}
	}
	return status
}

// String describes the result in one sentence, for a notification and the log.
func (r *result) String() string {
	all := r.parts()
	bad := slices.DeleteFunc(slices.Clone(all), func(p part) bool { return p.status == completed })
	text := all[0].String()
	if len(all) > 1 {
		text = fmt.Sprintf("%d of %d completed", len(all)-len(bad), len(all))
	}
	if len(all) > 1 && len(bad) > 0 {
		text += "; " + bad[0].String()
	}
	if r.incomplete {
		text += "; a part of the command had failed at its start"
	}
	return text
}

func (p part) String() string {
	text := p.name + ": " + cli.Lowered(p.status)
	if p.status != completed && p.reason != "" {
		text += ": " + p.reason
	}
	return text
}

// event returns what a task of a completion group would get, if the work were its members.
func (r *result) event(id string, now time.Time) ([]byte, error) {
	members := &pb.CompletionMembers{}
	for _, p := range r.parts() {
		members.Total++
		switch p.status {
		case completed:
			members.Completed++
		case canceled:
			members.Canceled++
		default:
			members.Failed++
		}
	}
	data, err := json.Marshal(map[string]any{
		"id":        id,
		"status":    r.status(),
		"members":   json.RawMessage(cli.CompactJSON(members)),
		"transfers": encodeAll(r.transfers),
		"syncs":     encodeAll(r.syncs),
	})
	if err != nil {
		return nil, err
	}
	return webhook.Event{Type: webhook.EventCompletionFinished, ID: id, Subject: id, Time: now, Data: data}.Marshal()
}

func encodeAll[M proto.Message](messages []M) []json.RawMessage {
	all := make([]json.RawMessage, len(messages))
	for i, m := range messages {
		all[i] = json.RawMessage(cli.CompactJSON(m))
	}
	return all
}
