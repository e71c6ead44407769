// Package transferactor has the actor of one running transfer. The actor owns the transfer's record, turns
// messages into events, and executes the effects of transfer.Apply (actor.go). It persists a snapshot of
// its state in that record (snapshot.go). Its supervisor is its shard (shardactor/supervision.go).
//
// It does not decide what happens next, and knows no other transfers, shards or nodes.
package transferactor
