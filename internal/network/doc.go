// Package network connects to servers and says why that, or a request, has failed.
//
// [Routes] are for HTTP: each [Route] is a way to a server, through a proxy or not, with
// certificates of its own. An [Exchange] is one request on it. A [Transport] is for other
// protocols. All connections are opened under the policy of package egress.
//
// # Time
//
// Connecting, the TLS handshake and the response header have time-outs of their
// own. A body must not stall while it is read (body.go); the time in which the
// caller does not read does not count, and a download may take as long as it wants.
package network
