// Package owner is the shell of every actor that owns the record of a transfer, a group or a task.
//
// [Actor] holds requests until the record is loaded, executes effects in order, and delays those
// that depend on a write. A [Logic] implements the behavior of one kind of record.
//
// A [Scope] bounds the goroutines and timers of an actor: they report by message, and no result
// outlives its scope. A panic is a bug; it is logged where it happened and restarts only its actor.
package owner
