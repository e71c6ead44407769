// Package message has the requests for transfers and their responses, as exchanged by the actors of
// a node. All are values without contexts, channels or content of transfers.
package message
