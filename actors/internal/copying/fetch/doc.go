// Package fetch performs a single download, reading from the source over one or more connections and writing parts to
// a store. Like a profiler, it samples what the connections are blocked on to find the [Bottleneck].
//
// Progress and failures are reported as events, and the caller decides how to handle them. The package does not write
// records or publish or remove the downloaded file.
package fetch
