// Package servers has the servers that nodes under test use: the [Origin] of their downloads and
// the [Receiver] of their webhooks. The servers inject faults on demand and record all requests.
package servers
