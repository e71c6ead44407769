// Package hostgate makes the requests of a node wait until their host can take them.
//
// Transfers, listings and checks reach the same server at the same time. A limit on connections or on the request rate
// holds only if all of them obey it together, and a server that asks for fewer requests must get fewer from all of
// them. A node therefore has one [Gates], with one gate for each host, where a host is a server or a bucket. The gate
// delays requests. Apart from [RepeatForbidden] it does not repeat them; package retry does that.
//
// # Limiters
//
// A limiter has a limit on connections and perhaps a request rate. The requests that it has admitted, and that have not
// left yet, are its holders. A request must satisfy all of these limiters:
//
//   - The node's [Share] of the host, which package admission sets. With a share of 0 connections all requests wait.
//   - The limits that the request's [Login] has learned from the responses of the host. A login is a namespace with its
//     credentials, so what one login learns does not slow another.
//   - The limits that the user has set for the request's work, such as one sync ([WithLimits]), if there are any.
//
// A limit on connections is "stated" if it comes from a setting, and is otherwise a default or learned. A request that
// shares its connection with others ([Request.Multiplexed]) is a holder only under a stated limit. A rate spaces
// requests evenly, 3 % below the rate and without a burst.
//
// # The life of a request
//
//  1. Each call of a backend gets a context from [Gates.Context], and the code that sends a request calls [Enter] with
//     it. A request whose context has no gate, such as that of a webhook, never waits.
//  2. The request joins the queue of its host. Namespaces take turns there in proportion to their weights, and the
//     requests of one namespace keep the order of their arrival. A request within a call that already holds a
//     connection, such as an upload that opens its source, goes ahead of the queue, but still waits for limits and
//     pauses.
//  3. After each change, the gate goes through the queue from the front. It admits every request whose login is not
//     paused, and whose limiters all have a free connection and a turn in their rate. A request that must wait does not
//     hold up those behind it. The timeouts of [WithTimeout] and [AfterFunc] stop while their request waits.
//  4. If the request has waited, Enter calls [Call.Recheck]. It then returns a [Pass], and the caller sends the
//     request.
//  5. The caller reports the response, from which the login learns.
//  6. The request leaves the gate with [Pass.Leave], which frees its connection. An HTTP request leaves when its body
//     ends or is closed.
//
// The [Class] of a request changes steps 2 and 3. [Urgent] and [AfterCheck] requests go to the front of the queue. An
// [Extra] request fails at once if its login is paused, or if a stated limit or a limit that refusals have lowered has
// no free connection. It does wait for a default limit, and for its turn in a rate. An [Ahead] request is optional, and
// waits while another one runs and the login has as many connections as the server is assumed to accept. Other requests
// then wait up to 2 s for one of those connections.
//
// # Refusals and pauses
//
// A login starts with 8 connections, or 256 at a bucket, and without a rate. It gains a connection with each request
// that is served, and doubles its connections every 0.1 s while long requests hold all of them and others wait. The
// limits fall when requests for three different files get the status 429 or 503, and refusals are over a tenth of the
// recent responses. One broken file therefore slows nothing. The limits then recover gradually; [hostlimit.Learn] has
// the rules.
//
// A pause delays all requests of a login, whatever their class. There are two kinds:
//
//   - A response with Retry-After pauses the login until that time. Requests wait for it however long it is.
//   - A ban begins when requests for three different files get 429 or 503, and none is served in between. The 503 of a
//     bucket counts only with Retry-After. The gate then sends single requests, called probes, at intervals that double
//     from 0.5 s to 90 s. The first probe that is served ends the ban. Once a ban has outlasted the [Call.Patience] of
//     a request, that request fails with a transient error instead of waiting, and is not sent.
//
// An [AfterCheck] request, or a write under [WithCheckedWrites], also fails if either kind of pause would hold it for more
// than 10 s, because its check would be stale by then.
//
// # Overdrafts
//
// A download may hold a connection while its bytes wait for an upload that needs one too, so a strict limit could
// deadlock. The gate therefore admits a request beyond a limit on connections, which is called an overdraft, in two
// cases:
//
//   - Every holder has been waiting for this process and not for the server: nobody reads its body, or a request within
//     its call is queued. A write then begins after 2 s, a read after 5 s, and the other side of a copy within the host
//     at once. This applies to stated limits too.
//   - The same requests have held all connections for 2 s. One connection is then lent, but only beyond a share that is
//     a default, or to an [AfterCheck] request. Under a stated limit, a listing therefore waits behind busy downloads.
//
// To make such deadlocks rare, the sources and the destinations of copies within one host each get at most half of the
// connections, but at least one.
//
// # Idle connections
//
// Servers also count idle connections, so the connection pools report each connection as a [Conn]. At a limit, a new
// connection replaces the one that has been idle longest. Idle connections beyond a stated limit are closed at once.
//
// # Failures
//
// A request whose context ends leaves the queue, and Enter returns the cause. A lower share interrupts no request; the
// gate admits no more until enough have left. Nothing is stored, so a process that restarts knows no learned limit and
// no pause. A gate also forgets a login that has been unused for a minute, once its last pause is that long over.
//
// # Invariants
//
//   - One mutex guards all gates of a node, and nobody waits while holding it.
//   - A request is first queued, then perhaps admitted, and has finally left. It never goes back.
//   - A request rate and a pause have no exceptions. A limiter without holders grants no overdraft.
//   - The counters of each limiter match the requests that are queued and admitted. Tests check that with recount.go.
//
// # Reading order
//
// Read call.go and pass.go for the life of a request, gate.go for the queue, and limiter.go for the limits. The
// exceptions are in class.go, overdraft.go and pause.go. After those come response.go and forbidden.go for HTTP,
// conn.go for idle connections, timer.go for timeouts, and gates.go and usage.go for what package admission sets and
// reads.
//
// docs/adr/gate.md has the reasons for this design.
package hostgate
