// Package transferactor implements the actor for one active transfer. The actor turns messages into events, executes
// the resulting effects (actor.go), and persists a snapshot of its state (snapshot.go). Its shard supervises it.
//
// The state machine is in package transfer. The actor knows nothing about other transfers, shards or nodes.
package transferactor
