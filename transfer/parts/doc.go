// Package parts divides content into parts and assigns them to connections.
//
// A download should use as many connections as make it faster, should not wait for its slowest connection, and
// should lose little in a crash. A part is the unit for all three: a numbered range of the content that one
// connection fetches, and that the destination stores on its own. This package only calculates. It does no I/O
// and has no clock; package fetch runs the connections and calls it.
//
// docs/adr/part-sizes.md has the reasons for this design.
//
// # The plan
//
// A [Plan] gives each part its offset and size. It is made once for each version of the content, from the size of
// the content and the [Limits] of the destination. All parts but the last have the same size:
//
//   - The size is the one that the destination prefers: 4 MiB for a file, and 5 MiB for S3.
//   - If the destination has no minimum, content of 2 to 255 such parts gets parts of half that size, so that
//     the connections finish closer together. A file above 4 MiB and below 1 GiB therefore has parts of 2 MiB. A file
//     of up to 4 MiB is one part.
//   - If there would be more parts than the destination allows, such as 10,000 in S3, the size grows until the
//     content fits.
//   - A size that the user has chosen is not adjusted. The plan fails if the destination does not accept that
//     size, or if there would be too many parts.
//
// Content of unknown size is the exception. Its parts double in size after every thousand, up to 5 GiB, and start
// with at least 6 MiB if the destination has a minimum. One connection fetches all of them.
//
// # The ledger
//
// A [Ledger] has the parts that the destination has stored, with their checksums. Where the destination can keep
// an incomplete part, as a file can, the ledger also has the stored beginning of that part. The plan and the
// ledger belong to the state of the transfer and outlast a crash. Everything below is in memory, and starts anew
// with each attempt: it fetches what the ledger lacks, and begins with one connection again.
//
// # Assigning parts
//
// A [Dispatcher] assigns the missing parts to workers, one for each connection. A run is a series of consecutive
// parts, which one request can fetch.
//
//  1. A worker without work gets the longest run that no worker has. The first worker of a new download
//     therefore gets all parts.
//  2. If no part is free, the worker takes the second half of the longest run that another worker has left. It
//     never takes the part that the other worker is fetching, so no part is fetched by two workers at once.
//  3. A worker that finishes its run continues with the free parts that follow directly, if there are any.
//  4. If a worker fails or is stopped, its unfinished parts become free, including the part in progress.
//
// A slow connection thus loses its remaining parts to the others, and can delay the end only by its current part.
// Because a new connection is slow at first, a short run is not worth splitting. A [Pace] compares how long a new
// connection took for its first part with the time for later parts. Step 2 takes only a half that makes up for
// twice the difference. If parts take long anyway, a single part is enough.
//
// # The number of connections
//
// A [Tuner] gets the total rate about every 50 ms, and tries more connections in steps, up to a limit.
//
//  1. It starts with one connection. A step doubles the number. While each connection delivers less than
//     64 MB/s and no step has failed, a step quadruples it, because the server probably limits each connection.
//  2. A step is kept if it brings at least 35 % of the ideal gain, for example 1.35 times the rate for twice the
//     connections. The next step follows at once.
//  3. A step has failed if the rate stays below that and has not risen for 0.4 s. The tuner then keeps only as
//     many connections as the rate justifies, and at least as many as before the step. It tries again after 1 s.
//     Both times double with each failure in a row, up to 4 s and 2 minutes.
//  4. If the server refuses or closes a connection while others work, the number falls to those that work. Unless
//     the tuner is waiting already, it waits for 30 s. From then on, each step adds only one connection. After a
//     refusal that is not temporary, the number that work becomes the limit, so the attempt never uses more again.
//
// # Invariants
//
//   - The parts of a plan cover the content without gaps or overlaps.
//   - Each part is finished, free, or in the run of exactly one worker. A finished part is not assigned again.
//   - A ledger has each part at most once, either whole or as a beginning, and its byte count is their sum.
//   - A ledger is complete only if the size is known, and its parts add up to that size without a gap.
//   - The tuner asks for at least one connection, and never for more than its limit.
//
// # Order of reading
//
// Read part.go, plan.go and ledger.go for what is stored, and then dispatcher.go, pace.go and tuner.go. The loop
// that combines them is in actors/internal/copying/fetch/fetcher.go.
package parts
