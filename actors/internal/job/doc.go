// Package job has the actor of one running transfer. It owns the transfer's record, turns messages
// into events, and carries out the effects of transfer.Apply.
//
// It does not decide what happens next, and knows no other transfers, shards or nodes.
package job
