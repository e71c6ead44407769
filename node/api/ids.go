package api

import (
	"context"
	"slices"

	"godwit/internal/caller"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
	"godwit/transfer/request"
)

// Requests and responses use plain ids. The engine uses qualified ids, which include the namespace
// of the request. Package translate converts them back to plain ids.

// transferID checks the id of a transfer in a request, and returns its qualified form.
func transferID(ctx context.Context, id string) (string, *errcode.Error) {
	return caller.Qualify(ctx, id), request.CheckID(id)
}

// transferIDs is transferID for several ids. It removes duplicates.
func transferIDs(ctx context.Context, ids []string) ([]string, *errcode.Error) {
	qualified := make([]string, len(ids))
	for i, id := range ids {
		var e *errcode.Error
		if qualified[i], e = transferID(ctx, id); e != nil {
			return nil, e
		}
	}
	slices.Sort(qualified)
	return slices.Compact(qualified), nil
}

// plainTexts replaces the qualified ids in texts from the engine with plain ids.
func plainTexts(ctx context.Context, texts []string) (plain []string) {
	for _, text := range texts {
		plain = append(plain, namespace.PlainText(caller.Namespace(ctx), text))
	}
	return plain
}
