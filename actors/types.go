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

// The types in System's methods and configuration are declared in internal packages. This file re-exports them.

type (
	// Query selects transfers for List.
	Query = index.Query
	// Page is one page of a list.
	Page = index.Page
	// Summary holds cluster-wide statistics for one namespace.
	Summary = lists.Summary
	// RateHistory holds the transfer rates for the last few minutes.
	RateHistory = lists.RateHistory
	// Inspected describes a download's source.
	Inspected = inspect.Inspected
	// Ensurer makes destinations current; see [System.NewEnsurer].
	Ensurer = intake.Ensurer
	// EnsureOptions are the options of an [Ensurer].
	EnsureOptions = intake.EnsureOptions
	// Submitter creates and changes transfers on behalf of an [Ensurer].
	Submitter = intake.Submitter
	// Ensured is the result of one request to an [Ensurer].
	Ensured = intake.Ensured
	// FoundResult is the result of [System.FindResult].
	FoundResult = intake.Result
	// NodeStatus describes a cluster member and its jobs.
	NodeStatus = admin.NodeStatus
	// Access holds the rules for which files, objects and servers transfers and tasks may use.
	Access = access.Rules
	// Peers sends requests to other nodes.
	Peers = router.Peers
	// Cursor is a position in a list.
	Cursor = index.Cursor
	// Order is a list's sort order.
	Order = index.Order
	// End describes a transfer's outcome for the Meter.
	End = transferactor.Outcome
	// Syncs sends requests to syncs on any node.
	Syncs = syncactor.Requests
	// Completion is a completion group as users see it.
	Completion = groups.Completion
	// Group is a transfer group as users see it.
	Group = groups.Group
	// Task is a task as users see it.
	Task = groups.Task
	// TaskActions provides the operations that tasks execute.
	TaskActions = taskactor.Actions
	// Command is one run of a task's command.
	Command = taskactor.Command
	// CommandResult is the result of a task's command.
	CommandResult = taskactor.CommandResult
	// Links enforces the limits of a node's network links.
	Links = admission.Links
	// LinksConfig configures Links.
	LinksConfig = admission.LinksConfig
	// LinkStatus is the state of a network link.
	LinkStatus = admission.LinkStatus
	// Stores resolves a transfer's URLs to backends.
	Stores = ends.Stores
	// Content describes a transfer's result for readers.
	Content = watch.Content
	// ReadOptions selects a byte range of a transfer's result.
	ReadOptions = watch.ReadOptions
	// Self is this node's identity and role.
	Self = ownership.Self
	// LeasePosition is an ordered value that identifies one version of a node's lease.
	LeasePosition = ownership.Position
	// SpanIDs generates span IDs.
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

// Member states.
const (
	MemberAlive    = placement.Alive
	MemberDraining = placement.Draining
	MemberSuspect  = placement.Suspect
	MemberDead     = placement.Dead
)

// ErrNotCarriedOut is wrapped by errors from Peers when a request did not reach the member, or was rejected before it
// had any effect.
var ErrNotCarriedOut = router.ErrNotCarriedOut

// Sort orders for lists.
const (
	ByID       = index.ByID
	ByCreation = index.ByCreation
	ByEnd      = index.ByEnd
	BySize     = index.BySize
)

const (
	// NoTimeout makes a reader wait indefinitely for a paused transfer.
	NoTimeout = watch.NoTimeout
	// LeasePrefix is the key prefix for leases in the state store.
	LeasePrefix = ownership.LeasePrefix
	// OwnersKey is the key of the record that assigns shards to nodes.
	OwnersKey = ownership.Key
	// KindRevoked is the kind of request that asks a node whether a lease in its state store is revoked.
	KindRevoked = router.KindRevoked
)

// NewLinks returns Links with no network links configured.
func NewLinks() *Links { return admission.NewLinks() }

// StoredLease returns a node's lease in the store and its position, or zero values if there is none.
func StoredLease(ctx context.Context, store storage.RecordStore, node string) (*recordpb.Lease, LeasePosition, error) {
	lease, _, err := ownership.ReadLeaseRecord(ctx, store, node)
	return lease, ownership.PositionOf(lease), err
}

// LeaseIsHeld reports whether a running process is renewing a lease. It may block for as long as a takeover takes.
func LeaseIsHeld(ctx context.Context, store storage.RecordStore, lease *recordpb.Lease) (bool, error) {
	return ownership.IsHeld(ctx, store, lease)
}

// WokenLease returns a copy of an idle lease with the idle flag cleared, so that it expires unless its node renews it.
func WokenLease(lease *recordpb.Lease) *recordpb.Lease { return ownership.Woken(lease) }

// NormalizeTraceparent returns the canonical form of a traceparent header, or "" if it is invalid.
func NormalizeTraceparent(header string) string { return tracing.Normalize(header) }

// Uses reports whether any URL that the transfer reads from or writes to has a scheme that satisfies the predicate has.
func Uses(spec *request.Spec, has func(place.Scheme) bool) bool { return ends.Uses(spec, has) }

// Siblings reaches the other processes on a data folder.
type Siblings = router.Siblings
