// Package network connects to servers and classifies connection and request failures.
//
// HTTP uses [Routes]: each [Route] reaches a server directly or through a proxy, with its own
// certificates. An [Exchange] is a single request on a route. Other protocols use a [Transport]. All
// connections are subject to a [Policy]. The url*.go files parse URLs and redirects, and the
// response*.go files interpret response statuses and headers.
//
// # Egress
//
// A service fetches user-supplied URLs, so its [Policy] denies non-public addresses unless the
// operator allows them. The policy is checked twice: on the URL, to reject it early, and on every
// address that is dialed.
//
// # HTTP/2
//
// A small read that runs beside others offers HTTP/2 when it dials (http2.go). Such reads share connections only once
// the host limiter allows no more of them. Everything else uses HTTP/1.1. If a stream fails, its request is sent again
// ([Attempts]), and unless the server has merely retired the connection, the host gets HTTP/1.1 for a minute.
//
// # Timeouts
//
// Dialing, the TLS handshake and the response header have separate timeouts. Reading a body fails
// if it stalls (body.go). Time between the caller's reads does not count, and a download has no
// overall timeout. A connection also fails if the server acknowledges nothing for the stall timeout (acktimeout.go).
//
// If a connection times out or keeps getting the status 503, its address counts as failed (addresses.go). New
// connections try that address last, and the kept HTTP connections to it are replaced (conn_tracker.go).
//
// A missing route counts as a lost network only if the routing table agrees (offline.go).
package network
