// Package httpupload sends uploads over HTTP with the protocol that the server supports: a single
// request, ranges, Google Cloud Storage, presigned S3 parts, tus, or IETF resumable uploads. Each
// protocol has its own file.
package httpupload
