// Package webtest provides HTTP servers with fault injection: an [Origin] to download from and a
// [Sink] to upload to.
//
// The origin generates its content on the fly. Every byte is a function of (seed, generation,
// offset), so tests can verify any download and pinpoint mixed generations or shifted ranges. The
// origin listens on a real loopback socket, records what it served to each client in a ledger, and
// lets tests change its [Behavior] while transfers run. The sink records the content uploaded to
// each path and can inject a [SinkFault] into requests.
//
// Neither server validates client behavior; tests do that by inspecting the ledger.
package webtest
