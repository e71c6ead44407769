package syncactor

import (
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"godwit/actors/internal/base/entity"
	"godwit/actors/internal/base/message"
	"godwit/actors/internal/base/owner"
	"godwit/actors/record"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage/backend"
	"godwit/syncs"
	"godwit/syncs/pages"
	"godwit/syncs/plan"
	"godwit/transfer/errcode"
)

// This file loads and saves the path and checksum lists that are too long to fit in a sync's record; see
// [syncs.State.LongLists]. A list is saved before the record refers to it, and is removed only after the record no
// longer does.

// listState tracks the loading of a sync's long lists.
type listState struct {
	unread, reading bool
	// held stashes the requests that are waiting for the lists.
	held []message.Stashed
}

type (
	// storeList and removeList are effects that block the queue until they finish.
	storeList struct {
		name string
		list plan.List
	}
	removeList struct{ name string }

	listsChanged struct{ err *errcode.Error }
	listsRead    struct {
		lists map[string]plan.List
		err   *errcode.Error
		// first is an event that was deferred until the sync's path lists are loaded, or nil.
		first syncs.Event
	}
)

var errListLost = errors.New("path and checksum list is missing or corrupt in the state store")

func (a *syncActor) pages() *pages.Store {
	return pages.Open(a.cfg.Pages, pages.Prefix(a.At.ID, a.sync.Created))
}

// holdForLists stashes a request if it needs lists that are not loaded yet. Reading an idle sync does not load them;
// otherwise "godwit status" would load the lists of all earlier commands into memory.
func (a *syncActor) holdForLists(ctx actor.Context, r *message.EntityRequest, to *actor.PID) (held bool) {
	mayRun := slices.Contains([]string{message.OpCreate, message.OpRun, message.OpResume, message.OpApprove}, r.Op)
	if a.lists.unread && mayRun && !a.lists.reading {
		a.readLists(ctx, nil)
	}
	if a.lists.reading {
		a.lists.held = append(a.lists.held, message.Stashed{Message: r, Sender: to})
	}
	return a.lists.reading
}

func (a *syncActor) readLists(ctx actor.Context, first syncs.Event) {
	a.lists.reading = true
	store := a.pages()
	wanted := a.sync.LongLists()
	a.Go(ctx, func(c context.Context) any {
		read := listsRead{first: first}
		read.lists, read.err = a.cfg.FromPages(c, func() (map[string]plan.List, error) {
			return store.Lists(c, wanted)
		})
		return read
	})
}

func (a *syncActor) onListsRead(ctx actor.Context, read listsRead) {
	if err := read.err; err != nil {
		if pages.IsLost(err.Err) {
			err = record.Unreadable(a.At, errListLost)
		}
		if read.first != nil { // the unfinished run cannot continue
			// Report the failure to the shard before rejecting the waiting requests, so that an immediate retry reaches
			// a new actor.
			ctx.Send(a.Reports, &entity.Faulty{At: a.At, Err: err})
			a.Close(ctx, err)
		}
		a.refuseHeld(ctx, err)
		return
	}
	held := a.lists.held
	a.lists = listState{}
	a.sync.SetLongLists(read.lists)
	if read.first != nil {
		a.report(read.first)
	}
	for _, h := range held {
		a.Dispatch(ctx, h.Message, h.Sender)
	}
}

func (a *syncActor) refuseHeld(ctx actor.Context, err *errcode.Error) {
	for _, h := range a.lists.held {
		owner.Refuse(ctx, h.Sender, err)
	}
	a.lists.held = nil
	a.lists.reading = false
}

// queueListChanges queues the effects that store new lists and remove unused ones after an event.
func (a *syncActor) queueListChanges(before map[string]plan.List) {
	after := a.sync.LongLists()
	for name, list := range after {
		if _, stored := before[name]; !stored {
			// Put this at the front of the queue, because a record write that is already queued would save the new
			// state, which refers to the list.
			a.Pending = slices.Insert(a.Pending, 0, any(storeList{name, list}))
		}
	}
	for name := range before {
		if _, used := after[name]; !used && a.sync.Exists() && !a.sync.Work.Removing {
			a.Queue(entity.Save{}, removeList{name})
		}
	}
}

