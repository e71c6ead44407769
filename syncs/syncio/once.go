package syncio

import (
	"context"
	"sync"

	"godwit/syncs/internal/filework"
)

// perFolder runs a function successfully once per folder, deduplicating concurrent calls. It is safe for concurrent
// use.
type perFolder struct {
	mu sync.Mutex
	// calls holds the calls that succeeded or are in progress.
	calls map[string]*folderCall
}

type folderCall struct {
	// done is closed when err is set.
	done chan struct{}
	err  error
}

// do calls f, unless a call for the folder already succeeded or is in progress. In that case it returns that call's
// error.
func (p *perFolder) do(ctx context.Context, folder string, f func() error) error {
	p.mu.Lock()
	call, begun := p.calls[folder]
	if !begun {
		call = &folderCall{done: make(chan struct{})}
		if p.calls == nil {
			p.calls = map[string]*folderCall{}
		}
		p.calls[folder] = call
	}
	p.mu.Unlock()
	if begun {
		select {
		case <-call.done:
			return call.err
		case <-ctx.Done():
			return filework.Stop(context.Cause(ctx))
		}
	}
	call.err = f()
	if call.err != nil {
		p.mu.Lock()
		delete(p.calls, folder)
		p.mu.Unlock()
	}
	close(call.done)
	return call.err
}

// isDone reports whether a call for the folder has succeeded.
func (p *perFolder) isDone(folder string) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	call, begun := p.calls[folder]
	if !begun {
		return false
	}
	select {
	case <-call.done:
		return call.err == nil
	default:
		return false
	}
}
