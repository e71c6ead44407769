// Package network connects to servers and explains why a connection or a request has failed.
//
// [Routes] are for HTTP: each [Route] reaches a server directly or through a proxy, with its own
// certificates. An [Exchange] is one request on a route. A [Transport] is for other protocols. All
// connections are opened under the policy of package egress.
//
// # Time
//
// Connecting, the TLS handshake and the response header have separate timeouts. A body must not
// stall while it is read (body.go). The time between the caller's reads is not measured, and a
// download has no overall time limit.
package network
