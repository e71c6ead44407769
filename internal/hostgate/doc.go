// Package hostgate makes the requests of a node wait until their host can take them.
//
// A node has one [Gates]. Each call of a backend gets a context from [Gates.Context], and the code that
// sends a request calls [Enter] with that context. A context without a gate, such as that of a webhook,
// never waits.
//
// A request needs a connection and a turn in the rate of three limiters: the node's [Share] of the host, what
// its [Login] has learned from refusals ([hostlimit.Learn]), and the limits of its work ([WithLimits]).
// A [hostlimit.Pause] holds all requests of a login. The clocks of [WithTimeout] and [AfterFunc] stop while a request waits.
//
// The pools of connections report each one as a [Conn], so that idle connections count too.
//
// docs/adr/gate.md has the reasons, and overdraft.go the cases in which a limit on connections gives way.
package hostgate
