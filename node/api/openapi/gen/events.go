package main

import (
	"maps"
	"strings"

	"godwit/internal/webhook"
)

// event describes a webhook request that a node sends. Its schema is named NAMEEvent. Schemas that are not protobuf
// messages are defined in base.yaml.
type event struct {
	eventType               webhook.EventType
	name, data, description string
}

var events = []event{
	{webhook.EventTransferFinished, "TransferFinished", "Transfer", "A transfer finished, with any outcome."},
	{webhook.EventCompletionFinished, "GroupFinished", "GroupFinishedData", "A completion group satisfied its policy."},
	{webhook.EventCompletionFailed, "GroupFailed", "GroupFailedData", "A completion group with webhookOnFailure cannot meet its policy."},
	{webhook.EventSyncFinished, "SyncFinished", "SyncFinishedData", "A sync run finished, or an inbox or outbox delivered files."},
	{webhook.EventSyncSilent, "SyncSilent", "SyncSilentData", "A sync received no file within its expectEvery interval."},
	{webhook.EventNotification, "Notification", "NotificationData", "A human-readable notification, sent to a configured channel."},
	{eventAttention, "TransferAttention", "TransferAttentionData", "A transfer was paused by a recoverable status and is calling its resolver."},
}

// eventAttention is the type of the event that is sent to a resolver. Unlike other events, it expects a response body
// and has only one format.
const eventAttention = "godwit.transfer.attention"

// addEvents describes each event as a webhook, and adds its schema.
func addEvents(doc *document) {
	addGroupFields(doc.Components["schemas"])
	doc.Webhooks = object{}
	for _, e := range events {
		own := object{"type": object{"type": "string", "const": e.eventType}, "data": schemaRef(e.data)}
		doc.Components["schemas"][e.name+"Event"] = object{
			"description": e.description,
			"allOf":       []object{schemaRef("Event"), {"type": "object", "required": []string{"type", "data"}, "properties": own}},
		}
		doc.Webhooks[string(e.eventType)] = object{"post": e.operation()}
	}
}

// addGroupFields copies the fields of CompletionGroup into GroupFinishedData. Using allOf, or duplicating an enum,
// would make oapi-codegen rename the CompletionGroup constants in existing clients.
func addGroupFields(schemas object) {
	properties := func(name string) object { return schemas[name].(object)["properties"].(object) }
	for name, schema := range properties("CompletionGroup") {
		field := maps.Clone(schema.(object))
		delete(field, "enum")
		properties("GroupFinishedData")[name] = field
	}
}

func (e event) operation() object {
	body := object{"schema": schemaRef(e.name + "Event")}
	content := object{webhook.EventContentType: body}
	responses := object{
		"2XX":     object{"description": "The event is accepted."},
		"410":     object{"description": "No further attempt is made."},
		"default": object{"description": "The event is sent again later, with the same id."},
	}
	if e.eventType == eventAttention {
		content = object{webhook.JSONContentType: body}
		responses = object{
			"200":     object{"description": "The transfer resumes.", "content": object{"application/json": object{"schema": schemaRef("ResolutionData")}}},
			"default": object{"description": "The resolver is called again later."},
		}
	}
	var parameters []object
	for name := range strings.FieldsSeq("webhookId webhookTimestamp webhookSignature") {
		parameters = append(parameters, object{"$ref": "#/components/parameters/" + name})
	}
	return object{
		"operationId": "on" + e.name,
		"summary":     summaryOf(e.name),
		"description": e.description,
		"security":    []object{},
		"parameters":  parameters,
		"requestBody": object{"required": true, "content": content},
		"responses":   responses,
	}
}
