package translate

import (
	"strings"

	"godwit/actors/record"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/locator"
	"godwit/transfer/request"
)

// templateParent is where the template stands in a request.
const templateParent = "completionGroup.submit.transfer."

// memberDestination is how a template names the whole destination of a member.
const memberDestination = "{destination}"

// toTemplate reads the transfer that is made of each member. It is judged with
// the task. Group is the completion group whose members they are.
func toTemplate(m *pb.Transfer, group string) (*request.Spec, *errcode.Error) {
	switch joins := m.GetCompletionGroup(); {
	case m == nil:
		return nil, Missing(strings.TrimSuffix(templateParent, "."))
	case m.GetId() != "":
		return nil, &errcode.Error{
			Code: errcode.Template, Field: templateParent + "id",
			Message: "the ids of new transfers follow from task and member",
		}
	case joins == group || strings.Contains(joins, "{group}"):
		return nil, &errcode.Error{
			Code: errcode.Members, Field: templateParent + "completionGroup",
			Message: "a group cannot wait for the transfers that it starts",
		}
	}
	spec, e := ToSpec(m)
	if e != nil {
		return nil, templateField(e)
	}
	return &spec, nil
}

// templateField is for failures that name the transfer as their parent.
func templateField(e *errcode.Error) *errcode.Error {
	inner := *e
	inner.Field = templateParent + strings.TrimPrefix(e.Field, "transfer.")
	return &inner
}

// fromTemplate shows a template as it was asked for, without what may be secret.
func fromTemplate(spec *request.Spec) *pb.Transfer {
	if spec == nil {
		return nil
	}
	m := ToMessage(&record.Snapshot{State: transfer.State{Spec: *spec}})
	if spec.Source != "" {
		m.Source = WithAccount(&pb.Endpoint{Url: shownTemplate(spec.Source)}, spec.SourceAccount)
	}
	m.Destination = WithAccount(&pb.Endpoint{Url: shownTemplate(spec.Destination)}, spec.DestinationAccount)
	// It is no transfer yet.
	m.Progress = nil
	return m
}

// shownTemplate is locator.RedactURL for a text that may begin with a variable.
func shownTemplate(url string) string {
	rest, found := strings.CutPrefix(url, memberDestination)
	if !found {
		return locator.RedactURL(url)
	}
	if i := strings.IndexAny(rest, "?#"); i >= 0 {
		rest = rest[:i]
	}
	return memberDestination + rest
}
