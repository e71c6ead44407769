// Package objstore has what the backends of object stores share: the HTTP transport with its timeouts and its
// check of the lease, retries, parts in memory, listings by prefix, and metadata.
//
// An object has the name "bucket/key". Errors are of type *storage.Error unless a comment says otherwise.
package objstore
