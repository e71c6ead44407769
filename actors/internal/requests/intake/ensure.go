package intake

import (
	"context"
	"slices"
	"time"

	"godwit/actors/internal/requests/groups"
	"godwit/actors/internal/requests/inspect"
	"godwit/actors/record"
	"godwit/internal/retry"
	"godwit/storage/backend"
	"godwit/transfer"
	"godwit/transfer/content"
	"godwit/transfer/current"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// An Ensurer makes destinations current. It asks [current.Decide] for the next step and carries it out, until a step
// ends the call. ensure_facts.go has the steps that gather facts, and this file has those that change a transfer.
//
// Concurrent requests need no lock. Those that see the same history choose the same ID for a new transfer, so they share
// it. A request that loses a race reads the history again.

const (
	// maxRaces is how often a request starts over because another transfer took its destination or changed its state.
	// An interrupted download may make two attempts to publish its file.
	maxRaces = 2
	// maxSeries limits the search for an unused ID.
	maxSeries = 1000
	// checkTimeout is how long a call waits for sources that its transfers can ask instead. A caller that does not wait
	// for the transfers gets detachedCheckTimeout.
	checkTimeout         = 10 * time.Second
	detachedCheckTimeout = 3 * time.Second
	// publishTimeout is how long to wait for a download to publish its file.
	publishTimeout = 10 * time.Second
	// awaitPoll is the interval between looks at a transfer that is awaited.
	awaitPoll = 50 * time.Millisecond
)

// EnsureOptions are the options that the requests of one call share. For most, see [current.Request].
type EnsureOptions struct {
	Start, Detached, IfNewer, Continue bool
	// FirstSent is when the first attempt of a retried call was sent. It is zero for the first attempt.
	FirstSent time.Time
	// InBackground reports whether a background job waits for a transfer.
	InBackground func(id string) bool
}

// Submitter creates and changes transfers on behalf of the caller of [Ensurer.Ensure].
type Submitter interface {
	// Submit is like [Intake.Create], or like [Intake.Replace] if replace is set.
	Submit(ctx context.Context, spec *request.Spec, replace bool) (*record.View, error)
	Command(ctx context.Context, id string, ev transfer.Event) (*record.View, error)
	Cancel(ctx context.Context, id, reason string) (*record.View, error)
}

// Ensured is the result of [Ensurer.Ensure].
type Ensured struct {
	View *record.View
	// Action is Create, Join, Resume or Keep.
	Action current.Action
	// SourceAsked is set if the source confirmed that a kept file is current.
	SourceAsked bool
	// Restarted is set if an earlier transfer had to discard its data to serve the request.
	Restarted bool
	// Canceled is the earlier transfer that the call canceled, or nil.
	Canceled *record.View
}

// Ensurer serves the requests of one call. It is safe for concurrent use.
type Ensurer struct {
	in         *Intake
	options    EnsureOptions
	downloads  map[string]history
	began      time.Time
	checkUntil time.Time
}

// NewEnsurer returns an Ensurer for specs, which must come from request.Normalize and share a namespace.
func (in *Intake) NewEnsurer(ctx context.Context, specs []*request.Spec, options EnsureOptions) (*Ensurer, error) {
	e := &Ensurer{in: in, options: options, began: time.Now()}
	var err error
	e.downloads, err = in.downloadsTo(ctx, specs...)
	e.checkUntil = time.Now().Add(checkTimeout)
	if options.Detached {
		e.checkUntil = time.Now().Add(detachedCheckTimeout)
	}
	return e, err
}

// IsNewDestination reports whether no transfer to the destination of a download was known when the call began.
func (e *Ensurer) IsNewDestination(spec *request.Spec) bool {
	return spec.Direction == request.Download && len(e.downloads[spec.Destination.Qualified()]) == 0
}

// ensuring is the state of one request.
type ensuring struct {
	*Ensurer
	to      Submitter
	spec    *request.Spec
	request current.Request
	facts   current.Facts
	evidence
	history history
	// last is the transfer that facts.Last describes, and conflict is the error with which it rejected the request.
	last     *record.View
	conflict error
	canceled *record.View
	races    int
}

// Ensure makes the destination of one of the Ensurer's specs current. It does not add an existing transfer to the
// completion group of spec.
func (e *Ensurer) Ensure(ctx context.Context, spec *request.Spec, ifExists current.IfExists, to Submitter) (Ensured, error) {
	c := &ensuring{Ensurer: e, to: to, spec: spec, request: e.describe(spec, ifExists)}
	err := c.load(ctx, e.downloads)
	// Submit checks access too, and a first request begins with that.
	if isFirst := c.last == nil && current.Decide(c.request, c.facts).Action == current.Create; !isFirst {
		if denied := e.in.Access.Of(spec.ID).Check(ctx, spec); denied != nil {
			return Ensured{}, denied
		}
	}
	for err == nil {
		if c.isOfOtherMounts(c.last) {
			err = c.awaitOtherMounts(ctx, c.last)
			continue
		}
		var done Ensured
		done, err = c.step(ctx, current.Decide(c.request, c.facts))
		if done.Action != current.Keep && c.isOfOtherMounts(done.View) { // the other request was faster
			err = c.awaitOtherMounts(ctx, done.View)
		} else if done.View != nil {
			done.Canceled = c.canceled
			return done, err
		}
	}
	return Ensured{}, backend.AsError(err)
}

// isOfOtherMounts reports whether a process with other mounts is running a transfer, or has finished it since it was
// loaded. Its paths may name other files, so only a look at the files after its end can decide the request.
func (c *ensuring) isOfOtherMounts(view *record.View) bool {
	if view == nil || c.in.Siblings == nil {
		return false
	}
	s := &view.State
	wasFinished := c.last != nil && c.last.State.Spec.ID == s.Spec.ID && c.last.State.Phase.Terminal()
	rests := wasFinished || s.IsStopped() || s.Phase == transfer.PhaseIdle
	return !rests && c.in.Siblings.HasOtherMounts(view.Node)
}

func (c *ensuring) awaitOtherMounts(ctx context.Context, view *record.View) error {
	if err := c.in.Siblings.WaitFor(ctx, view.Node); err != nil {
		return err
	}
	c.races = 0 // any number of jobs may be waiting
	return c.reload(ctx)
}

func (e *Ensurer) describe(spec *request.Spec, ifExists current.IfExists) current.Request {
	fromStore := spec.Source.Scheme().IsStore()
	// An overwrite also serves to give an object other headers or the metadata of another object.
	setsMetadata := fromStore || len(spec.ObjectHeaders) > 0
	changesMore := ifExists == current.Overwrite && setsMetadata
	return current.Request{
		IfExists:    ifExists,
		Named:       !spec.HasDerivedID(),
		Upload:      spec.Direction == request.Upload,
		Move:        spec.RemoveSource,
		Spooled:     spec.Outgoing.Spooled || spec.Stream,
		HasEffects:  spec.Direction == request.Download && !spec.OnlyReads(),
		HasChecksum: spec.HasChecksum() && !changesMore,
		IfNewer:     e.options.IfNewer,
		Continue:    e.options.Continue,
		Start:       e.options.Start,
		Detached:    e.options.Detached,
	}
}

// load reads the earlier transfers, and forgets what was known about the file and the source. downloads has the history
// of the destination.
func (c *ensuring) load(ctx context.Context, downloads map[string]history) (err error) {
	c.facts = current.Facts{Interrupted: c.facts.Interrupted, Awaited: c.facts.Awaited}
	c.evidence = evidence{}
	c.history = downloads[c.spec.Destination.Qualified()]
	switch {
	case c.request.Named:
		c.last, err = c.in.read(ctx, c.spec.ID)
	case c.request.Upload:
		if c.history, err = c.in.uploadsOf(ctx, c.spec.ID); err == nil {
			c.last, err = c.in.latest(ctx, c.history, c.spec, nil, func(*transfer.State) bool { return true })
		}
	default:
		c.last, err = c.in.lastTransfer(ctx, c.history, c.spec)
	}
	if err != nil || c.last == nil {
		return err
	}
	last := &c.last.State
	if last.AwaitsContent() && !c.request.Named { // it cannot be resumed, and a new transfer may displace it
		return nil
	}
	earlier := last.AsEarlier(c.spec)
	related := earlier.SameRequest || earlier.SameSource
	earlier.Background = !related && c.options.InBackground(last.Spec.ID)
	isRetry := !c.options.FirstSent.IsZero() && last.Created.After(c.options.FirstSent)
	if !last.Created.Before(c.began) { // it cannot have a version from before the call
		earlier.Opening = false
	}
	earlier.OfThisCall = isRetry && earlier.SameRequest && last.Phase.Terminal()
	wasCanceled := c.canceled != nil && c.canceled.State.Spec.ID == last.Spec.ID
	if wasCanceled && last.Phase != transfer.PhaseCompleted {
		earlier.Phase = current.Canceled // a failed transfer stays failed
		earlier.Conflict = current.NoConflict
		earlier.OfThisCall = false
	}
	c.facts.Last = earlier
	return nil
}

// reload is like load, but lists the history again.
func (c *ensuring) reload(ctx context.Context) error {
	downloads, err := c.in.downloadsTo(ctx, c.spec)
	if err != nil {
		return err
	}
	return c.load(ctx, downloads)
}

// step carries out a decision. The result has no view unless the call is done.
func (c *ensuring) step(ctx context.Context, d current.Decision) (Ensured, error) {
	switch d.Action {
	case current.Create:
		return c.create(ctx, d)
	case current.Join, current.Resume:
		return c.join(ctx, d)
	case current.Keep:
		return c.keep(ctx)
	case current.Refuse:
		return Ensured{}, c.refusal(d.Refusal)
	case current.Interrupt:
		return Ensured{}, c.interrupt(ctx)
	case current.Await:
		return Ensured{}, c.awaitLast(ctx)
	case current.Supersede:
		return Ensured{}, c.supersede(ctx)
	default:
		return Ensured{}, c.learn(ctx, d.Action)
	}
}

// specFor returns the spec of the transfer that a decision creates or resumes.
func (c *ensuring) specFor(d current.Decision) *request.Spec {
	spec := new(*c.spec)
	updates := c.request.IfExists == current.Update && !c.request.Named
	// A download that has no name yet looks for its earlier file once it has one; see [Intake.replaceOwnFile].
	spec.Recheck = d.Recheck || (spec.NameLater && updates)
	spec.IfNewer = d.Recheck && c.request.IfNewer
	spec.Updates = updates && spec.Destination.Scheme().IsLocal()
	switch {
	case d.Replace:
		spec.IfExists = request.IfExistsFail
		spec.KeepIdentical = false
		spec.ReplaceETag = c.replaceableETag()
	case d.Continue:
		spec.ContinueFrom = spec.Destination.Place
	case d.Compare, c.request.IfExists == current.Update && c.request.HasChecksum: // another machine may get there first
		spec.KeepIdentical = true
	}
	return spec
}

// replaceableETag identifies the examined file for [request.Spec.ReplaceETag]. A chmod does not prevent replacement.
func (c *ensuring) replaceableETag() string {
	if c.spec.Destination.Scheme().IsLocal() {
		return backend.WithoutChangeTime(c.there.ETag)
	}
	return c.there.ETag
}

// repetition returns the spec with which the request repeats the last transfer. What the node added to that transfer is
// kept, unless the decision was made for the file that is there now.
func (c *ensuring) repetition(d current.Decision) *request.Spec {
	spec := c.specFor(d)
	earlier := &c.last.State.Spec
	spec.ID = earlier.ID
	if spec.ContinueFrom.IsZero() && !d.Replace && !c.request.Named {
		spec.ContinueFrom = earlier.ContinueFrom
	}
	mayInherit := c.facts.File == nil && (c.facts.Last.SameRequest || c.facts.Last.SameSource)
	refreshesAgain := c.request.IfExists == current.Update && earlier.Refreshes()
	if mayInherit && refreshesAgain {
		spec.ReplaceETag = earlier.ReplaceETag
		spec.KeepIdentical = false
	}
	if mayInherit && spec.Replaces() {
		spec.Recheck = earlier.Recheck
		spec.IfNewer = earlier.IfNewer && c.request.IfNewer
	}
	return spec
}

// withNextID calls create with one ID of the series after another, until it finds one that is unused.
func (c *ensuring) withNextID(spec *request.Spec, create func() (*record.View, error)) (*record.View, error) {
	if c.request.Named {
		return create()
	}
	first := c.history.lastNumber(c.spec.ID) + 1
	for n := first; n < first+maxSeries; n++ {
		spec.ID = request.SeriesID(c.spec.ID, n)
		view, err := create()
		endedEarlier := err == nil && view.State.Phase.Terminal() && view.State.Finished.Before(c.began)
		if !endedEarlier && !errcode.Has(err, errcode.IDConflict) {
			return view, err
		}
	}
	return nil, errcode.Invalid(errcode.IDConflict, "id", "too many transfers (%d) for this source and destination; specify an ID", maxSeries)
}

func (c *ensuring) create(ctx context.Context, d current.Decision) (Ensured, error) {
	spec := c.specFor(d)
	// Only the node that runs another writer would notice it, and the new transfer may go to a different node.
	hasOtherWriter := c.facts.Last != nil && !c.request.Upload && !c.last.State.Phase.Terminal()
	if hasOtherWriter && !mayDisplace(&c.last.State, &c.in.NewRequest(*spec, c.request.Start).State) {
		return Ensured{}, c.retryIfBusy(ctx, c.errOtherSource(ctx))
	}
	asked := time.Now()
	view, err := c.withNextID(spec, func() (*record.View, error) { return c.to.Submit(ctx, spec, false) })
	isTaken := errcode.Has(err, errcode.DestBusy) || errcode.Has(err, errcode.DestExists) || errcode.Has(err, errcode.NameCollision)
	switch {
	case isTaken && hasOtherWriter:
		return Ensured{}, c.retryIfBusy(ctx, c.errOtherSource(ctx))
	case errcode.Has(err, errcode.DestExists) && c.mayExamine():
		c.facts.Occupied = true
		return Ensured{}, nil
	case err != nil:
		return Ensured{}, c.retryIfBusy(ctx, err)
	}
	if hasOtherWriter && view.Displaced == "" && c.in.displace(ctx, c.last.State.Spec.ID, &view.State, true) {
		view = new(*view) // watchers share the original
		view.Displaced = c.last.State.Spec.ID
	}
	c.dismissFailure(ctx, &view.State)
	switch s := &view.State; {
	case s.Phase == transfer.PhaseCompleted && s.Skipped: // the node recognized the file
		return Ensured{View: view, Action: current.Keep}, nil
	case s.Created.Before(asked):
		return Ensured{View: view, Action: current.Join}, nil
	}
	return Ensured{View: view, Action: current.Create}, nil
}

// mayExamine reports whether a new transfer was tried without a look at its destination, although that could have led
// to another decision.
func (c *ensuring) mayExamine() bool {
	occupied := c.facts.File != nil || c.facts.Occupied
	if occupied || c.request.Upload {
		return false
	}
	// A transfer that compares contents has already found a difference, and must not read the source once more.
	return !c.request.Move && !c.request.Spooled && !c.spec.ComparesExisting()
}

// retryIfBusy returns nil, so that the request is decided again, if err says that another download has the destination.
// That one may have been created or finished meanwhile. Other errors are returned.
func (c *ensuring) retryIfBusy(ctx context.Context, err error) error {
	if !errcode.Has(err, errcode.DestBusy) || c.request.Upload || c.races == maxRaces {
		return err
	}
	c.races++
	return c.reload(ctx)
}

// errOtherSource returns the error for a destination that the last transfer is writing, once that had a moment to finish.
func (c *ensuring) errOtherSource(ctx context.Context) error {
	c.awaitPublishing(ctx)
	return c.aboutLast(errcode.DestBusy, errcode.OtherSource, "%s is already being downloaded from a different source by transfer %s", c.shownDestination(), c.lastID())
}

// dismissFailure takes a failed transfer that next replaces off the list of those that need attention. One of a list is
// deleted, because its run would otherwise count as unfinished. On error, the user can still do that.
func (c *ensuring) dismissFailure(ctx context.Context, next *transfer.State) {
	if c.last == nil || !c.last.State.IsObsoleteAfter(next) {
		return
	}
	failed := &c.last.State
	if failed.Spec.ListRun != "" && failed.Spec.CompletionGroup == "" {
		_, _ = c.to.Command(ctx, failed.Spec.ID, transfer.Purge{})
	} else if failed.Acknowledged.IsZero() {
		_, _ = c.to.Command(ctx, failed.Spec.ID, transfer.Acknowledge{})
	}
}

// join gives the options of the request to the last transfer, and makes it run.
func (c *ensuring) join(ctx context.Context, d current.Decision) (Ensured, error) {
	if c.facts.Last.OfThisCall {
		return Ensured{View: c.last, Action: current.Join}, nil
	}
	view, err := c.to.Submit(ctx, c.repetition(d), !c.request.Named && c.last.State.MayTakeOptions())
	if err != nil {
		return Ensured{}, c.joinFailed(ctx, backend.AsError(err))
	}
	wake := view.State.WakeEvent() // the transfer may have failed since it was read
	if view.State.Phase == transfer.PhaseCanceled && c.races < maxRaces {
		c.races++
		return Ensured{}, c.reload(ctx)
	}
	restarted := view.State.Restarts > c.last.State.Restarts
	if wake == nil || !c.request.Start {
		return Ensured{View: view, Action: current.Join, Restarted: restarted}, nil
	}
	woken, err := c.to.Command(ctx, view.State.Spec.ID, wake)
	switch _, retries := wake.(transfer.Retry); {
	case err == nil:
		woken = new(*woken) // watchers share the original
		woken.NotJoined = view.NotJoined
		return Ensured{View: woken, Action: current.Resume, Restarted: restarted}, nil
	case !errcode.Has(err, errcode.State), c.races == maxRaces:
		return Ensured{}, err
	case retries && c.request.Upload && !c.request.Named && c.races > 0:
		c.facts.Last.Conflict = current.Overtaken
		return Ensured{}, nil
	}
	c.races++ // another request may have been faster
	return Ensured{}, c.reload(ctx)
}

// joinFailed handles the error with which the last transfer rejected the request. It returns nil if the request is to be
// decided again.
func (c *ensuring) joinFailed(ctx context.Context, err *errcode.Error) error {
	if err.Code != errcode.IDConflict && err.Code != errcode.State {
		return err
	}
	c.conflict = err
	switch {
	case err.Field == request.OtherDiskField:
		c.facts.Last.Conflict = current.OtherDisk
	case !c.request.Upload && !c.request.Named && c.races < maxRaces:
		// A download that was interrupted while publishing its file resumes on any request, and starts over if its data
		// was only in memory. Let it finish, or else pause it again so that it can take the options.
		c.awaitPublishing(ctx)
		if c.facts.Last.Phase == current.Stopped {
			_, _ = c.to.Command(ctx, c.last.State.Spec.ID, transfer.Pause{}) // an error recurs in the next round
		}
		c.races++
		return c.reload(ctx)
	default:
		c.facts.Last.Conflict = current.OtherOptions
	}
	return nil
}

// keep returns the transfer that describes the current file, and records the file if there is none.
func (c *ensuring) keep(ctx context.Context) (Ensured, error) {
	done := Ensured{View: c.describing, Action: current.Keep, SourceAsked: c.compared.Unchanged && c.compared.Source != nil}
	skipsAgain := c.request.IfExists == current.Skip && c.facts.Checksum == current.NotAsked
	isRepeated := skipsAgain || c.facts.Repeated
	if done.View == nil && isRepeated {
		done.View = c.last
	}
	if done.View == nil {
		spec := new(*c.spec)
		spec.Site = c.in.siteOf(ctx, spec)
		var err error
		if done.View, err = c.withNextID(spec, func() (*record.View, error) { return c.in.adopt(ctx, spec, c.there, c.compared) }); err != nil {
			return Ensured{}, err
		}
	}
	c.dismissFailure(ctx, &done.View.State)
	kept := &done.View.State.Spec
	done.View = new(*done.View) // watchers share the original
	if kept.CompletionGroup != c.spec.CompletionGroup {
		done.View.NotJoined = c.spec.CompletionGroup != ""
		return done, nil
	}
	var err error
	if done.View.NotJoined, err = groups.MustJoin(ctx, c.in.Groups, kept); err != nil {
		return Ensured{}, err
	}
	return done, nil
}

// interrupt pauses the last transfer. The next round resumes it.
func (c *ensuring) interrupt(ctx context.Context) error {
	last := &c.last.State
	// If a repository has a new commit, pause as a user would, so that no other command resumes the old version.
	otherCommit := slices.ContainsFunc(c.spec.Source.Headers, func(h place.Header) bool {
		return h.Name == place.CommitHeader && h.Value != last.Response.Header(h.Name)
	})
	_, err := c.to.Command(ctx, last.Spec.ID, transfer.Pause{Unattended: !otherCommit})
	if errcode.Has(err, errcode.State) {
		c.awaitPublishing(ctx)
	} else if err != nil {
		return err
	}
	c.facts.Interrupted = true
	return c.reload(ctx)
}

// supersede cancels the last transfer, so that a new one can take its place.
func (c *ensuring) supersede(ctx context.Context) (err error) {
	reason := "replaced by the same command after the source changed"
	switch c.facts.Last.Conflict {
	case current.OtherDisk:
		reason = request.ReasonOtherDisk
	case current.OtherOptions:
		reason = "replaced by the same command with different options"
	}
	if c.canceled, err = c.to.Cancel(ctx, c.last.State.Spec.ID, reason); err != nil {
		return err
	}
	c.awaitPublishing(ctx) // it keeps the destination until publishing succeeds or fails
	return c.reload(ctx)
}

// awaitLast waits for the response or the end of the last transfer.
func (c *ensuring) awaitLast(ctx context.Context) error {
	if c.facts.Last.Opening {
		c.await(ctx, (*transfer.State).IsOpening)
		c.facts.Awaited = true
	} else {
		c.await(ctx, (*transfer.State).IsRunning)
		c.facts.Interrupted = true
	}
	return c.reload(ctx)
}

// awaitPublishing gives the last transfer a moment to publish its file, if it has all bytes.
func (c *ensuring) awaitPublishing(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, publishTimeout)
	defer cancel()
	c.await(ctx, func(s *transfer.State) bool { return s.IsPublishing(time.Now()) })
}

// await waits while the state of the last transfer satisfies isBusy. It ignores errors, because they recur when the
// transfer is read again.
func (c *ensuring) await(ctx context.Context, isBusy func(*transfer.State) bool) {
	for {
		view, err := c.in.Router.Get(ctx, c.last.State.Spec.ID)
		if err != nil || !isBusy(&view.State) || retry.Sleep(ctx, awaitPoll) != nil {
			return
		}
	}
}

// adopt records an existing file as the result of a download that is skipped. compared describes the source, if it was
// asked.
func (in *Intake) adopt(ctx context.Context, spec *request.Spec, there current.Destination, compared inspect.Comparison) (*record.View, error) {
	if err := groups.CheckNew(ctx, in.Groups, spec); err != nil {
		return nil, err
	}
	var validator content.Validator
	if compared.Source != nil {
		validator = compared.Source.Validator
	}
	msg := in.NewRequest(*spec, false)
	msg.State.FindResult(there, compared.Response, validator)
	res, err := in.Router.Request(ctx, msg)
	if err != nil {
		return nil, err
	}
	if res.View.State.Phase != transfer.PhaseCompleted {
		return nil, record.IDConflict(spec.ID)
	}
	return res.View, nil
}
