// Package message defines the requests and responses that the actors on a node exchange.
// Messages are plain values: they contain no contexts, channels or file content.
package message
