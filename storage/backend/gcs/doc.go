// Package gcs is the backend for Google Cloud Storage.
//
// It uses the JSON API, except for downloads, which use the XML API because its responses include the metadata. An
// object's generation serves as its ETag and as the precondition for writes and deletes.
//
// Small objects are written in a single request. Large ones use a resumable upload, so the bucket never contains
// temporary objects. In both cases the server verifies the CRC-32C before publishing the object.
//
// Internally, objects are named "bucket/key".
package gcs
