// Package parts splits content into parts and assigns them to connections.
//
// A download should use as many connections as improve throughput, not wait for its slowest connection, and
// lose little in a crash. All three goals rely on parts: numbered ranges that are fetched by one connection and
// stored independently. This package does no I/O and has no clock; package fetch runs the connections.
//
// See docs/adr/part-sizes.md for the design rationale.
//
// # Plan
//
// A [Plan] defines each part's offset and size. It is computed once per content version from the content size
// and the destination's [Limits]. All parts except the last have the same size:
//
//   - The default is the destination's preferred size: 4 MiB for a file and 5 MiB for S3.
//   - If the destination has no minimum, content of 2 to 255 such parts uses half that size, so that
//     connections finish closer together. Files between 4 MiB and 1 GiB therefore use 2 MiB parts. Files up to
//     4 MiB are a single part.
//   - If the part count would exceed the destination's limit, such as 10,000 in S3, the size is increased to
//     fit.
//   - A user-specified size is not adjusted. Planning fails if the destination does not support it or there
//     would be too many parts.
//
// For content of unknown size, the part size doubles every 1,000 parts, up to 5 GiB, and starts at 6 MiB or
// more if the destination has a minimum. A single connection fetches all parts.
//
// # Ledger
//
// A [Ledger] lists the stored parts and their checksums. If the destination can keep incomplete parts, as a
// file can, it also records their stored prefixes. The plan and ledger are part of the transfer's state and
// survive a crash. Everything below is in memory and is reset for each attempt, which fetches the missing parts
// starting with one connection.
//
// # Assigning parts
//
// A [Dispatcher] assigns missing parts to workers, one per connection. A run is a sequence of consecutive parts
// that one request can fetch.
//
//  1. An idle worker gets the longest unassigned run. The first worker of a new download therefore gets all
//     parts.
//  2. If no part is free, the worker steals the second half of the longest remaining run. It never steals a
//     part in progress, so no part is fetched by two workers at once.
//  3. A worker that finishes its run continues with any free parts that directly follow it.
//  4. If a worker fails or is stopped, its unfinished parts become free, including the one in progress.
//
// A slow connection thus loses its remaining parts and delays completion by at most its current part. New
// connections start slowly, so short runs are not worth splitting. A [Pace] measures how much longer a
// connection's first part takes than later ones, and step 2 steals only a half that is worth twice that
// difference. If parts are slow anyway, a single part is enough.
//
// # Connection count
//
// A [Tuner] samples the total rate about every 50 ms and adds connections in steps, up to a limit.
//
//  1. It starts with one connection and doubles the count at each step. While each connection delivers less
//     than 64 MB/s and no step has failed, it quadruples the count, because the server probably throttles each
//     connection.
//  2. A step is kept if it yields at least 35% of the ideal gain, for example 1.35 times the rate for twice the
//     connections. The next step follows immediately.
//  3. A step fails if the rate stays below that and has not risen for 0.4 s. The tuner then keeps as many
//     connections as the rate justifies, but no fewer than before, and tries again after 1 s. Both times double
//     with each consecutive failure, up to 4 s and 2 minutes.
//  4. If the server rejects or closes a connection while others work, the count drops to the working ones, and
//     the tuner waits 30 s unless it is already waiting. Later steps add one connection each. After a permanent
//     rejection, the working count becomes the limit for the rest of the attempt.
//
// # Invariants
//
//   - The parts of a plan cover the content without gaps or overlaps.
//   - Each part is finished, free, or assigned to exactly one worker. Finished parts are never reassigned.
//   - A ledger lists each part at most once, whole or as a prefix, and its byte count is their sum.
//   - A ledger is complete only if the size is known and its parts cover it without gaps.
//   - The tuner requests at least one connection and never exceeds its limit.
//
// # Reading order
//
// Start with part.go, plan.go and ledger.go for the stored state, then dispatcher.go, pace.go and tuner.go.
// They are combined in actors/internal/copying/fetch/fetcher.go.
package parts
