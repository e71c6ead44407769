// Package httpupload sends uploads over HTTP with the protocol that the server supports: a single
// request, ranges, Google Cloud Storage, presigned S3 parts, tus, or IETF resumable uploads. Each
// protocol has its own file, and client.go chooses among them.
//
// A [Sender] sends each request once. An [upload.Failure] reports whether the server may have
// executed the request, and whether the server has forgotten the upload. Content and headers go only
// to the origin of the upload and to URLs that the user named.
//
// A response is valid even if the connection breaks after it (see package network). However, a
// success response that arrives before all content was sent is not valid.
//
// docs/adr/uploads.md has the reasons for this design.
package httpupload
