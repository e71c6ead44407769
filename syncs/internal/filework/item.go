package filework

import (
	"context"

	"golang.org/x/sync/semaphore"

	"godwit/storage/backend"
	"godwit/syncs/filetree"
	"godwit/transfer/errcode"
)

// Item is one file processed by [Pool.Run], with the state shared by its attempts.
type Item struct {
	// Index is the index of the file's path.
	Index int

	path     string
	run      *run
	finished bool
	// failure is the temporary error from the last attempt.
	failure *errcode.Error
	// release releases the item's connections. It is nil if the item has none.
	release func()
	// waitsIn is the semaphore in which the item holds a slot while it waits for local disk I/O, or nil. The semaphore
	// limits how many files may wait at once.
	waitsIn *semaphore.Weighted
	// mailbox is the tree that the file was opened from, if its server may delete files once they are read. held is the
	// file's buffered content. Both may be nil.
	mailbox *filetree.Tree
	held    *heldFile
}

// Connect blocks until the item is allowed to use network connections.
func (it *Item) Connect(ctx context.Context) error {
	if err := context.Cause(ctx); err != nil || it.release != nil {
		return Stop(err)
	}
	it.Disconnect() // a connected item may be waiting for this item's disk permit
	var err error
	if size, small := backend.SmallFileSize(ctx); small {
		it.release, err = it.run.shares.join(ctx, it.run.weight(size), it.run.reserve)
	} else {
		it.release, err = it.run.reserve(ctx)
	}
	return Stop(err)
}

// Disconnect releases the item's connections, if it has any. The pool calls it after each attempt.
func (it *Item) Disconnect() {
	if it.waitsIn != nil {
		it.waitsIn.Release(1)
		it.waitsIn = nil
	}
	if it.release != nil {
		it.release()
		it.release = nil
	}
}

// AwaitDisk releases the connections of an item that has only local disk work left. If too many files are already
// waiting for the disk, the item keeps its connections, which bounds the number of open files. That bound is too loose
// when many tiny files share each connection, so in that case AwaitDisk blocks until there is capacity or ctx is done.
func (it *Item) AwaitDisk(ctx context.Context) {
	own := it.run.waiters
	switch {
	case it.waitsIn != nil:
	case own.TryAcquire(1):
		it.waitIn(own)
	case spareWaiters.TryAcquire(1):
		it.waitIn(spareWaiters)
	case it.run.packs.Load() && own.Acquire(ctx, 1) == nil:
		it.waitIn(own)
	}
}

func (it *Item) waitIn(waiters *semaphore.Weighted) {
	it.Disconnect()
	it.waitsIn = waiters
	it.run.addWorker()
}

// reserve waits for a free connection.
func (r *run) reserve(ctx context.Context) (release func(), err error) {
	select {
	case r.slots <- struct{}{}:
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
	if r.Connection == nil {
		return func() { <-r.slots }, nil
	}
	disconnect, err := r.Connection(ctx)
	if err != nil {
		<-r.slots
		return nil, err
	}
	return func() { disconnect(); <-r.slots }, nil
}
