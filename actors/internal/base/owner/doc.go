// Package owner has the code shared by every actor that owns the record of a transfer, a group or a
// task.
//
// [Actor] holds requests until the record is loaded, executes effects in order, and delays those
// that depend on a write. A [Logic] implements the behavior of one kind of record.
//
// A [Scope] bounds the lifetime of an actor's goroutines and timers. They report their results by
// message, and results are discarded once the scope has ended. A panic is a bug; it is logged where
// it happened and restarts only its actor.
package owner
