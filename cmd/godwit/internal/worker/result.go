package worker

import (
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/submit"
	"godwit/internal/webhook"
	pb "godwit/protos/godwit/v1"
)

// Statuses common to transfers and syncs.
const (
	completed = "COMPLETED"
	failed    = "FAILED"
	canceled  = "CANCELED"
)

// result holds the last states of one ticket's jobs.
type result struct {
	runner    *submit.Runner
	transfers []*pb.Transfer
	syncs     []*pb.Sync
	// incomplete is set if the command failed to submit some of its jobs.
	incomplete bool
	// group is the ticket's completion group, or nil.
	group *pb.CompletionGroup
}

// paused reports whether the user paused any of the jobs.
func (r *result) paused() bool {
	return slices.ContainsFunc(r.transfers, pausedByUser) ||
		slices.ContainsFunc(r.syncs, func(m *pb.Sync) bool { return m.GetStatus() == pb.Sync_PAUSED && m.GetPaused() })
}

// mayHaveWritten reports whether any of the transfers may have written to destination. A transfer whose destination is
// unknown, because only its brief state was fetched, counts as a match.
func (r *result) mayHaveWritten(destination string) bool {
	return slices.ContainsFunc(r.transfers, func(t *pb.Transfer) bool {
		return t.GetDestination() == nil || t.GetDestination().GetUrl() == destination
	})
}

// jobResults returns the result of each transfer and sync run, as a foreground command would report it.
func (r *result) jobResults() (all []submit.Result) {
	for _, t := range r.transfers {
		all = append(all, submit.TransferResult(t))
	}
	for _, m := range r.syncs {
		all = append(all, r.runner.RunResult(m))
	}
	return all
}

// status returns COMPLETED if all jobs completed. Otherwise it returns the status shared by all unsuccessful jobs, or
// FAILED if they differ.
func (r *result) status() string {
	if r.incomplete {
		return failed
	}
	status := completed
	for _, v := range r.jobResults() {
		switch {
		case v.Err == nil:
		case status == completed:
			status = v.Status
		case status != v.Status:
			return failed
		}
	}
	return status
}

// attention returns the error code of the first job that needs attention, or "".
func (r *result) attention() string {
	for _, v := range r.jobResults() {
		if v.Attention != nil {
			return v.Attention.GetCode()
		}
	}
	return ""
}

// String describes the result in one sentence, for a notification and the log.
func (r *result) String() string {
	all := r.jobResults()
	text := all[0].String()
	if len(all) > 1 {
		text = summary(all)
	}
	if r.incomplete {
		text += "; part of the command failed to start"
	}
	return text
}

// summary counts the completed jobs, and describes the first failure and the first warning.
func summary(all []submit.Result) string {
	var bad, withWarning []submit.Result
	for _, v := range all {
		if v.Err != nil {
			bad = append(bad, v)
		} else if v.Attention != nil {
			withWarning = append(withWarning, v)
		}
	}
	text := fmt.Sprintf("%d of %d completed", len(all)-len(bad), len(all))
	if len(bad) > 0 {
		text += "; " + bad[0].String()
	}
	if len(withWarning) > 0 {
		text += "; " + withWarning[0].String()
	}
	return text
}

// members counts the jobs by outcome. It uses the group's counts if there is a group, because they include deleted
// members.
func (r *result) members() *pb.CompletionMembers {
	if r.group != nil {
		return r.group.GetMembers()
	}
	members := &pb.CompletionMembers{}
	for _, v := range r.jobResults() {
		members.Total++
		switch v.Status {
		case completed:
			members.Completed++
		case canceled:
			members.Canceled++
		default:
			members.Failed++
		}
	}
	return members
}

// event encodes the results of the jobs as a completion event, in the same format that a completion group's task
// receives.
func (r *result) event(id string, now time.Time) ([]byte, error) {
	data, err := json.Marshal(map[string]any{
		"id":        id,
		"status":    r.status(),
		"members":   json.RawMessage(cli.CompactJSON(r.members())),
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
