// Package web implements the HTTP backend. It downloads over HTTP/1.1, and uploads using
// the protocols in package httpupload.
//
// [Client.Open] performs a range request and returns either a response verified to match the
// requested content, or an *errcode.Error. It rejects inconsistent responses before returning any
// data, sends credentials only to the origin they were given for, and never connects to an address
// denied by the [network.Policy]. It does not retry.
//
// # Redirects
//
// Package net/http would forward credentials to subdomains, other ports and other schemes, so
// redirect.go follows redirects itself. A download starts and resumes from Request.URL, and
// requests its later ranges where that led (shortcut.go). Redirect targets are often signed URLs that
// expire during the transfer, so after any failure the range starts again from Request.URL.
package web
