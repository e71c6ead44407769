// Package hostgate makes the requests of a node wait until their host can take them.
//
// A node has one [Gates], with one gate for each host. Each call of a backend gets a context from
// [Gates.Context], and the code that sends a request calls [Enter] with that context. A request whose context
// has no gate, such as that of a webhook, never waits.
//
// A request is first queued, then admitted, and has finally left the gate. The gate admits it when each of
// these limiters has a free connection and its request rate allows one more request:
//
//   - the node's [Share] of the host;
//   - the limits that the request's [Login] has learned from refusals ([hostlimit.Learn]);
//   - the limits that the user has set for the request's work, such as one sync ([WithLimits]).
//
// A limit on connections is "stated" if it comes from a setting, and otherwise a default or learned. A
// request may exceed a limit on connections in a few cases, mainly to end a deadlock. That is called an
// overdraft, and overdraft.go has the cases. A request rate has no such exceptions.
//
// A [hostlimit.Pause] delays all requests of a login, either until the time of a Retry-After header or during
// a ban. A ban is a period in which the host refuses every request. The gate then sends single requests,
// called probes, until the host serves one. The timeouts of [WithTimeout] and [AfterFunc] do not count the
// time that a request waits at a gate.
//
// Servers also count idle connections, so the connection pools report each connection as a [Conn].
//
// docs/adr/gate.md has the reasons for this design.
package hostgate
