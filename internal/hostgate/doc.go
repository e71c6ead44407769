// Package hostgate implements the host limiter, which enforces per-host connection and rate limits on a node.
//
// Transfers, listings and checks access the same server concurrently, so they must share its connection and rate
// limits, and must all slow down when the server is overloaded. Each node therefore has one [Gates] value, with one
// gate per host (a server or a bucket). A gate only delays requests. Retries belong to package retry, with the
// exception of [RepeatForbidden] and [StartRace].
//
// # Limiters
//
// A limiter enforces a connection limit and an optional request rate. Its holders are the admitted requests that are
// still in progress. A request must satisfy all of these limiters:
//
//   - The node's [Share] of the host, set by package admission. A share of 0 connections blocks all requests.
//   - The adaptive limits of the request's [Login], learned from the host's responses. A login is a namespace plus its
//     credentials, so throttling one login does not slow down another.
//   - Any limits the user set for the request's job, such as a sync ([WithLimits]). The processes on a data folder share
//     these through locks; see siblings.go.
//   - The congestion windows of the node and the host, which are described below.
//
// A connection limit is "stated" if it is explicitly configured, as opposed to a default or learned limit. Multiplexed
// requests ([Request.Multiplexed]) count only against stated limits. Rate limits space requests evenly, 3% below the
// configured rate, and allow no bursts. Small reads over HTTP/2 are streams, up to four of which count as one connection
// of the default limit; see streams.go.
//
// # Request lifecycle
//
//  1. Each backend call gets a context from [Gates.Context] and passes it to [Enter] before sending a request.
//     Requests whose context has no gate, such as webhooks, never wait.
//  2. The request joins its host's queue. Namespaces are scheduled by weighted fair queuing, and requests within a
//     namespace are FIFO. A nested request whose call already holds a connection, such as an upload opening its
//     source, skips the queue but is still subject to limits and pauses. So does a write that follows its check.
//  3. After each state change, the gate scans the queue from the front. It admits every request whose login is not
//     paused and whose limiters all have a free connection and rate budget. A blocked request does not block those
//     behind it. Timeouts from [WithTimeout] and [AfterFunc] are suspended while the request waits.
//  4. If the request had to wait, Enter calls [Call.Recheck]. It then returns a [Pass], and the caller sends the
//     request.
//  5. The caller reports the response, which updates the login's adaptive limits.
//  6. The caller releases the connection with [Pass.Leave]. For HTTP, this happens when the response body reaches
//     EOF or is closed.
//
// The request's [Class] modifies steps 2 and 3. [Urgent] and [AfterCheck] requests go to the front of the queue. An
// [Extra] request fails immediately if its login is paused, or if a stated limit or a limit lowered by throttling has no
// free connection; it still waits for default limits and rate limits. An [Ahead] request is optional: it waits while
// another one is running and the login is at the server's estimated connection limit. Other requests then wait up to
// 2s for one of those connections.
//
// # Throttling and pauses
//
// A login starts with 8 connections (256 for a bucket) and no rate limit. It gains one connection per successful
// request, and doubles its connections every 100ms while all are held by long requests and others are waiting. The
// limits are lowered when requests for three different files get status 429 or 503 and more than 10% of recent
// responses are rejections, so a single broken file does not cause throttling. The limits then recover gradually; see
// [hostlimit.Learn]. The cuts are undone if rejections go on well below a rate that the host has been serving.
//
// If a server refuses three connections in a row while it accepts others, those become the limit; see refused.go.
//
// A pause delays all of a login's requests, regardless of class. There are two kinds:
//
//   - A Retry-After header pauses the login until the given time. Requests wait for as long as it takes.
//   - A ban starts when requests for three different files get 429 or 503 with no success in between. For buckets, a
//     503 counts only with Retry-After, and retries of broken files do not count. The gate then sends single probe
//     requests with exponential backoff from 500ms to 90s. The first successful probe ends the ban. Once a ban has
//     lasted longer than a request's [Call.MaxBanWait], the request fails with a transient error without being sent.
//
// An [AfterCheck] request, or a write under [WithCheckedWrites], also fails if a pause would delay it by more than 10s,
// because its check would be stale by then. After any other wait of that length, the first such write repeats the check.
//
// # Congestion windows
//
// After [Gates.EnableWindow], all hosts share one window, which limits concurrent requests to what the network link
// carries; see package congestion. Dialers register their connections with [TrackDial]. The bottleneck may also be at
// the other end, so each host has a window of its own, and the node's window shrinks only if several hosts are affected.
//
// Room in the node's window goes to the waiting host with the fewest requests. Requests compete if they have the same
// host, login and kind: write, read or lookup ([ForLookup]). A request without a competitor may exceed its host's window,
// and also the node's once the same requests have filled that for 5s. If all its competitors are older than 30s, one
// request may do the same. Urgent and nested requests never wait for a window, and an [Extra] request fails if the link is
// congested. A request does not count while its body is unread, or while its server takes seconds to answer a read. If
// a host responds slowly and its bodies arrive within a few round trips, more and more reads may wait for it uncounted.
//
// A request also exceeds both windows if its [Job] has a higher priority than those of all its competitors, or if it was
// created at least 5s apart from them and they have run for 5s. That time doubles with each such request in progress.
//
// # Late and slow responses
//
// Each login remembers the response times and rates of its latest reads. A read without a response after 1s and four
// times the 90th percentile is sent again, at most twice, and the first usable response wins ([StartRace]). Package
// hedge uses the rates to request the rest of a slow body again. A login may repeat one request plus 5% of those that
// were answered, and waste 1 MiB plus 3% of the bytes that it received. Nothing is repeated under a rate limit, at a
// stated connection limit, on a congested link, or within a minute of a rejection.
//
// # Overdrafts
//
// A download can hold a connection while waiting for an upload that also needs one, so a strict limit could deadlock.
// To prevent this, the gate lets a request exceed a connection limit (an overdraft) in two cases:
//
//   - Every holder is blocked on this process rather than on the server: its body is not being read, or it has a nested
//     request in the queue. A write is then admitted after 2s, a read after 5s, and the other side of a same-host copy
//     immediately. This also applies to stated limits.
//   - The same requests have held all connections for 2s. One extra connection is then granted, but only if the share is
//     a default or the request is [AfterCheck]. Under a stated limit, a listing therefore waits behind busy downloads.
//
// To make such deadlocks rare, the source and destination sides of same-host copies are each limited to half of the
// connections, with a minimum of one.
//
// # Idle connections
//
// Servers count idle connections too, so connection pools register each connection as a [Conn]. At the limit, a new
// connection evicts the one that has been idle longest. Idle connections over a stated limit are closed immediately.
//
// # Failures
//
// If a request's context is done, the request is dequeued and Enter returns the cause. Lowering a share does not
// interrupt requests; the gate stops admitting new ones until enough finish. Learned limits and pauses are not
// persisted across restarts. A login's state is dropped after one minute without requests or pauses.
//
// # Invariants
//
//   - One mutex guards all of a node's gates, and is never held while blocking.
//   - A request's state only moves forward: queued, optionally admitted, then released.
//   - Rate limits and pauses are never bypassed. A limiter with no holders grants no overdraft.
//   - Each limiter's counters match its queued and admitted requests. Tests verify this with recount.go.
//
// # Reading order
//
// Start with context.go, call.go and pass.go for the request lifecycle, gate.go for the queue, and limiter.go for the
// limits. Special cases are in check.go, class.go, job.go, overdraft.go, pause.go, race.go, repeat.go and window.go. See
// response.go and forbidden.go for HTTP, conn.go for idle connections, timer.go for timeouts, and gates.go and usage.go
// for the API used by package admission.
//
// See docs/adr/gate.md for the design rationale.
package hostgate
