package webhook

import (
	"bytes"
	"encoding/json"
	"time"

	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
	"godwit/transfer/place"
)

// EventType identifies the kind of an event.
type EventType string

// The types of events.
const (
	// EventCompletionFinished reports that a completion group has fired. Its data is the group with
	// all members.
	EventCompletionFinished EventType = "godwit.completion_group.finished"
	// EventCompletionFailed reports that a completion group's policy cannot be met.
	EventCompletionFailed EventType = "godwit.completion_group.failed"
	// EventTransferFinished reports that a transfer finished. Its data is the transfer.
	EventTransferFinished EventType = "godwit.transfer.finished"
	// EventSyncFinished reports that a sync run finished. Its data contains the status and counts.
	EventSyncFinished EventType = "godwit.sync.finished"
	// EventSyncSilent reports that a sync received no file within the expected time.
	EventSyncSilent EventType = "godwit.sync.silent"
	// EventNotification carries a message for human readers.
	EventNotification EventType = "godwit.notification"
)

// EventContentType is the media type of a JSON-encoded event. JSONContentType is the media type of its data.
const (
	EventContentType = "application/cloudevents+json"
	JSONContentType  = "application/json"
)

// Event is a CloudEvent (version 1.0 of the specification).
type Event struct {
	Type EventType
	// ID is the task ID. Cluster is the cluster ID, or "" for a single node. ID and Subject are sent without their
	// namespace, which appears in the "source" attribute and, for non-default namespaces, in the "namespace" attribute.
	ID, Cluster string
	// Subject is the id of the completion group or transfer.
	Subject string
	Time    time.Time
	// Data is the JSON payload.
	Data []byte
}

func (e Event) source() string {
	source := "godwit"
	if e.Cluster != "" {
		source = "/clusters/" + e.Cluster
	}
	if ns := e.displayNamespace(); ns != "" {
		source += "/namespaces/" + ns
	}
	return source
}

// displayNamespace returns the namespace of the event, "" for the default namespace.
func (e Event) displayNamespace() string {
	if ns := namespace.Of(e.ID); ns != namespace.Default {
		return ns
	}
	return ""
}

// Headers returns the event's attributes as headers, for a request whose body is the event's data
// (binary content mode).
func (e Event) Headers() []place.Header {
	out := []place.Header{
		{Name: "ce-specversion", Value: "1.0"},
		{Name: "ce-type", Value: string(e.Type)},
		{Name: "ce-id", Value: namespace.Plain(e.ID)},
		{Name: "ce-source", Value: e.source()},
		{Name: "ce-time", Value: e.Time.UTC().Format(time.RFC3339Nano)},
	}
	if e.Subject != "" {
		out = append(out, place.Header{Name: "ce-subject", Value: namespace.Plain(e.Subject)})
	}
	if ns := e.displayNamespace(); ns != "" {
		out = append(out, place.Header{Name: "ce-namespace", Value: ns})
	}
	return out
}

// Marshal returns the event in the JSON event format. It fails with internal.error if the data is
// not JSON.
func (e Event) Marshal() ([]byte, error) {
	var out bytes.Buffer
	enc := json.NewEncoder(&out)
	enc.SetEscapeHTML(false)
	err := enc.Encode(struct {
		SpecVersion string          `json:"specversion"`
		Type        EventType       `json:"type"`
		ID          string          `json:"id"`
		Source      string          `json:"source"`
		Subject     string          `json:"subject,omitempty"`
		Namespace   string          `json:"namespace,omitempty"`
		Time        string          `json:"time"`
		ContentType string          `json:"datacontenttype"`
		Data        json.RawMessage `json:"data"`
	}{
		"1.0", e.Type, namespace.Plain(e.ID), e.source(), namespace.Plain(e.Subject), e.displayNamespace(),
		e.Time.UTC().Format(time.RFC3339Nano), JSONContentType, e.Data,
	})
	if err != nil {
		return nil, errcode.Errorf(errcode.Internal, "event data is not valid JSON")
	}
	return bytes.TrimSuffix(out.Bytes(), []byte("\n")), nil
}
