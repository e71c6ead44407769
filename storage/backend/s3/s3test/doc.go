// Package s3test provides S3 servers for tests.
//
// [StartVersity] runs a real server, versitygw, as a separate process on a temporary folder.
// [NewFake] starts a small in-process server that can fail requests, before or after executing them,
// with an error status, a dropped response or a hang. The fake stores the content it receives or,
// for benchmarks, only counts the bytes ([Fake.Discard]).
package s3test
