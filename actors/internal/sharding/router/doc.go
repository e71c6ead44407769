// Package router sends each request to the node that owns its shard, which may be the local node, and serves requests
// from other nodes. A moving shard is briefly unavailable; the [Router] retries so that callers do not notice.
//
// The router also holds the current topology and makes remote calls on behalf of other cluster-wide packages.
//
// Without a service, it forwards requests to the process on the data folder that owns the record; see siblings.go, and
// docs/adr/own-node.md for the design rationale.
package router
