package node

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"godwit/actors"
	"godwit/actors/record"
	"godwit/internal/panics"
	"godwit/internal/retry"
	"godwit/node/peers"
	clusterpb "godwit/protos/godwit/cluster/v1"
	"godwit/storage/backend"
	"godwit/transfer/errcode"
)

// A node must be able to run every record of its cluster. This version checks that itself, and
// announces its format. The versions up to format 4 do neither, so the other members do it for them.

const (
	// askFormatAgain is the pause after a member has not responded.
	askFormatAgain = time.Second
	// formatWait is how long the response to a hello waits for the formats of the cluster and of the
	// sender, which is less than helloTimeout. formatPoll is how often it looks for the latter.
	formatWait = 2 * time.Second
	formatPoll = 20 * time.Millisecond
)

// checkFormat returns an error if the state store has records that this version cannot run.
func (n *Node) checkFormat(ctx context.Context) error {
	if err := n.formats.Refresh(ctx); err != nil {
		return backend.StoreError(err)
	}
	if format := n.formats.Known(); format > record.NewestFormat {
		return errcode.Errorf(errcode.NodeOutdated,
			"the state store has records of format %d, and this version of godwit knows up to %d: upgrade this node. "+
				"To downgrade, first remove those records and run 'godwit state fsck --repair' with the newer version",
			format, record.NewestFormat)
	}
	return nil
}

// withFormats returns a topology in which every member has a format. A member that announces none is
// asked, and keeps its shards meanwhile. The caller holds m.mu.
func (m *member) withFormats(t actors.Topology) actors.Topology {
	t.Members = slices.Clone(t.Members)
	maps.DeleteFunc(m.formats, func(incarnation string, _ uint32) bool {
		return !slices.ContainsFunc(t.Members, func(one actors.Member) bool { return one.Incarnation == incarnation })
	})
	for i, one := range t.Members {
		if one.Format != 0 {
			continue
		}
		format, asked := m.formats[one.Incarnation]
		if !asked {
			m.formats[one.Incarnation] = 0
			panics.Go(m.node.living, func() { m.askFormat(one) })
		}
		if format == 0 {
			format = record.FormatSyncs
		}
		t.Members[i].Format = format
	}
	return t
}

// askFormat tells the versions that announce no format apart: kindTeams came with format 4. It tries
// as long as both nodes are members.
func (m *member) askFormat(other actors.Member) {
	for {
		ctx, cancel := context.WithTimeout(m.node.living, announceTimeout)
		_, err := m.Call(ctx, other, kindTeams, nil)
		cancel()
		var format uint32
		switch {
		case err == nil:
			format = record.FormatSyncs
		case errors.As(err, new(peers.FailedError)):
			format = record.OldestFormat
		}
		if !m.setFormat(other.Incarnation, format) {
			return
		}
		select {
		case <-m.done:
			return
		case <-time.After(askFormatAgain):
		}
	}
}

// setFormat records the format of an incarnation, 0 if it is unknown, and reports whether it must be
// asked again.
func (m *member) setFormat(incarnation string, format uint32) (again bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	_, isMember := m.formats[incarnation]
	if isMember && format != 0 {
		m.formats[incarnation] = format
		m.publish()
	}
	return isMember && format == 0
}

// awaitFormat returns the format of an incarnation that announces none, or 0 if ctx ends first.
func (m *member) awaitFormat(ctx context.Context, incarnation string) uint32 {
	for {
		m.mu.Lock()
		format := m.formats[incarnation]
		m.mu.Unlock()
		if format != 0 || retry.Sleep(ctx, formatPoll) != nil {
			return format
		}
	}
}

// refuseOutdated returns the response to a hello that makes a starting node of an earlier version
// exit, or nil if that node can run all records.
//
// The only text of a member that those versions print is a file root which they lack: "node NAME has
// ROOT and this one does not: give all nodes the same folders". The reason therefore poses as one.
func (m *member) refuseOutdated(ctx context.Context, from string, body []byte) *clusterpb.HelloResult {
	ctx, cancel := context.WithTimeout(ctx, formatWait)
	defer cancel()
	n := m.node
	_ = n.formats.Refresh(ctx) // it may have been lowered for this node; otherwise the known one serves
	needed := n.formats.Known()
	var hello clusterpb.Hello
	if proto.Unmarshal(body, &hello) != nil || hello.GetFormat() != 0 || needed == 0 {
		return nil
	}
	if needed <= record.FormatSyncs {
		format := m.awaitFormat(ctx, strings.TrimPrefix(hello.GetMarker(), markerPrefix))
		if format == 0 || format >= needed {
			return nil
		}
	}
	n.cfg.Logger.WarnContext(ctx, "refused a node whose version cannot run all records of the cluster",
		slog.String("node", from), slog.Uint64("format", uint64(needed)))
	reason := fmt.Sprintf("records that need a newer version of godwit: upgrade this node, and ignore the advice about folders. "+
		"Node %s knows record format %d", n.cfg.Name, needed)
	return &clusterpb.HelloResult{SameKey: true, Roots: append(hello.GetRoots(), reason), Shared: hello.GetRoots()}
}
