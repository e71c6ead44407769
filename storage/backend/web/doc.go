// Package web is the backend of HTTP servers. It reads over HTTP/1.1 and HTTP/2, and writes with the
// protocols of package upload/protocol.
//
// [Client.Open] turns a request for a range into a response whose bytes are
// known to belong to the content that was asked for, or into an *errcode.Error. It
// delivers no bytes of an answer that contradicts itself, sends credentials only to
// the origin that they were given for, and connects to no address that the policy of
// package egress denies. It does not retry.
//
// # Redirects
//
// Package net/http would send credentials on to subdomains, other ports and other
// schemes, so redirect.go follows redirects itself. Each Open starts again from
// Request.URL: a redirect target is often a signed address that expires while the
// transfer lives, and the original one knows where the content is now. That costs
// one round trip a part, which 16 MiB parts make small.
package web
