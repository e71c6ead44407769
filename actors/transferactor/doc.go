// Package transferactor has the actor of one running transfer. The actor owns the transfer's record, turns
// messages into events, and executes the effects of transfer.Apply.
//
// It does not decide what happens next, and knows no other transfers, shards or nodes.
package transferactor
