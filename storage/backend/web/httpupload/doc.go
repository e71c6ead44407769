// Package httpupload uploads files over HTTP using whichever protocol the server supports: a single
// request, ranges, Google Cloud Storage, presigned S3 parts, tus, or IETF resumable uploads. Each
// protocol has its own file, and client.go selects one.
//
// A [Sender] never retries. An [upload.Failure] reports whether the server may have executed the
// request, and whether it has lost the upload. Content and headers are sent only to the upload's
// origin and to URLs the user specified.
//
// A response remains valid if the connection breaks after it arrives (see package network). However,
// a success response that arrives before all content was sent is invalid.
//
// See docs/adr/uploads.md for the design rationale.
package httpupload
