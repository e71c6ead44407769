// Package web is the backend of HTTP servers. It reads over HTTP/1.1 and HTTP/2, and writes with
// the protocols of package httpupload.
//
// [Client.Open] turns a request for a range into a response whose bytes are known to belong to the
// requested content, or into an *errcode.Error. It delivers no bytes of a response that contradicts
// itself, sends credentials only to the origin that they were given for, and connects to no address
// that the [network.Policy] denies. It does not retry.
//
// # Redirects
//
// Package net/http would forward credentials to subdomains, other ports and other schemes, so
// redirect.go follows redirects itself. Each Open starts again from Request.URL, because a redirect
// target is often a signed URL that expires during the transfer, and the original URL leads to the
// current location. This costs one round trip per part, which is little with parts of 16 MiB.
package web
