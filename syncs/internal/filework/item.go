package filework

import (
	"context"

	"golang.org/x/sync/semaphore"

	"godwit/storage/backend"
	"godwit/syncs/filetree"
	"godwit/transfer/errcode"
)

// Item is one file of [Pool.Run], with what its attempts share.
type Item struct {
	// Index is the position of the file's path.
	Index int

	path     string
	run      *run
	finished bool
	// failure is the temporary error of the last attempt.
	failure *errcode.Error
	// release releases the item's connections. It is nil if the item has none.
	release func()
	// waitsIn counts the item while it waits for a disk, and is nil otherwise.
	waitsIn *semaphore.Weighted
	// mailbox is the tree that has opened the file and may not deliver it again, and held is the content.
	// Both may be nil.
	mailbox *filetree.Tree
	held    *heldFile
}

// Connect waits until the item may use connections.
func (it *Item) Connect(ctx context.Context) error {
	if err := context.Cause(ctx); err != nil || it.release != nil {
		return Stop(err)
	}
	it.Disconnect() // an item with a connection may be waiting for its place at the disk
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

// AwaitDisk releases the connections of an item that needs only a local disk from now on. If too many files are
// waiting, the item keeps its connections, which bounds the open files. Packed files are too many for that, so they
// block until there is room or ctx ends.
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

// reserve waits for one of the connections.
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
