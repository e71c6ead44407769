package apigate

import (
	"context"
	"net"

	"google.golang.org/protobuf/proto"

	"godwit/node/api/auth"
)

// requestInfo holds what this package knows about a request. It travels in the context, because net/http and Connect
// lie between the steps that set and read it. Each step stores a modified copy, so a request cannot affect another one
// on the same connection. The zero value has no rights.
type requestInfo struct {
	conn     net.Conn      // set by [WithConn]
	identity auth.Identity // set by [Guard.Authenticate]
	access   Access        // set by [Guard.Authorize]
	message  proto.Message // set by [Budget.ReadBody]
	response *statusWriter // set by [WithStatus]
}

type infoKey struct{}

func withInfo(ctx context.Context, info requestInfo) context.Context {
	return context.WithValue(ctx, infoKey{}, info)
}

func infoOf(ctx context.Context) requestInfo {
	info, _ := ctx.Value(infoKey{}).(requestInfo)
	return info
}
