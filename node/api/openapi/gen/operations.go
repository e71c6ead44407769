package main

import (
	"regexp"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"

	"godwit/node/api/rest"
	"godwit/protos/godwit/v1/godwitv1connect"
)

var (
	failure = object{"$ref": "#/components/responses/Failure"}
	text    = object{"schema": object{"type": "string"}}

	innerCapital = regexp.MustCompile(`\B[A-Z]`)
)

// summaryOf returns "Create transfer" for CreateTransfer.
func summaryOf(name string) string {
	return innerCapital.ReplaceAllStringFunc(name, func(letter string) string { return " " + strings.ToLower(letter) })
}

// postOperation describes a method in the Connect protocol.
func postOperation(method protoreflect.MethodDescriptor) object {
	media := "application/json"
	response := "The response."
	if method.IsStreamingClient() || method.IsStreamingServer() {
		media = "application/connect+json"
		response = "A stream of messages, each in its own envelope."
	}
	return described(object{
		"operationId": method.Name(),
		"summary":     summaryOf(string(method.Name())),
		"tags":        []protoreflect.Name{method.Parent().Name()},
		"requestBody": object{"required": true, "content": object{media: object{"schema": reference(method.Input())}}},
		"responses": object{
			"200": object{
				"description": response,
				"content":     object{media: object{"schema": reference(method.Output())}},
			},
			"default": failure,
		},
	}, comment(method))
}

// watchDescriptions describes what each watchable route sends when the watch parameter is set.
var watchDescriptions = map[string]string{
	godwitv1connect.TransferServiceGetSummaryProcedure: `{"summary":…} whenever the numbers change`,
	godwitv1connect.TransferServiceListTransfersProcedure: `{"summary":…} as /v1/summary does, {"page":…} when the page lists different transfers ` +
		`than before, and {"transfer":…} when a transfer on the page has changed`,
	godwitv1connect.TransferServiceGetTransferProcedure: `{"transfer":…} whenever the transfer changes, until the transfer finishes`,
	godwitv1connect.SyncServiceGetSyncProcedure:         "Sync whenever the most recently requested run changes, until that run finishes",

	godwitv1connect.CompletionServiceGetCompletionGroupProcedure: "CompletionGroup whenever the group changes, until it is DONE or FAILED",
}

// lineSchemas maps each streaming route to the schema of its lines.
var lineSchemas = map[string]string{
	godwitv1connect.TransferServiceGetSummaryProcedure:           "OverviewLine",
	godwitv1connect.TransferServiceListTransfersProcedure:        "OverviewLine",
	godwitv1connect.TransferServiceGetTransferProcedure:          "WatchTransfersResponse",
	godwitv1connect.CompletionServiceGetCompletionGroupProcedure: "CompletionGroup",
	godwitv1connect.SyncServiceGetSyncProcedure:                  "Sync",
	godwitv1connect.SyncServiceListSyncEntriesProcedure:          "SyncEntry",
	godwitv1connect.PlaceServiceListEntriesProcedure:             "Entry",
}

// getOperation describes a GET route that calls a method.
func getOperation(route rest.Route, method protoreflect.MethodDescriptor) object {
	description := "Calls " + string(method.Name()) + "."
	content := object{"application/json": object{"schema": reference(method.Output())}}
	lines := object{"schema": object{"description": "One line.", "anyOf": []object{schemaRef(lineSchemas[route.Procedure]), schemaRef("ErrorLine")}}}
	if method.IsStreamingServer() {
		content = object{"application/x-ndjson": lines}
	}
	response := object{"description": "The response.", "content": content}
	parameters := parametersOf(route.Path, method.Input().Fields())
	if watch := watchDescriptions[route.Procedure]; watch != "" {
		description += " With watch, the route sends " + watch + "."
		// List the streaming media types in an extension rather than under "content", because openapi-fetch would
		// return the union of all media types.
		response["x-watch-content"] = object{"application/x-ndjson": lines, "text/event-stream": text}
		parameters = append(parameters, object{"$ref": "#/components/parameters/watch"})
	}
	operation := object{
		"operationId": getOperationID(string(method.Name())),
		"summary":     summaryOf(string(method.Name())),
		"tags":        []string{"Reading"},
		"description": description,
		"responses":   object{"200": response, "default": failure},
	}
	if len(parameters) > 0 {
		operation["parameters"] = parameters
	}
	return operation
}

// getOperationID returns fetchTasks for ListTasks and fetchTask for GetTask.
func getOperationID(method string) string {
	switch method {
	case "ExplainTransfer":
		return "fetchExplanation"
	case "ExplainSync":
		return "fetchSyncExplanation"
	}
	return "fetch" + strings.TrimPrefix(strings.TrimPrefix(method, "Get"), "List")
}

// parametersOf describes the fields of a request that can be given in a URL.
func parametersOf(path string, fields protoreflect.FieldDescriptors) []object {
	var parameters []object
	for i := range fields.Len() {
		field := fields.Get(i)
		parameter := described(object{"name": field.JSONName(), "in": "query"}, comment(field))
		switch {
		case field.IsMap():
			parameter["schema"] = object{"type": "array", "items": object{"type": "string"}}
			parameter["description"] = strings.TrimSpace("key=value. " + comment(field))
		case field.Kind() == protoreflect.MessageKind:
			continue
		default:
			schema := valueSchema(field)
			if field.Enum() != nil {
				schema = object{"type": "string"} // parameters also accept lower case and hyphens
			}
			if field.IsList() {
				schema = object{"type": "array", "items": schema}
			}
			parameter["schema"] = schema
		}
		if strings.Contains(path, "{"+field.JSONName()+"}") {
			parameter["in"] = "path"
			parameter["required"] = true
		}
		parameters = append(parameters, parameter)
	}
	return parameters
}
