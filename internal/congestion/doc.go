// Package congestion estimates how many concurrent requests a network link can carry.
//
// If hundreds of requests share a slow link, all of them time out, and what they sent is lost. Requests can also be slow
// because of their server, a rate limit or their reader, and then more of them do no harm. The kernel's TCP statistics
// tell the two cases apart: on a full link, packets wait in a queue or are dropped.
//
// A [Path] reads the statistics of the connections to one host and summarizes them in a [Sample]. A [Window] turns
// samples into a limit on concurrent requests, which is the sum of three terms:
//
//   - A minimum of 2.
//   - One request for each 64 KiB per second of throughput, and one for every four requests completed per second. On a
//     fast link, this term exceeds the number of requests in progress, so the window has no effect even if the link is full.
//   - Headroom, which starts at 6 and vanishes within about a second of congestion. Without congestion, it grows like
//     TCP's slow start: with each completed request, and with time while requests are slow for other reasons. Growth
//     slows as the link nears congestion, and resumes gradually afterwards.
//
// A link is congested if a quarter of its recent traffic waited in a queue, or if it loses more packets than a poor
// wireless link does. A measurement of the queue expires after 10 seconds, or after as long as the queue has lasted.
// The window then grows until a new request measures it again.
//
// Statistics are available on Linux and macOS. On other systems, a window only grows.
package congestion
