// Package router sends each request to the node that owns its shard, which may be the local node, and serves requests
// from other nodes. A moving shard is briefly unavailable; the [Router] retries so that callers do not notice.
//
// The router also holds the current topology and makes remote calls on behalf of other cluster-wide packages.
package router
