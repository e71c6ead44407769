package api

import (
	"context"
	"slices"
	"strings"

	"godwit/actors"
	"godwit/internal/caller"
	"godwit/node/api/apigate"
	"godwit/node/api/translate"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// The default and maximum number of entries in a page.
const (
	defaultPage = 100
	maxPage     = 1000
)

func (s *service) ListTransfers(ctx context.Context, req *pb.ListTransfersRequest) (*pb.ListTransfersResponse, error) {
	query, err := s.query(ctx, req)
	if err != nil {
		return nil, err
	}
	page, err := s.Engine.List(ctx, query)
	if err != nil {
		return nil, err
	}
	out := &pb.ListTransfersResponse{Transfers: make([]*pb.Transfer, len(page.Transfers))}
	for i, view := range page.Transfers {
		out.Transfers[i] = translate.ToMessage(view)
		if query.Namespace == namespace.All {
			out.Transfers[i].Namespace = new(namespace.Of(view.State.Spec.ID))
		}
	}
	if query.Namespace == namespace.All {
		out.AllNamespaces = new(true)
	}
	if page.Next != nil {
		out.NextPageToken = s.pages.in(ctx).encode(*page.Next, req)
	}
	return out, nil
}

// query validates a list request and converts it to a query.
func (s *service) query(ctx context.Context, req *pb.ListTransfersRequest) (actors.Query, error) {
	limit, e := pageSize(req)
	if e != nil {
		return actors.Query{}, e
	}
	q := actors.Query{
		Namespace:       caller.Namespace(ctx),
		Labels:          req.GetLabels(),
		Limit:           limit,
		Group:           caller.Qualify(ctx, req.GetGroup()),
		CompletionGroup: caller.Qualify(ctx, req.GetCompletionGroup()),
		Unacknowledged:  req.GetUnacknowledged(),
		TopLevel:        req.GetTopLevel(),
		TakenFrom:       req.GetTakenFrom(),
		Node:            req.GetNode(),
	}
	if req.GetAllNamespaces() {
		if err := apigate.AccessOf(ctx).CheckAllNamespaces(); err != nil {
			return q, err
		}
		if q.Group != "" || q.CompletionGroup != "" {
			return q, errcode.Invalid(errcode.Filter, "allNamespaces", "cannot filter by group across all namespaces; select the group's namespace")
		}
		q.Namespace = namespace.All
	}
	for _, status := range req.GetStatuses() {
		if !translate.Named(status) {
			return q, &errcode.Error{Code: errcode.Filter, Field: "statuses", Message: "unknown status"}
		}
		q.Statuses = append(q.Statuses, status.String())
	}
	if d := req.GetDirection(); d != pb.Transfer_DIRECTION_UNSPECIFIED {
		if !translate.Named(d) {
			return q, &errcode.Error{Code: errcode.Filter, Field: "direction", Message: "unknown direction"}
		}
		q.Direction = request.Direction(d.String())
	}
	if q.Kinds, e = kinds(req); e != nil {
		return q, e
	}
	if req.GetDestination() != "" {
		place, e := place.ParseStored(req.GetDestination(), "destination")
		if e != nil {
			return q, e
		}
		account, e := translate.ToAccount(&pb.Endpoint{S3: req.GetDestinationS3()}).Normalize(place.URL(), "destination")
		if e != nil {
			return q, e
		}
		q.Destination = account.Qualify(place.URL())
	}
	q.NeedsAttention = req.GetNeedsAttention()
	q.AttentionCode = req.GetAttentionCode()
	q.Search = searchText(req.GetSearch())
	if q.Order, q.Descending, e = order(req); e != nil {
		return q, e
	}
	after, err := s.pages.in(ctx).decode(req)
	q.After = after
	return q, err
}

// kinds returns the kinds of transfers that a request selects.
func kinds(req *pb.ListTransfersRequest) (out []string, _ *errcode.Error) {
	for _, name := range req.GetKinds() {
		kind := request.Kind(strings.ToLower(name))
		if kind != request.KindMove && !slices.Contains(request.Kinds[:], kind) {
			return nil, errcode.Invalid(errcode.Filter, "kinds", "kind must be download, upload, copy or move")
		}
		out = append(out, string(kind))
	}
	return out, nil
}

// searchText strips the query string from an HTTP URL, because query strings are never searched.
func searchText(text string) string {
	if text = strings.TrimSpace(text); place.SchemeOf(text).TakesHTTPOptions() {
		text, _, _ = strings.Cut(text, "?")
	}
	return text
}

// orders maps field names, as in JSON but ignoring case, to sort orders.
var orders = map[string]actors.Order{
	"":           actors.ByCreation,
	"createtime": actors.ByCreation,
	"finishtime": actors.ByEnd,
	"size":       actors.BySize,
	"id":         actors.ByID,
}

// splitOrder splits an order_by value into its direction and its field name, in lower case and without underscores.
func splitOrder(orderBy string) (field string, descending bool) {
	field, descending = strings.CutSuffix(strings.TrimSpace(orderBy), " desc")
	return strings.ToLower(strings.ReplaceAll(strings.TrimSpace(field), "_", "")), descending
}

// order returns the sort order that a request specifies.
func order(req *pb.ListTransfersRequest) (by actors.Order, descending bool, _ *errcode.Error) {
	name, descending := splitOrder(req.GetOrderBy())
	by, known := orders[name]
	switch {
	case !known || (name == "" && descending):
		return by, false, errcode.FieldErrorf(errcode.Filter, "orderBy",
			`must be create_time, finish_time, size or id, optionally followed by " desc"`)
	case req.GetNewestFirst() && name != "":
		return by, false, errcode.FieldErrorf(errcode.Filter, "newestFirst",
			`cannot be combined with orderBy; use orderBy "create_time desc"`)
	}
	return by, descending || req.GetNewestFirst(), nil
}
