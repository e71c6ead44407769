// Package s3test provides S3 servers for tests.
//
// [StartVersity] runs a real server, versitygw, as a separate process on a temporary folder.
// [NewFake] starts a small in-process server whose requests can be made to fail, before or after
// they are executed, with a status, a lost response or silence. The fake stores the content that it
// receives or, for benchmarks, only counts it ([Fake.Discard]).
package s3test
