// Package firstgc raises the threshold for the first garbage collection from 4 to 16 MiB. Most commands exit before
// reaching it.
//
// The initialization of the libraries alone would start a collection, so main is too late for this. A package with so
// few imports is initialized before most of them.
package firstgc

import (
	"runtime"
	"runtime/debug"
)

func init() {
	const postponed = 400
	usual := debug.SetGCPercent(postponed)
	first := new(*byte) // unreachable immediately, so the first collection runs the cleanup
	runtime.AddCleanup(first, func(percent int) {
		if chosen := debug.SetGCPercent(percent); chosen != postponed {
			debug.SetGCPercent(chosen) // the command set its own value in the meantime
		}
	}, usual)
}
