// Package network connects to servers and explains why a connection or a request has failed.
//
// [Routes] are for HTTP: each [Route] reaches a server directly or through a proxy, with its own
// certificates. An [Exchange] is one request on a route. A [Transport] is for other protocols. All
// connections are opened under a [Policy]. The files url*.go parse URLs and redirects, and
// response*.go interpret the status and the headers of a response.
//
// # Egress
//
// A service fetches URLs that its users supply. Its [Policy] denies non-public addresses unless the
// operator has allowed them. The policy is checked twice: for the URL, which permits an early
// rejection, and for every address that a connection is opened to.
//
// # Time
//
// Connecting, the TLS handshake and the response header have separate timeouts. A body must not
// stall while it is read (body.go). The time between the caller's reads is not measured, and a
// download has no overall time limit.
package network
