// Package objstore contains code shared by the object store backends: an HTTP transport with timeouts and lease
// checks, retries, in-memory parts, prefix listings, and metadata handling.
//
// Objects are named "bucket/key". Errors are of type *storage.Error unless documented otherwise.
package objstore
