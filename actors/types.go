package actors

import (
	"context"

	"godwit/actors/internal/copying/ends"
	"godwit/actors/internal/copying/tracing"
	"godwit/actors/internal/requests/access"
	"godwit/actors/internal/requests/admin"
	"godwit/actors/internal/requests/groups"
	"godwit/actors/internal/requests/inspect"
	"godwit/actors/internal/requests/intake"
	"godwit/actors/internal/requests/lists"
	"godwit/actors/internal/requests/watch"
	"godwit/actors/internal/scheduling/admission"
	"godwit/actors/internal/sharding/index"
	"godwit/actors/internal/sharding/ownership"
	"godwit/actors/internal/sharding/router"
	"godwit/actors/syncactor"
	"godwit/actors/taskactor"
	"godwit/actors/transferactor"
	"godwit/cluster/placement"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// The types of the methods and the configuration of a System are declared by the internal packages
// that use them. This file makes them available to a node.

type (
	// Query selects transfers for List.
	Query = index.Query
	// Page is one page of a list.
	Page = index.Page
	// Summary holds cluster-wide statistics for one namespace.
	Summary = lists.Summary
	// RateHistory has the rates of the last minutes.
	RateHistory = lists.RateHistory
	// Inspected describes the content at the source of a download.
	Inspected = inspect.Inspected
	// FoundResult is the result of [System.FindResult].
	FoundResult = intake.Result
	// NodeStatus describes a member and its work.
	NodeStatus = admin.NodeStatus
	// Access has the rules for the files, objects and servers that transfers and tasks may name.
	Access = access.Rules
	// Peers sends requests to other nodes.
	Peers = router.Peers
	// Cursor is a position in a list.
	Cursor = index.Cursor
	// Order is the order of a list.
	Order = index.Order
	// End describes the end of a transfer for the Meter.
	End = transferactor.Outcome
	// Syncs has the methods for the syncs of all nodes.
	Syncs = syncactor.Requests
	// Completion is a completion group as users see it.
	Completion = groups.Completion
	// Group is a transfer group as users see it.
	Group = groups.Group
	// Task is a task as users see it.
	Task = groups.Task
	// TaskActions provides the operations that tasks execute.
	TaskActions = taskactor.Actions
	// Command is one run of the command of a task.
	Command = taskactor.Command
	// CommandResult is how a command of a task ended.
	CommandResult = taskactor.CommandResult
	// Links enforces the limits of a node's network links.
	Links = admission.Links
	// LinksConfig is the configuration of Links.
	LinksConfig = admission.LinksConfig
	// LinkStatus is the state of a network link.
	LinkStatus = admission.LinkStatus
	// Stores finds the backends for the URLs of a transfer.
	Stores = ends.Stores
	// Content describes the result of a transfer for readers.
	Content = watch.Content
	// ReadOptions select a range of a result.
	ReadOptions = watch.ReadOptions
	// Self is the identity and the role of this node.
	Self = ownership.Self
	// LeasePosition orders the leases of one node.
	LeasePosition = ownership.Position
	// SpanIDs generates the ids of spans.
	SpanIDs = tracing.IDs
)

type (
	// Topology lists the members of the cluster.
	Topology = placement.Topology
	// Member is one node of a cluster.
	Member = placement.Member
	// MemberState is the state of a member as seen by the local node.
	MemberState = placement.State
)

// The states of members.
const (
	MemberAlive    = placement.Alive
	MemberDraining = placement.Draining
	MemberSuspect  = placement.Suspect
	MemberDead     = placement.Dead
)

// ErrNotCarriedOut is wrapped by errors of Peers when a request did not reach the member, or was
// refused before anything was done.
var ErrNotCarriedOut = router.ErrNotCarriedOut

// The orders of a list.
const (
	ByID       = index.ByID
	ByCreation = index.ByCreation
	ByEnd      = index.ByEnd
	BySize     = index.BySize
)

const (
	// NoTimeout makes a reader wait for a paused transfer without a limit.
	NoTimeout = watch.NoTimeout
	// LeasePrefix begins the keys of leases in the state store.
	LeasePrefix = ownership.LeasePrefix
	// OwnersKey is the key of the record that assigns shards to nodes.
	OwnersKey = ownership.Key
	// KindRevoked is the kind of request that asks a node whether a lease in its state store is revoked.
	KindRevoked = router.KindRevoked
)

// NewLinks returns Links without any link.
func NewLinks() *Links { return admission.NewLinks() }

// StoredLease returns a node's lease in the store and its position, or zero values if there is none.
func StoredLease(ctx context.Context, store storage.RecordStore, node string) (*recordpb.Lease, LeasePosition, error) {
	lease, _, err := ownership.ReadLeaseRecord(ctx, store, node)
	return lease, ownership.PositionOf(lease), err
}

// LeaseIsHeld reports whether a running process renews a lease. It may take as long as a takeover.
func LeaseIsHeld(ctx context.Context, store storage.RecordStore, lease *recordpb.Lease) (bool, error) {
	return ownership.IsHeld(ctx, store, lease)
}

// WokenLease returns a copy of an idle lease that prompts a live node to renew the lease.
func WokenLease(lease *recordpb.Lease) *recordpb.Lease { return ownership.Woken(lease) }

// NormalizeTraceparent returns the canonical form of a traceparent header, "" if it is invalid.
func NormalizeTraceparent(header string) string { return tracing.Normalize(header) }

// Uses reports whether has returns true for the scheme of a URL that the transfer reads from or
// writes to.
func Uses(spec *request.Spec, has func(place.Scheme) bool) bool { return ends.Uses(spec, has) }
