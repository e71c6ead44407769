package translate

import (
	"cmp"
	"crypto/rand"
	"strings"
	"time"

	"github.com/oklog/ulid/v2"

	"godwit/actors"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/completion"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
	"godwit/transfer/place"
	"godwit/transfer/task"
)

// ToCompletionSpec converts and validates a requested completion group. It generates the id and the webhook secret if
// they are empty. made is the generated secret, or "".
func (n Names) ToCompletionSpec(m *pb.CompletionGroup) (spec completion.Spec, made string, e *errcode.Error) {
	if m == nil {
		return spec, "", Missing("completionGroup")
	}
	if e := refuseOutputOnly(m, "completionGroup", "enabled", "status", "members", "task", "parent",
		"create_time", "enable_time", "finish_time", "etag", "error", "attention", "member_error"); e != nil {
		return spec, "", e
	}
	if e := knownWord(m.GetPolicy(), "completionGroup.policy"); e != nil {
		return spec, "", e
	}
	spec = completion.Spec{
		ID:               m.GetId(),
		Policy:           completion.Policy(Word(m.GetPolicy(), string(completion.AllFinished))),
		Quorum:           int(m.GetQuorum()),
		Labels:           m.GetLabels(),
		StartOnEnable:    m.StartOnEnable == nil || m.GetStartOnEnable(),
		WebhookOnFailure: m.GetWebhookOnFailure(),
	}
	if spec.ID == "" {
		spec.ID = ulid.Make().String()
	}
	if spec.Deadline, e = toTime(m.GetDeadline(), "completionGroup.deadline"); e != nil {
		return spec, "", e
	}
	if spec.AutoEnableAfter, e = toDuration(m.GetAutoEnableAfter(), "completionGroup.autoEnableAfter"); e != nil {
		return spec, "", e
	}
	if spec.Notifications, e = n.ToNotifications(m.GetNotifications(), "completionGroup.notifications"); e != nil {
		return spec, "", e
	}
	if spec.Task, made, e = n.toTaskSpec(m, spec.ID); e != nil {
		return spec, "", e
	}
	spec, e = completion.Normalize(spec, time.Now())
	return spec, made, CompletionField(e)
}

// toTaskSpec returns the group's task, or nil if it has none.
func (n Names) toTaskSpec(m *pb.CompletionGroup, group string) (*task.Spec, string, *errcode.Error) {
	if e := oneTask(m); e != nil {
		return nil, "", e
	}
	var spec task.Spec
	made := ""
	switch {
	case m.GetWebhook() != nil:
		var e *errcode.Error
		if spec, e = ToHook(m.GetWebhook(), "completionGroup.webhook"); e != nil {
			return nil, "", e
		}
		if spec.Secret == "" {
			made = NewSecret()
			spec.Secret = made
		}
	case m.GetExec() != "":
		if n.Commands == nil || !n.Commands(m.GetExec()) {
			return nil, "", errcode.FieldErrorf(errcode.Command, "completionGroup.exec", "command not found in the node configuration")
		}
		spec = task.Spec{Kind: task.Exec, Command: m.GetExec()}
	case m.GetSubmit() != nil:
		template, e := toTemplate(m.GetSubmit().GetTransfer(), group)
		if e != nil {
			return nil, "", e
		}
		spec = task.Spec{Kind: task.Submit, Template: template}
	default:
		return nil, "", nil
	}
	spec, e := task.Normalize(spec)
	return &spec, made, taskField(e)
}

// taskField rewrites the field name in a task error to its path in the request.
func taskField(e *errcode.Error) *errcode.Error {
	if e == nil {
		return nil
	}
	named := *e
	if strings.HasPrefix(e.Field, "webhook") || strings.HasPrefix(e.Field, "exec") || e.Field == "submit.transfer" {
		named.Field = "completionGroup." + e.Field
		return &named
	}
	named.Field = strings.TrimPrefix(e.Field, "submit.transfer.")
	return WithField(&named, templateParent)
}

