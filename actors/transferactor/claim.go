package transferactor

import (
	"context"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/copying/ends"
	"godwit/actors/internal/copying/fetch"
	"godwit/internal/panics"
	"godwit/storage"
	"godwit/storage/backend"
	"godwit/transfer"
	"godwit/transfer/content"
)

// minClaimSize is the size in bytes below which fetching a file again is cheaper than creating a claim.
const minClaimSize = 1 << 20

// destinationClaim is the claim on a download's destination. A transfer holds it only while it has a slot.
type destinationClaim struct {
	// waitReason is not nil while another download has the claim.
	waitReason atomic.Pointer[string]

	mu   sync.Mutex // guards held, and is locked while the claim is awaited
	held backend.Claim
}

type (
	// discardClaimed is the effect that removes the partial file with this token, if the claim names it.
	discardClaimed struct{ token string }
	// claimChanged is the result of releaseClaim and discardClaimed.
	claimChanged struct{}
)

// release ends the claim. If completed is set, the partial file of an earlier download is of no more use.
func (d *destinationClaim) release(completed bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.held == nil {
		return
	}
	if completed {
		d.held.Replace("", content.Claim{})
	}
	d.held.Release()
	d.held = nil
}

func (d *destinationClaim) discard(token string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.held == nil {
		return
	}
	if named, _ := d.held.Partial(); named == token {
		d.held.Replace("", content.Claim{})
	}
}

func (d *destinationClaim) isHeld() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.held != nil
}

// releaseClaim blocks the queue until the claim is released, so that the command does not exit before then.
func (t *transferActor) releaseClaim(ctx actor.Context) {
	if t.state.IsRunning() || !t.claim.isHeld() {
		return
	}
	completed := t.state.Phase == transfer.PhaseCompleted
	t.Await(ctx, func(context.Context) any {
		t.claim.release(completed)
		return &claimChanged{}
	})
}

// queueDiscard removes a partial file that the last event has discarded, ahead of all other effects. Once the claim is
// released or the process killed, another job could resume the file without noticing what was wrong with it.
func (t *transferActor) queueDiscard(before *transfer.Generation) {
	if t.state.Traits.Claims && slices.Contains(t.state.Garbage, before.Upload) {
		t.Pending = slices.Insert(t.Pending, 0, any(discardClaimed{before.Token}))
	}
}

func (t *transferActor) discardClaimed(ctx actor.Context, e discardClaimed) {
	t.Await(ctx, func(context.Context) any {
		t.claim.discard(e.token)
		return &claimChanged{}
	})
}

// claimAttempt takes the claim on behalf of one effect. It runs outside the actor.
type claimAttempt struct {
	*destinationClaim
	scope  context.Context
	stores ends.Stores
	// state is a copy. Its ledger is still shared with the actor, and must not be used.
	state transfer.State
}

func (t *transferActor) claimAttempt() *claimAttempt {
	return &claimAttempt{destinationClaim: &t.claim, scope: t.Scope, stores: t.cfg.Stores, state: t.state}
}

// takeClaim takes the claim before the source is opened, so that a link which works only once is not spent on waiting,
// or on bytes that are already there.
func (t *transferActor) takeClaim(ctx actor.Context, e transfer.Claim) {
	a := t.claimAttempt()
	t.runWork(ctx, func(c context.Context) transfer.Event {
		a.mu.Lock()
		defer a.mu.Unlock()
		req := backend.ClaimRequest{Token: e.Token, Wait: func(string, content.Claim) bool { return true }}
		if a.resumes() && a.isLarge() {
			req.Content = new(a.state.ClaimContent())
		}
		if ev := a.take(c, req, e.NextToken, nil); ev != nil {
			return ev
		}
		if a.namesOtherFile() {
			a.held.Replace(e.Token, a.state.ClaimContent())
		}
		return transfer.Claimed{}
	})
}

// claimForBegin returns a function that makes the claim name the partial file which e creates. It returns an event
// instead if another download of the same file has taken the claim since the source was opened.
func (t *transferActor) claimForBegin(e transfer.Begin, run *fetch.Run) func(context.Context) transfer.Event {
	if !t.state.UsesClaims() || t.state.Phase.Terminal() {
		return proceed
	}
	a := t.claimAttempt()
	return func(c context.Context) transfer.Event {
		a.mu.Lock()
		defer a.mu.Unlock()
		ours := a.state.ClaimContent()
		wait := func(_ string, theirs content.Claim) bool {
			if !theirs.HasKey(ours.Key) { // waiting would cost the response, and gain nothing
				return false
			}
			if resp := run.Take(); resp != nil {
				_ = resp.Body.Close() // the other download may need the connection
			}
			return true
		}
		if a.held == nil && a.isLarge() {
			if ev := a.take(c, backend.ClaimRequest{Token: e.Token, Content: &ours, Wait: wait}, e.Token, &e); ev != nil {
				return ev
			}
		}
		if a.held != nil {
			a.held.Replace(e.Token, ours)
		}
		return nil
	}
}

