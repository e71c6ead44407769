package translate

import (
	"strings"

	"godwit/actors/record"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// templateParent is the path of the template in a request.
const templateParent = "completionGroup.submit.transfer."

// memberDestination is the template variable for a group member's full destination URL.
const memberDestination = "{destination}"

// toTemplate converts the template used to create a transfer for each member of the given completion group. The
// template is validated later, along with the task.
func toTemplate(m *pb.Transfer, group string) (*request.Spec, *errcode.Error) {
	switch joins := m.GetCompletionGroup(); {
	case m == nil:
		return nil, Missing(strings.TrimSuffix(templateParent, "."))
	case m.GetId() != "":
		return nil, errcode.FieldErrorf(errcode.Template, templateParent+"id",
			"cannot set an id in a template: transfer ids are generated")
	case joins == group || strings.Contains(joins, "{group}"):
		return nil, errcode.FieldErrorf(errcode.Members, templateParent+"completionGroup",
			"completion group cannot wait for transfers that it starts itself")
	}
	spec, e := toTemplateSpec(m)
	if e != nil {
		return nil, inTemplate(e, templateParent)
	}
	return &spec, nil
}

// toTemplateSpec is like [ToSpec], but rejects the settings that a template cannot have.
func toTemplateSpec(m *pb.Transfer) (request.Spec, *errcode.Error) {
	switch {
	case m.GetWebhook() != nil:
		return request.Spec{}, unsupported("webhook", "cannot set a webhook in a template; set it on the sync or completion group")
	case m.GetUpload().GetStream():
		return request.Spec{}, unsupported("upload.stream", "streaming uploads cannot be used in a template")
	}
	return ToSpec(m)
}

// inTemplate adapts a transfer validation error to a transfer template, by replacing the prefix "transfer." in its
// field path with parent.
func inTemplate(e *errcode.Error, parent string) *errcode.Error {
	named := *e
	named.Field = parent + strings.TrimPrefix(e.Field, "transfer.")
	return &named
}

// fromTemplate returns the API message for a template as it was requested, with secrets redacted.
func fromTemplate(spec *request.Spec) *pb.Transfer {
	if spec == nil {
		return nil
	}
	m := ToMessage(&record.View{State: transfer.State{Spec: *spec}})
	if spec.Source.URL() != "" {
		m.Source = withSettings(shownTemplate(spec.Source.URL()), spec.Source)
	}
	m.Destination = withSettings(shownTemplate(spec.Destination.URL()), spec.Destination)
	// A template is not a transfer yet, so it has no output-only fields.
	m.Progress = nil
	m.Kind = nil
	m.DestinationFile = nil
	m.Sync = nil
	return m
}

// shownTemplate is like [RedactedEndpoint], but the URL may begin with a template variable.
func shownTemplate(url string) *pb.Endpoint {
	rest, found := strings.CutPrefix(url, memberDestination)
	if !found {
		return RedactedEndpoint(url)
	}
	if i := strings.IndexAny(rest, "?#"); i >= 0 {
		rest = rest[:i]
	}
	return shortened(url, memberDestination+rest)
}
