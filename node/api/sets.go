package api

import (
	"context"

	"google.golang.org/protobuf/reflect/protoreflect"

	"godwit/internal/caller"
	"godwit/node/api/translate"
	"godwit/transfer/errcode"
)

// maxExamined is the maximum number of entries that one call examines to fill a filtered page. If the limit is reached,
// the call returns a short page with a next-page token.
const maxExamined = 10000

// kind describes a type of named resource, such as nodes, groups, completion groups or tasks.
type kind[T, M any] struct {
	// check rejects an invalid name.
	check func(name string) *errcode.Error
	name  func(T) string
	show  func(T) *M
}

// call applies do to the named resource and responds with its new state.
func (k kind[T, M]) call(ctx context.Context, name string, do func(context.Context, string) (T, error)) (*M, error) {
	if e := k.check(name); e != nil {
		return nil, e
	}
	found, err := do(ctx, name)
	if err != nil {
		return nil, stopped(ctx, err)
	}
	return k.show(found), nil
}

// remove deletes the named resource.
func (k kind[T, M]) remove(ctx context.Context, name string, do func(context.Context, string) error) error {
	if e := k.check(name); e != nil {
		return e
	}
	return do(ctx, name)
}

// owned describes a kind of resource whose names are scoped to a namespace. Its methods accept unqualified names and
// add the caller's namespace.
type owned[T, M any] struct{ kind[T, M] }

func ownedKind[T, M any](check func(name string) *errcode.Error, name func(T) string, show func(T) *M) owned[T, M] {
	return owned[T, M]{kind[T, M]{check, name, show}}
}

func (k owned[T, M]) call(ctx context.Context, name string, do func(context.Context, string) (T, error)) (*M, error) {
	return k.kind.call(ctx, name, func(ctx context.Context, name string) (T, error) { return do(ctx, caller.Qualify(ctx, name)) })
}

func (k owned[T, M]) remove(ctx context.Context, name string, do func(context.Context, string) error) error {
	return k.kind.remove(ctx, name, func(ctx context.Context, name string) error { return do(ctx, caller.Qualify(ctx, name)) })
}

// fetcher returns entries ordered by name, starting after the given name.
type fetcher[T any] func(ctx context.Context, after string, limit int) (page []T, more bool, err error)

// page returns the requested page. next is the token for the following page, or empty on the last page.
func (k kind[T, M]) page(ctx context.Context, tokens pageTokens, req listRequest, fetch fetcher[T], keep func(T) bool) (page []*M, next string, err error) {
	limit, e := pageSize(req)
	if e != nil {
		return nil, "", e
	}
	tokens = tokens.in(ctx)
	place, e := tokens.open(req)
	if e != nil {
		return nil, "", e
	}
	page, after, more, err := k.collect(ctx, string(place), limit, fetch, keep)
	if err != nil || !more {
		return page, "", err
	}
	return page, tokens.seal([]byte(after), req), nil
}

// collect returns up to limit entries that keep accepts, and the name of the last entry examined.
func (k kind[T, M]) collect(ctx context.Context, after string, limit int, fetch fetcher[T], keep func(T) bool) (page []*M, last string, more bool, err error) {
	for examined := 0; ; {
		found, more, err := fetch(ctx, after, limit)
		if err != nil {
			return nil, "", false, err
		}
		for i, entry := range found {
			after = k.name(entry)
			if keep(entry) {
				page = append(page, k.show(entry))
			}
			if len(page) == limit {
				return page, after, more || i < len(found)-1, nil
			}
		}
		examined += len(found)
		if !more || len(found) == 0 || examined >= maxExamined {
			return page, after, more && len(found) > 0, nil
		}
	}
}

// among returns a function that reports whether a status is in statuses. If statuses is empty, the function accepts
// every status.
func among[E protoreflect.Enum](statuses []E) (func(string) bool, error) {
	wanted := make(map[string]bool, len(statuses))
	for _, status := range statuses {
		if !translate.Named(status) {
			return nil, &errcode.Error{Code: errcode.Filter, Field: "statuses", Message: "unknown status"}
		}
		wanted[translate.Word(status, "")] = true
	}
	return func(status string) bool { return len(wanted) == 0 || wanted[status] }, nil
}
