package submit

import (
	"cmp"
	"context"
	"iter"
	"slices"
	"sync"
	"time"

	"godwit/cmd/godwit/internal/cli"
	"godwit/node/config"
	"godwit/transfer/place"
)

// A queued transfer takes ten times the memory of its line, so the transfers of a paced list are created as others end.

const (
	// A host may have an eighth of what all hosts leave of sharedBacklog, so that stuck hosts leave room for the
	// others. It may have minHostBacklog in any case, until all hosts together have maxBacklog.
	sharedBacklog  = 8192
	minHostBacklog = 16
	maxBacklog     = 12288
	// Each chunk needs a watch of its own. A chunk that is not full therefore waits for paceDelay, and for
	// delayPerWatch for each earlier chunk that is still watched.
	paceDelay     = 100 * time.Millisecond
	delayPerWatch = 10 * time.Millisecond
)

// serverMemory is assumed for a server, which does not tell its memory.
const serverMemory = 8 << 30

// isPaced reports whether the creation of transfers is postponed. A server continues a list without the command, so
// it gets the whole list at once. A piped list would be lost if the command were killed, so it is paced only if it must
// be. A list that is not paced is refused if its node would be killed, at each start, for lack of memory.
func (r *Runner) isPaced(all []*Request, embedded bool, own config.Memory) (bool, error) {
	memory := cmp.Or(own.Limit, own.Machine)
	if !embedded {
		memory = serverMemory
	}
	most := int(memory / config.MemoryPerQueued)
	fits := most == 0 || len(all) <= most || r.InOrder
	paced := embedded && !r.Detached() && !r.NoStart && !(r.PipedList && fits) && slices.ContainsFunc(all, (*Request).mayWait)
	if paced || fits {
		return paced, nil
	}
	if !embedded { // the server may have more memory than is assumed
		r.App.Warn("the server needs about " + cli.HumanBytes(int64(len(all))*int64(config.MemoryPerQueued)) +
			" of memory for this list; if it has less, split the list")
		return false, nil
	}
	return false, cli.WithAdvice(cli.Usagef("%d transfers would be queued at once, but %s of memory hold only %d", len(all), cli.HumanBytes(int64(memory)), most),
		"Split the list, and run one part after another. Downloads have no such limit without --detach, --no-start and groups.")
}

// mayWait reports whether a request can be paced. The members of a group decide when its tasks run. Copies of local
// files and moves would keep changing files while an interrupted command records the rest.
func (r *Request) mayWait() bool {
	return r.isDownload() && r.Options.GetGroup() == "" && r.Options.GetCompletionGroup() == ""
}

// backlog has the unfinished transfers of a paced list. It is safe for concurrent use.
type backlog struct {
	// hasRoom receives when enough transfers have ended to fill a chunk.
	hasRoom chan struct{}
	// ordered counts all lines for one host, so that none passes another.
	ordered bool

	mu sync.Mutex // guards what follows
	// hostOf has the transfers, and perHost counts them.
	hostOf  map[*outcome]string
	perHost map[string]int
	// ended counts the transfers that have ended since the last chunk, and watches the unfinished chunks.
	ended, watches int
	// unread is the rest of the list. postponed has the lines before it whose hosts had no room.
	unread    []*outcome
	postponed map[string][]*outcome
}

func newBacklog() *backlog {
	return &backlog{
		hasRoom:   make(chan struct{}, 1),
		hostOf:    map[*outcome]string{},
		perHost:   map[string]int{},
		postponed: map[string][]*outcome{},
	}
}

// chunks yields the lines of a list as their hosts get room, until ctx ends. The lines of one host keep their order.
// The caller must pass each chunk to [backlog.finish]. chunks clears the list.
func (b *backlog) chunks(ctx context.Context, all []*outcome) iter.Seq[[]*outcome] {
	return func(yield func([]*outcome) bool) {
		b.unread = all
		for ctx.Err() == nil {
			chunk, more := b.take()
			if (len(chunk) > 0 && !yield(chunk)) || !more {
				return
			}
			if len(chunk) < watchedChunkSize {
				b.awaitRoom(ctx)
			}
		}
	}
}

// take returns the next chunk, which may be empty, and whether lines are left.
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

// shift removes the first of some lines, so that it can be freed later, and returns it.
func shift(lines *[]*outcome) *outcome {
	first := take(&(*lines)[0])
	*lines = (*lines)[1:]
	return first
}

// add reports whether a host has room for a line, and adds the line if so.
func (b *backlog) add(o *outcome, host string) bool {
	if b.perHost[host] >= max(minHostBacklog, (sharedBacklog-len(b.hostOf))/8) {
		return false
	}
	b.hostOf[o] = host
	b.perHost[host]++
	return true
}

// remove makes room for another line, unless the transfer is not in the backlog.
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
	if b.ended == watchedChunkSize && len(b.hasRoom) == 0 {
		b.hasRoom <- struct{}{}
	}
}

// finish removes what is left of a chunk that is no longer watched.
func (b *backlog) finish(chunk []*outcome) {
	for _, o := range chunk {
		b.remove(o)
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.watches = max(0, b.watches-1)
}

// awaitRoom waits until the next chunk is due, or ctx has ended.
func (b *backlog) awaitRoom(ctx context.Context) {
	b.mu.Lock()
	delay := paceDelay + time.Duration(b.watches)*delayPerWatch
	b.mu.Unlock()
	select {
	case <-b.hasRoom:
	case <-time.After(delay):
	case <-ctx.Done():
	}
}

// chunks divides a list into the parts that are submitted together.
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