// oneTask returns an error if the group has more than one task. The error names the extra field.
func oneTask(m *pb.CompletionGroup) *errcode.Error {
	field := ""
	hasHook := m.GetWebhook() != nil || m.GetExec() != ""
	switch {
	case m.GetWebhook() != nil && m.GetExec() != "":
		field = "exec"
	case m.GetSubmit() != nil && hasHook:
		field = "submit"
	default:
		return nil
	}
	return errcode.FieldErrorf(errcode.Field, "completionGroup."+field, "only one of webhook, exec and submit can be set")
}

// secretSize is the number of random bytes in a generated secret.
const secretSize = 32

// NewSecret generates a secret in the Standard Webhooks format.
func NewSecret() string {
	key := make([]byte, secretSize)
	_, _ = rand.Read(key) // it never fails
	return task.NewSecret(key)
}

// CompletionField rewrites an error's field name to its path in a CreateCompletionGroup request.
func CompletionField(e *errcode.Error) *errcode.Error {
	return fieldOf(e, (*pb.CompletionGroup)(nil), "completionGroup", nil)
}

// ToCompletion returns the API message for a completion group. It omits the secret of the webhook
// and redacts URLs.
func ToCompletion(c actors.Completion) *pb.CompletionGroup {
	st := &c.State
	spec := &c.State.Spec
	m := &pb.CompletionGroup{
		Id:      namespace.Plain(spec.ID),
		Enabled: st.Phase != completion.PhaseOpen,
		Status:  enumValue[pb.CompletionGroup_Status](pb.CompletionGroup_Status_value, string(st.Phase)),
		Members: &pb.CompletionMembers{
			Total:      int32(c.Total),
			Completed:  int32(c.Completed),
			Failed:     int32(c.Failed),
			Canceled:   int32(c.Canceled),
			WaitingOn:  namespace.PlainAll(c.WaitingOn),
			Unfinished: nonzero(int32(c.Total - c.Completed - c.Failed - c.Canceled)),
		},
		Policy:          enumValue[pb.CompletionGroup_Policy](pb.CompletionGroup_Policy_value, string(spec.Policy)),
		Quorum:          int32(spec.Quorum),
		Deadline:        moment(spec.Deadline),
		AutoEnableAfter: span(spec.AutoEnableAfter),
		StartOnEnable:   &spec.StartOnEnable,
		Labels:          spec.Labels,
		Parent:          namespace.Plain(spec.Parent),
		CreateTime:      moment(st.Created),
		EnableTime:      moment(st.Enabled),
		FinishTime:      moment(st.Finished),
		Etag:            c.ETag,
		Notifications:   fromNotifications(spec.Notifications),
	}
	m.Error = ErrorIn(namespace.Of(spec.ID), st.Err)
	m.MemberError = ErrorIn(namespace.Of(spec.ID), c.MemberError)
	m.Attention = ErrorIn(namespace.Of(spec.ID), cmp.Or(c.Attention(), c.MemberWarning))
	if c.Task != nil {
		m.Task = &pb.TaskSummary{
			Id:       namespace.Plain(c.Task.State.ID),
			Status:   taskStatus(c.Task.State.Phase),
			Attempts: int32(c.Task.State.Attempts),
		}
	}
	m.WebhookOnFailure = nonzero(spec.WebhookOnFailure)
	showTask(m, spec.Task)
	return m
}

// showTask sets the Webhook, Exec or Submit field, depending on the kind of the group's task.
func showTask(m *pb.CompletionGroup, spec *task.Spec) {
	if spec == nil {
		return
	}
	switch spec.Kind {
	case task.Webhook:
		m.Webhook = &pb.Webhook{Url: place.RedactWebhook(spec.URL)}
	case task.Exec:
		m.Exec = spec.Command
	case task.Submit:
		m.Submit = &pb.SubmitTemplate{Transfer: fromTemplate(spec.Template)}
	}
}
