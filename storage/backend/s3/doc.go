// Package s3 is the backend for S3 and compatible stores, and the state store that is kept in one.
//
// [Records] is the compare-and-swap store. It sends single PUT requests with If-None-Match or
// If-Match. The client library never retries them, because a retried conditional write conflicts
// with its own first attempt and reports a success as a failure. [Backend] sends small objects in
// one request, and builds large ones by multipart upload. A repeated part is harmless, so this
// package retries parts and reads; each attempt reads from the buffer, never from the source.
//
// One pure function, [classify], turns every failure into a [storage.Error], based on the
// status, the S3 code and whether the request was sent. Errors omit server messages, because some
// servers echo request content in them.
//
// Package aws finds the endpoints, regions and credentials that the user has set up for AWS. Only
// packages in this folder import minio-go.
package s3
