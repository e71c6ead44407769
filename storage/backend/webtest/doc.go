// Package webtest provides servers that misbehave on demand: an [Origin] to download from, and a
// [Sink] to upload to.
//
// The origin serves content that is computed, never stored. Every byte is a function of (seed,
// generation, offset), so any downloaded file can be verified, and a mix of two generations or a
// shifted range is identified exactly. The origin listens on a real loopback socket, keeps a ledger
// of what it served to whom, and lets a test change its [Behavior] while transfers run. The sink
// records the content uploaded to each path, and injects a [SinkFault] into requests.
//
// Neither server decides whether a client behaved correctly; tests check the ledger.
package webtest
