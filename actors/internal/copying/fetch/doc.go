// Package fetch fetches one running download: its connections read from the source and write parts
// to a store. It samples what the connections wait for, as a profiler does, to find the [Bottleneck].
//
// The package reports progress and failures as events, and does not decide what a failure means for
// the transfer. It writes no records, and neither publishes nor removes the result.
package fetch
