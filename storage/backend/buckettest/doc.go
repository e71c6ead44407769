// Package buckettest runs the backend suite and the probes against a bucket in S3, Azure or Google Cloud Storage,
// with the credentials of the environment, and prints a table of the results:
//
//	go test -C storage/backend/buckettest -timeout 1h -bucket s3://BUCKET
//
// Without -bucket it uses only fakes.
//
// fake-gcs-server is known to fail "takeover of an upload", and MinIO 2025-01-20 "swap of a missing key".
package buckettest