func (a *syncActor) storeList(ctx actor.Context, e storeList) {
	store := a.pages()
	a.Await(ctx, func(c context.Context) any {
		return listsChanged{a.cfg.UsePages(c, func() error { return store.PutList(c, e.name, e.list) })}
	})
}

func (a *syncActor) removeList(ctx actor.Context, e removeList) {
	if _, usedAgain := a.sync.LongLists()[e.name]; usedAgain {
		return
	}
	store := a.pages()
	a.Await(ctx, func(c context.Context) any {
		if err := store.RemoveList(c, e.name); err != nil {
			a.cfg.warn(c, a.At.ID, "failed to remove old file list", backend.StoreError(err))
		}
		return listsChanged{}
	})
}

// onListsChanged discards the in-memory state if a list could not be stored. The sync is then reloaded from its record.
func (a *syncActor) onListsChanged(ctx actor.Context, changed listsChanged) {
	if changed.err != nil {
		a.Lose(ctx, changed.err)
		a.OnStop(ctx)
		ctx.Send(a.Reports, &entity.Lost{At: a.At})
	}
}

// dropLongScopes keeps long path lists out of a sync's record. For each run that is limited to a list of paths, it
// removes the paths from b if the list is stored separately.
func dropLongScopes(b *recordpb.Sync) {
	scopes := []*recordpb.SyncScope{b.GetQueuedScope(), b.GetPreview().GetRun().GetScope()}
	for _, run := range b.GetRuns() {
		scopes = append(scopes, run.GetScope())
	}
	for _, scope := range scopes {
		if scope.GetLongList() != "" {
			scope.Files = nil
		}
	}
}

// batchSpec returns the settings for the batch that processes the given page of a sync's plan.
func (w *worker) batchSpec(ctx context.Context, pass *syncs.Pass, page plan.PageRef) (plan.Spec, *errcode.Error) {
	spec := pass.StepSpec()
	if spec.LongList.Name == "" {
		return spec, nil
	}
	entries, failure := w.cfg.FromPages(ctx, func() ([]plan.Entry, error) {
		return w.pages.Get(ctx, page)
	})
	return *spec.ForPage(entries, pass.Rules()), failure
}

// createRequest returns the request that carries call, whose sealed settings are those of spec without its long list.
func (s *Requests) createRequest(spec *plan.Spec, call *recordpb.SyncCall) message.EntityRequest {
	at := syncAt(spec.Name)
	request := message.EntityRequest{At: at, Op: message.OpCreate}
	if spec.LongList.Name == "" {
		return request
	}
	request.List = plan.List{Files: spec.Filter.Files, Checksums: spec.Checksums}
	request.FullBody = sync.OnceValues(func() (_ []byte, err error) { //nolint:forbidigo // the router calls it, outside any actor
		full := proto.CloneOf(call)
		if full.Sealed, err = record.SealSync(spec, at.Key(), s.Sealer); err != nil {
			return nil, err
		}
		return proto.Marshal(full)
	})
	return request
}

// readList loads the separately stored path and checksum list for state.Spec. It does not load the path lists of
// individual runs, which the sync's owner may remove at any time.
func (s *Requests) readList(ctx context.Context, state *syncs.State) error {
	settings := syncs.State{Spec: state.Spec}
	lists, err := s.pagesOf(state).Lists(ctx, settings.LongLists())
	switch {
	case pages.IsLost(err):
		return record.Unreadable(syncAt(state.Spec.Name), errListLost)
	case err != nil:
		return backend.StoreError(err)
	}
	state.SetLongLists(lists)
	return nil
}

// restoreList rewrites spec's separately stored path and checksum list if the sync's record refers to it, and reports
// whether it did. This lets a repeated command repair a lost list, which would otherwise make the sync and its index
// unusable. See TestRepeatedCommandRestoresItsList.
func (s *Requests) restoreList(ctx context.Context, spec *plan.Spec) bool {
	state, err := s.read(ctx, spec.Name)
	if err != nil {
		return false
	}
	name := spec.LongList.Name
	if _, named := state.LongLists()[name]; !named {
		return false
	}
	return s.pagesOf(state).PutList(ctx, name, plan.List{Files: spec.Filter.Files, Checksums: spec.Checksums}) == nil
}
