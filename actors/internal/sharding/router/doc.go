// Package router sends each request to the node that owns the request's shard, which may be this
// node, and executes the requests that other nodes send here. While a shard moves, it briefly has no
// node that responds for it. The [Router] then retries, so that callers do not notice.
//
// The router also holds the current topology, and makes the calls to other nodes for the packages
// that work across the cluster.
package router
