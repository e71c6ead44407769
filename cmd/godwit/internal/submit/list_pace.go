package submit

import (
	"context"
	"iter"
	"slices"
	"sync"
	"time"

	"godwit/cmd/godwit/internal/cli"
	"godwit/node/config"
	"godwit/transfer/place"
)

// A queued transfer uses ten times as much memory as a list entry. For long lists, transfers are therefore created gradually as
// others finish.

const (
	maxBacklog = 12288 // hard limit on unfinished transfers
	// sharedBacklog is the budget of unfinished transfers that is shared among all hosts. Each host may use only an
	// eighth of what remains of it, so that a slow host cannot starve the others.
	sharedBacklog  = 8192
	minHostBacklog = 16 // minimum backlog allowed per host
	// Delay the submission of partially filled batches, because each batch needs its own watch stream.
	paceDelay     = 100 * time.Millisecond
	delayPerWatch = 10 * time.Millisecond // added for each open stream
)

// serverMemory is the amount of memory assumed for a server, since servers do not report it.
const serverMemory = 8 << 30

// isPaced reports whether to create transfers gradually to save memory. It returns an error if the list is too long to queue.
func (r *Runner) isPaced(all []*Request, embedded bool, own config.Memory) (bool, error) {
	memory := own.Available()
	if !embedded {
		memory = serverMemory
	}
	most := int(memory / config.MemoryPerQueued)
	fits := most == 0 || len(all) <= most || r.InOrder
	// Create transfers gradually only for a local foreground command. A server needs the whole list to finish it on its
	// own, and the rest of a piped list would be lost if this command were killed.
	inForeground := embedded && !r.outlivesCommand()
	savesWholePipe := r.PipedList && fits
	paced := inForeground && !savesWholePipe && slices.ContainsFunc(all, (*Request).mayWait)
	if paced || fits {
		return paced, nil
	}
	if !embedded { // the server may have more memory than assumed
		r.App.Warn("the server needs about " + cli.HumanBytes(int64(len(all))*int64(config.MemoryPerQueued)) +
			" of memory for this list; if it has less, split the list")
		return false, nil
	}
	return false, cli.WithAdvice(cli.Usagef("cannot queue %d transfers: %s of memory is enough for only %d", len(all), cli.HumanBytes(int64(memory)), most),
		"Split the list into smaller parts. For downloads, this limit applies only with --detach, --no-start or groups.")
}

// mayWait reports whether creating the transfer can be put off until others have finished, which saves memory in a long
// list. This is true only for plain downloads. Groups need all of their members up front, and local copies and moves
// could keep modifying files after an interrupt.
func (r *Request) mayWait() bool {
	return r.isDownload() && r.Options.GetGroup() == "" && r.Options.GetCompletionGroup() == ""
}

// backlog tracks unfinished transfers to limit how many exist at once. It is safe for concurrent use.
type backlog struct {
	// hasSpace is signaled when enough transfers have finished to fill another chunk.
	hasSpace chan struct{}
	// ordered disables per-host limits so that the list order is preserved.
	ordered bool

	mu        sync.Mutex            // guards the fields below
	hostOf    map[*outcome]string   // host of each unfinished transfer
	perHost   map[string]int        // number of unfinished transfers per host
	ended     int                   // transfers that finished since the last chunk was submitted
	watches   int                   // open watch streams
	unread    []*outcome            // entries that have not been processed yet
	postponed map[string][]*outcome // entries skipped because their host was at its limit
}

func newBacklog() *backlog {
	return &backlog{
		hasSpace:  make(chan struct{}, 1),
		hostOf:    map[*outcome]string{},
		perHost:   map[string]int{},
		postponed: map[string][]*outcome{},
	}
}

// chunks yields list entries as capacity becomes available, clearing the slice. Pass each chunk to [backlog.finish] when done.
func (b *backlog) chunks(ctx context.Context, all []*outcome) iter.Seq[[]*outcome] {
	return func(yield func([]*outcome) bool) {
		b.unread = all
		for ctx.Err() == nil {
			chunk, more := b.take()
			if (len(chunk) > 0 && !yield(chunk)) || !more {
				return
			}
			if len(chunk) < watchedChunkSize {
				b.awaitSpace(ctx)
			}
		}
	}
}

func (b *backlog) take() (chunk []*outcome, more bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.ended = 0
	isOpen := func() bool { return len(chunk) < watchedChunkSize && len(b.hostOf) < maxBacklog }
	for host, lines := range b.postponed {
		for len(lines) > 0 && isOpen() && b.add(lines[0], host) {
			chunk = append(chunk, shift(&lines))
		}
		b.postponed[host] = lines
		if len(lines) == 0 {
			delete(b.postponed, host)
		}
	}
	for len(b.unread) > 0 && isOpen() {
		o := shift(&b.unread)
		var host string
		if !b.ordered {
			host = place.Of(o.want.Source).Host()
		}
		if b.add(o, host) {
			chunk = append(chunk, o)
		} else {
			b.postponed[host] = append(b.postponed[host], o)
		}
	}
	if len(chunk) > 0 {
		b.watches++
	}
	return chunk, len(b.unread)+len(b.postponed) > 0
}

// shift removes and returns the first element, clearing its slot so that it can be garbage collected.
func shift(lines *[]*outcome) *outcome {
	first := take(&(*lines)[0])
	*lines = (*lines)[1:]
	return first
}

// add adds o unless host is at its limit, and reports whether it was added.
func (b *backlog) add(o *outcome, host string) bool {
	if b.perHost[host] >= max(minHostBacklog, (sharedBacklog-len(b.hostOf))/8) {
		return false
	}
	b.hostOf[o] = host
	b.perHost[host]++
	return true
}

// remove removes o from the backlog. It does nothing if o is not present.
func (b *backlog) remove(o *outcome) {
	b.mu.Lock()
	defer b.mu.Unlock()
	host, found := b.hostOf[o]
	if !found {
		return
	}
	delete(b.hostOf, o)
	b.perHost[host]--
	if b.perHost[host] == 0 {
		delete(b.perHost, host)
	}
	b.ended++
	if b.ended == watchedChunkSize && len(b.hasSpace) == 0 {
		b.hasSpace <- struct{}{}
	}
}

// finish removes a chunk from the backlog once it is no longer being watched.
func (b *backlog) finish(chunk []*outcome) {
	for _, o := range chunk {
		b.remove(o)
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.watches = max(0, b.watches-1)
}

// awaitSpace blocks until the next chunk is due or ctx is canceled.
func (b *backlog) awaitSpace(ctx context.Context) {
	b.mu.Lock()
	delay := paceDelay + time.Duration(b.watches)*delayPerWatch
	b.mu.Unlock()
	select {
	case <-b.hasSpace:
	case <-time.After(delay):
	case <-ctx.Done():
	}
}

// chunks splits a list into batches for submission.
func (l *listRun) chunks(ctx context.Context, all []*outcome) iter.Seq[[]*outcome] {
	switch {
	case !l.wait:
		return slices.Chunk(all, chunkSize)
	case l.paced && slices.ContainsFunc(all, func(o *outcome) bool { return o.want.mayWait() }):
		l.backlog.ordered = l.ordered
		return l.backlog.chunks(ctx, all)
	}
	return slices.Chunk(all, watchedChunkSize)
}
