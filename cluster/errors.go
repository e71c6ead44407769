package cluster

import (
	"errors"
	"fmt"
)

// Errors returned by [Start] and [Cluster.Update].
var (
	// ErrClosed is returned after the node left or the cluster was closed.
	ErrClosed = errors.New("node left the cluster")
	// ErrMetaTooLong is returned if the node's metadata does not fit into a gossip message.
	ErrMetaTooLong = errors.New("node metadata is too long")
)

// Field names a value that all nodes of a cluster must have in common.
type Field string

// The Meta fields that must match across nodes. FieldMeta is reported if a node's metadata cannot be decoded at all.
const (
	FieldClusterID Field = "cluster id"
	FieldShards    Field = "shards"
	FieldProtocol  Field = "protocol"
	FieldMeta      Field = "meta"
)

// ListenError reports a failure to listen on the gossip address.
type ListenError struct{ Err error }

func (e *ListenError) Error() string { return "listen for gossip: " + e.Err.Error() }
func (e *ListenError) Unwrap() error { return e.Err }

// ForeignError reports that a node does not belong to this cluster.
type ForeignError struct {
	// Node is the other node's name, Addr its gossip address.
	Node, Addr string
	// Field is the field that differs; Theirs and Ours are its values.
	Field        Field
	Theirs, Ours string
}

func (e *ForeignError) Error() string {
	switch e.Field {
	case FieldClusterID:
		return fmt.Sprintf("node %s uses a different state store (cluster %s, expected %s): use the same --state-store on all nodes", e.Node, e.Theirs, e.Ours)
	case FieldShards:
		return fmt.Sprintf("node %s has %s shards, expected %s: use the same --state-store on all nodes", e.Node, e.Theirs, e.Ours)
	case FieldProtocol:
		return fmt.Sprintf("node %s runs an incompatible version of godwit: stop all nodes, then restart them with the same version", e.Node)
	}
	return fmt.Sprintf("cannot decode metadata from node %s: it may not be a godwit node", e.Node)
}

// KeyMismatchError reports that a seed was reached but cannot communicate with this node. Either
// the keys differ, or the address is not a gossip address.
type KeyMismatchError struct {
	// Seed is the address as configured.
	Seed string
	// Err is the connection error.
	Err error
}

func (e *KeyMismatchError) Error() string {
	return fmt.Sprintf("cannot communicate with node at %s: check that this is a gossip address and that all nodes use the same gossip key (%v)", e.Seed, e.Err)
}

func (e *KeyMismatchError) Unwrap() error { return e.Err }

// NameTakenError reports that another running node has this node's name.
type NameTakenError struct {
	// Name is the shared name, and Addr is the other node's gossip address.
	Name, Addr string
}

func (e *NameTakenError) Error() string {
	return fmt.Sprintf("node at %s already uses the name %s: give each node a unique --name", e.Addr, e.Name)
}
