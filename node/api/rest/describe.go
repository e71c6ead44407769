package rest

import "godwit/protos/godwit/v1/godwitv1connect"

// Route describes a GET route for the OpenAPI document.
type Route struct {
	// Path may hold one field of the request in braces.
	Path string
	// Procedure is the method of the API that the route calls.
	Procedure string
	// Watch describes what the route sends with the parameter watch, or is "" if the route cannot
	// be watched.
	Watch string
	// Line is the name of the schema of each line of the route's stream, or "" if it has none.
	Line string
}

var watchDescriptions = map[string]string{
	godwitv1connect.TransferServiceGetSummaryProcedure: `{"summary":…} whenever the numbers change`,
	godwitv1connect.TransferServiceListTransfersProcedure: `{"summary":…} as /v1/summary does, {"page":…} when the page has other transfers ` +
		`than before, and {"transfer":…} when a transfer on the page has changed`,
	godwitv1connect.TransferServiceGetTransferProcedure: `{"transfer":…} whenever the transfer changes, until the transfer has ended`,
	godwitv1connect.SyncServiceGetSyncProcedure:         "Sync whenever the run that was requested last changes, until that run has ended",

	godwitv1connect.CompletionServiceGetCompletionGroupProcedure: "CompletionGroup whenever the group changes, until it is DONE or FAILED",
}

var lineSchemas = map[string]string{
	godwitv1connect.TransferServiceGetSummaryProcedure:           "OverviewLine",
	godwitv1connect.TransferServiceListTransfersProcedure:        "OverviewLine",
	godwitv1connect.TransferServiceGetTransferProcedure:          "WatchTransfersResponse",
	godwitv1connect.CompletionServiceGetCompletionGroupProcedure: "CompletionGroup",
	godwitv1connect.SyncServiceGetSyncProcedure:                  "Sync",
	godwitv1connect.SyncServiceListSyncEntriesProcedure:          "SyncEntry",
	godwitv1connect.PlaceServiceListEntriesProcedure:             "Entry",
}

// Routes returns the routes that call a method of the API.
func Routes() []Route {
	all := make([]Route, len(routes))
	for i, r := range routes {
		all[i] = Route{Path: r.path, Procedure: r.procedure, Watch: watchDescriptions[r.procedure], Line: lineSchemas[r.procedure]}
	}
	return all
}
