package client

import (
	"errors"
	"slices"
	"strconv"
	"strings"

	"connectrpc.com/connect/v2"
	"google.golang.org/protobuf/reflect/protoreflect"

	"godwit/internal/apirevision"
)

// Every request states the client's API revision, and an outdated server rejects it without executing it. Requests that
// create something then fail with "node.outdated". All others are sent again as JSON, because users must be able to
// see, pause and drain what such a server runs in order to upgrade it. A server rejects an unknown field in JSON,
// so it cannot ignore an option.

// revisionCodec is the binary codec, with the API revision as a parameter of its media type.
type revisionCodec struct{ connect.Codec }

func (c revisionCodec) Name() string {
	return c.Codec.Name() + "; " + apirevision.Parameter + "=" + strconv.Itoa(apirevision.Current)
}

// creates reports whether a method creates something, which an outdated server would do with other defaults.
func creates(method protoreflect.MethodDescriptor) bool {
	return slices.ContainsFunc([]string{"Create", "Ensure", "Add", "Spool"}, func(verb string) bool {
		return strings.HasPrefix(string(method.Name()), verb)
	})
}

// checkRevision records whether the server is outdated, given the result of receiving a response. It reports whether
// the server rejected the request for that reason. The header tells this from a wrong path in a current server's URL.
func (st *stream) checkRevision(err error) (rejected bool) {
	if apirevision.Parse(st.info.ResponseHeader().Get(apirevision.Header)) >= apirevision.Current {
		st.server.outdated.Store(false)
		return false
	}
	if failure, ok := errors.AsType[*connect.Error](err); ok {
		switch detailOf(failure).GetCode() {
		case codeMediaType, codePath, codeJSON:
			st.server.outdated.Store(true)
			return true
		}
	}
	return false
}
