package translate

import (
	"godwit/actors"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
	"godwit/transfer/place"
	"godwit/transfer/task"
)

// ToTask returns the API message for a task. It includes the target, but no secret and no query.
func ToTask(t actors.Task) *pb.Task {
	st := t.State
	ns, id := namespace.Split(st.ID)
	m := &pb.Task{
		Id:              id,
		Status:          taskStatus(st.Phase),
		Kind:            enumValue[pb.Task_Kind](pb.Task_Kind_value, string(st.Spec.Kind)),
		CompletionGroup: namespace.Plain(st.CompletionGroup),
		Transfer:        namespace.Plain(st.Transfer),
		Attempts:        int32(st.Attempts),
		CreateTime:      moment(st.Created),
		FinishTime:      moment(st.Finished),
		Target:          taskTarget(st.Spec),
		Submitted:       namespace.PlainAll(st.Submitted),
		Etag:            t.ETag,
	}
	m.Sync = nonzero(t.Sync)
	if st.Phase == task.PhasePending {
		m.NextAttemptTime = moment(st.NotBefore)
	}
	m.Error = ErrorIn(ns, st.Err)
	m.Attention = ErrorIn(ns, st.Attention())
	for _, attempt := range st.History {
		m.AttemptHistory = append(m.AttemptHistory, toAttempt(ns, attempt))
	}
	return m
}

func toAttempt(ns string, a task.Attempt) *pb.TaskAttempt {
	m := &pb.TaskAttempt{
		StartTime:  moment(a.Start),
		EndTime:    moment(a.End),
		Node:       a.Node,
		StatusCode: int32(a.Status),
		Output:     a.Output,
	}
	if a.HasExit {
		m.ExitCode = new(int32(a.Exit))
	}
	m.Error = ErrorIn(ns, a.Err)
	return m
}

func taskStatus(p task.Phase) pb.Task_Status {
	return enumValue[pb.Task_Status](pb.Task_Status_value, string(p))
}

// taskTarget returns the target of a task. A submit task has none.
func taskTarget(spec task.Spec) string {
	switch spec.Kind {
	case task.Webhook:
		return place.RedactWebhook(spec.URL)
	case task.Exec:
		return spec.Command
	case task.Notification:
		return spec.Channel
	}
	return ""
}

// ToHook converts a webhook to a task spec. field is its name in the request.
func ToHook(m *pb.Webhook, field string) (task.Spec, *errcode.Error) {
	spec := task.Spec{Kind: task.Webhook, URL: m.GetUrl(), Secret: m.GetSecret()}
	if e := knownWord(m.GetFormat(), field+".format"); e != nil {
		return spec, e
	}
	timeout, e := toDuration(m.GetTimeout(), field+".timeout")
	spec.Hook = task.Hook{
		Headers: ToHeaders(m.GetHeaders()),
		Format:  task.Format(Word(m.GetFormat(), "")),
		Summary: m.GetSummary(),
		Timeout: timeout,
	}
	return spec, e
}

// ofTasksOnly reports whether a webhook has settings that only task webhooks support.
func ofTasksOnly(m *pb.Webhook) bool {
	return len(m.GetHeaders()) > 0 || m.GetFormat() != 0 || m.GetSummary() || m.GetTimeout() != nil
}
