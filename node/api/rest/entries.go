package rest

import (
	"context"
	"net/http"

	"google.golang.org/protobuf/proto"

	"godwit/node/api/translate"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
)

// entries returns the source for a listing: one message for each entry.
func (g get) entries(r *http.Request, body []byte) (source, *errcode.Error) {
	// Unlike other routes, this route makes the node contact a server, so no foreign page may call
	// it.
	if http.NewCrossOriginProtection().Check(rpcRequest(r, g.route.procedure, body)) != nil {
		return nil, errcode.Errorf(errcode.Origin, "cross-origin requests are not allowed")
	}
	req := &pb.ListEntriesRequest{}
	e := translate.ReadJSON(body, req)
	return func(ctx context.Context, send func(string, proto.Message) error) error {
		return g.Entries(ctx, req, func(entry *pb.Entry) error { return send("", entry) })
	}, e
}
