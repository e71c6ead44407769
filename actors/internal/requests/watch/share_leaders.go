package watch

import (
	"context"
	"sync"
	"time"

	"godwit/actors/internal/sharding/router"
	"godwit/actors/record"
	clusterpb "godwit/protos/godwit/cluster/v1"
)

// When several transfers download the same URL, only one of them, the leader, fetches it. The node that keeps track of
// the leader is chosen by hashing the URL.

// leadTimeout is the timeout for looking up a leader. If the lookup fails, the transfer fetches the URL itself.
const leadTimeout = 500 * time.Millisecond

// askLeader returns the id of the leader for key: the transfer that fetches the content for all
// transfers that share it.
func (s *Sharing) askLeader(ctx context.Context, key []byte, id, lost string) (string, error) {
	m := s.cfg.Router.MemberFor("lead/" + string(key))
	switch {
	case m == nil:
		return "", record.NotHere(id)
	case m.Name == s.cfg.Node:
		return s.leaders.lead(key, id, lost), nil
	}
	ctx, cancel := context.WithTimeout(ctx, leadTimeout)
	defer cancel()
	res := &clusterpb.LeadResult{}
	err := s.cfg.Router.Call(ctx, *m, router.KindLead, &clusterpb.LeadCall{Key: key, Id: id, Lost: lost}, res)
	return res.GetId(), err
}

// ServeLead handles another node's request to look up or elect a leader.
func (s *Sharing) ServeLead(_ context.Context, c *clusterpb.LeadCall) (*clusterpb.LeadResult, error) {
	return &clusterpb.LeadResult{Id: s.leaders.lead(c.GetKey(), c.GetId(), c.GetLost())}, nil
}

// maxLeaders is the maximum number of leaders to track. When it is reached, the table is cleared.
const maxLeaders = 10_000

// leaders maps each key to its leading transfer. The zero value is ready to use and safe for concurrent use.
type leaders struct {
	mu    sync.Mutex
	byKey map[string]string
}

// lead returns the leading transfer for key. lost, if not empty, is a leader that the caller was unable to use. If key
// has no leader yet, or its leader equals lost, the transfer with the given ID becomes the leader.
func (l *leaders) lead(key []byte, id, lost string) string {
	l.mu.Lock()
	defer l.mu.Unlock()
	leader, found := l.byKey[string(key)]
	if found && leader != lost {
		return leader
	}
	if l.byKey == nil || len(l.byKey) >= maxLeaders {
		l.byKey = map[string]string{}
	}
	l.byKey[string(key)] = id
	return id
}