func (a *claimAttempt) resumes() bool { return a.state.Gen.Upload != (transfer.UploadRef{}) }

// namesOtherFile reports whether the transfer has a partial file on record that the claim does not name. Another download
// has then probably taken it over, and may have finished.
func (a *claimAttempt) namesOtherFile() bool {
	if a.held == nil || !a.resumes() {
		return false
	}
	token, _ := a.held.Partial()
	return token != a.state.Gen.Token
}

func (a *claimAttempt) isLarge() bool {
	size := a.state.Gen.Plan.Size
	return size >= minClaimSize || size == content.UnknownSize
}

// take waits for the claim, and adopts a partial file of the same request under nextToken. It returns nil if it neither
// waited nor adopted. insteadOf is the effect that it precedes, or nil.
func (a *claimAttempt) take(ctx context.Context, req backend.ClaimRequest, nextToken string, insteadOf *transfer.Begin) transfer.Event {
	store := a.stores.DestinationStore(&a.state.Spec)
	claimer, ok := store.(backend.Claimer)
	if !ok {
		return nil
	}
	wait := req.Wait
	req.Wait = func(owner string, theirs content.Claim) bool {
		waits := wait(owner, theirs)
		if waits {
			a.waitReason.Store(new("waiting for another download to this destination (" + owner + ")"))
		}
		return waits
	}
	var delivered content.Claim
	if a.held == nil {
		a.held, delivered = claimer.Claim(ctx, a.destination(), req)
	}
	waited := a.waitReason.Swap(nil) != nil
	if a.held != nil {
		context.AfterFunc(a.scope, panics.Guard(a.scope, func() { a.release(false) }))
	}
	if ctx.Err() != nil {
		return storeFailed(ctx.Err())
	}
	if waited || a.namesOtherFile() {
		if there, err := store.Stat(ctx, a.destination()); err == nil {
			if ev := a.judgeExisting(ctx, &there, &delivered, insteadOf); ev != nil {
				return ev
			}
		}
	}
	claimed := transfer.Claimed{InsteadOf: insteadOf}
	if a.adopt(&claimed, nextToken) || waited {
		return claimed
	}
	return nil
}

// judgeExisting returns the event for a file that another download may have written, or nil if it will be replaced.
func (a *claimAttempt) judgeExisting(ctx context.Context, there *backend.Info, delivered *content.Claim, insteadOf *transfer.Begin) transfer.Event {
	switch {
	case delivered.HasKey(a.state.ClaimKey()) && a.state.AcceptsDelivery():
		delivery := &transfer.Delivery{
			Validator:   delivered.Validator,
			Size:        there.Size,
			ETag:        there.ETag,
			Replaceable: backend.WithoutChangeTime(there.ETag),
			Token:       there.Token,
		}
		return transfer.Claimed{InsteadOf: insteadOf, Delivery: delivery}
	case a.state.Spec.Replaces():
		return nil
	case a.state.Spec.KeepsByChecksum(): // spares the comparison with the source
		kept := keptCheck{stores: a.stores, spec: a.state.Spec, at: a.destination()}
		if examined, err := kept.examine(ctx); err == nil && slices.Equal(examined.Digests.Sums, kept.spec.Checksums()) {
			return examined
		}
	}
	return storeFailed(&storage.Error{Op: "begin", Name: a.destination().Name(), Kind: storage.ErrExists})
}

// adopt takes over the claim's partial file if the transfer can resume it, and does not have it already.
func (a *claimAttempt) adopt(ev *transfer.Claimed, nextToken string) bool {
	if a.held == nil {
		return false
	}
	token, theirs := a.held.Partial()
	if strings.HasPrefix(token, a.state.Nonce+".") && token != nextToken { // in use, or discarded but not yet removed
		return false
	}
	isRecorded := a.resumes() && !a.namesOtherFile()
	if isRecorded || theirs.PartSize == 0 || !theirs.HasKey(a.state.ClaimKey()) {
		return false
	}
	up, adopted := a.held.Adopt(nextToken)
	ev.Adopted = transfer.UploadRef(up)
	ev.Content = theirs
	return adopted
}

func (a *claimAttempt) destination() backend.Location {
	return backend.LocationOf(&a.state.Spec, a.state.Spec.Destination)
}
