// Package s3 implements the backend and the state store for S3 and compatible services.
//
// [Records] is the compare-and-swap store. It sends single PUT requests with If-None-Match or
// If-Match. The client library never retries them, because a retried conditional write can conflict
// with its own first attempt and turn a success into a failure. [Backend] writes small objects in
// one request and large ones by multipart upload. Part uploads are idempotent, so this package
// retries them, as well as reads. Each attempt reads from the buffer, never from the source.
//
// The pure function [classify] maps every failure to a [storage.Error], based on the status, the
// S3 error code and whether the request was sent. Errors omit server messages, because some
// servers echo request content in them.
//
// Package aws loads the user's AWS endpoints, regions and credentials. Only packages in this
// folder import minio-go.
package s3
