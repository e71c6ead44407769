// Package owner provides the base for actors that own a record, such as a transfer, a group or a task.
//
// [Actor] stashes requests until the record is loaded, executes effects in order, and delays those that
// depend on a write. A [Logic] implements one kind of record.
//
// A [Scope] bounds the lifetime of an actor's goroutines and timers. They send their results as messages, which
// are discarded once the scope is canceled. A panic is logged where it happened and restarts only its own actor.
package owner
