// Package gcs is the backend for Google Cloud Storage.
//
// It uses the JSON API. Only content is read with the XML API, whose response also has the metadata. The ETag
// of an object is its generation, on which writes and removals are conditional.
//
// A small object is written with one request. The parts of a large one are appended to a resumable upload, so that
// the bucket never holds temporary objects. The server checks the CRC-32C of either before it publishes the object.
//
// Inside this package an object has the name "bucket/key".
package gcs
