package translate

import (
	"godwit/actors"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/locator"
	"godwit/transfer/task"
)

// ToTask shows a task to users: where it goes, but no secret and no query.
func ToTask(t actors.Task) *pb.Task {
	st := t.State
	m := &pb.Task{
		Id:              st.ID,
		Status:          taskStatus(st.Phase),
		Kind:            enumValue[pb.Task_Kind](pb.Task_Kind_value, string(st.Spec.Kind)),
		CompletionGroup: st.CompletionGroup,
		Transfer:        st.Transfer,
		Attempts:        int32(st.Attempts),
		CreateTime:      moment(st.Created),
		FinishTime:      moment(st.Finished),
		Target:          taskTarget(st.Spec),
		Submitted:       st.Submitted,
		Etag:            t.ETag,
	}
	if st.Phase == task.PhasePending {
		m.NextAttemptTime = moment(st.NotBefore)
	}
	if st.Err != nil {
		m.Error = ErrorMessage(st.Err)
	}
	for _, attempt := range st.History {
		m.AttemptHistory = append(m.AttemptHistory, toAttempt(attempt))
	}
	return m
}

func toAttempt(a task.Attempt) *pb.TaskAttempt {
	m := &pb.TaskAttempt{
		StartTime: moment(a.Start), EndTime: moment(a.End), Node: a.Node,
		StatusCode: int32(a.Status), Output: a.Output,
	}
	if a.HasExit {
		code := int32(a.Exit)
		m.ExitCode = &code
	}
	if a.Err != nil {
		m.Error = ErrorMessage(a.Err)
	}
	return m
}

func taskStatus(p task.Phase) pb.Task_Status {
	return enumValue[pb.Task_Status](pb.Task_Status_value, string(p))
}

// taskTarget is where a task goes; a submit has no such place.
func taskTarget(spec task.Spec) string {
	switch spec.Kind {
	case task.Webhook:
		return locator.RedactWebhook(spec.URL)
	case task.Exec:
		return spec.Command
	case task.Notification:
		return spec.Channel
	}
	return ""
}
