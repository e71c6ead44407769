// Package protocol sends uploads over HTTP, by the protocol that the server speaks: one
// request, ranges, Google Cloud Storage, presigned parts of S3, tus, or resumable uploads
// of the IETF. Each has a file of its own.
package protocol
