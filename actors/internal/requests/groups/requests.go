package groups

import (
	"context"
	"time"

	"google.golang.org/protobuf/proto"

	"godwit/actors/internal/base/entity"
	"godwit/actors/internal/base/message"
	"godwit/actors/internal/sharding/index"
	"godwit/actors/record"
	clusterpb "godwit/protos/godwit/cluster/v1"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
	"godwit/transfer/task"
)

// Requests is a client for the groups and tasks in a cluster. It is safe for concurrent use. Its errors are
// *errcode.Error.
type Requests struct {
	cluster Router
	sealer  record.Sealer
	// checkTask rejects a new or updated task if the access rules forbid it.
	checkTask func(ns string, spec *task.Spec) *errcode.Error
	// timeout is how long a request waits for an entity that is migrating to another node.
	timeout time.Duration
	// listing is set in the copy that reads the entities of a list; see [message.EntityRequest.Listed].
	listing bool
}

// NewRequests returns a Requests for a cluster. checkTask is applied to every new or updated task. timeout is how long
// a request waits for an entity that is migrating.
func NewRequests(cluster Router, sealer record.Sealer, checkTask func(ns string, spec *task.Spec) *errcode.Error, timeout time.Duration) *Requests {
	return &Requests{cluster: cluster, sealer: sealer, checkTask: checkTask, timeout: timeout}
}

// forList returns a copy of s for reading the entities of a list.
func (s *Requests) forList() *Requests {
	list := *s
	list.listing = true
	return &list
}

// ask sends a request without arguments to an entity, and decodes the response into res, unless res is nil.
func (s *Requests) ask(ctx context.Context, at record.Address, op string, res proto.Message) error {
	r := message.EntityRequest{At: at, Op: op, Listed: s.listing && op == message.OpGet}
	return entity.AskWith(ctx, s.cluster, r, &clusterpb.Empty{}, res)
}

// Router sends requests to transfers, groups and tasks on all nodes.
type Router interface {
	entity.Requester
	entity.Lister
	List(ctx context.Context, q index.Query) (index.Page, error)
	Get(ctx context.Context, id string) (*record.View, error)
	Command(ctx context.Context, id string, ev transfer.Event, etag string) (*record.View, error)
}

// Cluster sends requests to transfers, groups and tasks on all nodes.
type Cluster interface {
	entity.Requester
	// Members returns all of a group's transfers, including finished ones.
	Members(ctx context.Context, of record.Address) ([]message.Member, *errcode.Error)
}

// listPage is the page size used by listBrief.
const listPage = 1000

// listBrief returns the transfers that match a query for a completion group, without reading their records.
// They may include members of earlier groups with the same id.
func (s *Requests) listBrief(ctx context.Context, q index.Query) (found []*record.View, _ error) {
	q.Namespace = namespace.Of(q.CompletionGroup)
	q.Brief = true
	q.Limit = listPage
	err := index.Visit(ctx, s.cluster.List, q, func(view *record.View) bool {
		found = append(found, view)
		return true
	})
	return found, err
}
