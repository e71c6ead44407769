// Package message has the requests for transfers and their answers, as actors of a node send them.
// All are values without contexts, channels or content of transfers.
package message
