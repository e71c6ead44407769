// Package servers has the servers that nodes under test use: the [Origin] of their downloads and
// the [Receiver] of their webhooks. The servers inject faults on demand and record all requests.
//
// This package is not a supported API, and may change in any release.
package servers
