package intake

import (
	"cmp"
	"context"
	"slices"

	"godwit/actors/internal/requests/inspect"
	"godwit/actors/record"
	"godwit/storage/backend"
	"godwit/transfer"
	"godwit/transfer/content"
	"godwit/transfer/current"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// This file gathers the facts that [current.Decide] asks for.

// evidence holds what the facts about the file and the source were derived from.
type evidence struct {
	there current.Destination
	// result is the last download that recorded a version for the destination, or nil. describing is a completed transfer
	// whose result is the file that is there now, or nil.
	result, describing *record.View
	compared           inspect.Comparison
	// sourceErr is the error of the last request to the source.
	sourceErr error
	// controlFile names the file which shows that the partial download of another program may have gaps.
	controlFile string
}

// learn adds the fact that an action asks for.
func (c *ensuring) learn(ctx context.Context, a current.Action) (err error) {
	switch a {
	case current.ExamineFile:
		c.facts.File, err = c.examineFile(ctx)
	case current.CompareChecksum:
		c.facts.Checksum, err = c.compareChecksum(ctx)
	case current.CompareLength:
		c.facts.Length = c.compareLength(ctx)
	case current.CompareResult:
		c.facts.Result = c.answer(c.compareResult(ctx))
	case current.CompareProgress:
		c.facts.Progress = c.answer(c.compareProgress(ctx))
	case current.Repeat:
		err = c.repeat(ctx)
	}
	return cmp.Or(err, context.Cause(ctx))
}

// answer converts the result of a comparison with the source.
func (c *ensuring) answer(compared inspect.Comparison, err error) current.Answer {
	c.compared = compared
	c.sourceErr = err
	switch {
	case err != nil && isWorthWaiting(backend.AsError(err)):
		return current.Unavailable
	case err != nil:
		return current.Refused
	case compared.Unchanged:
		return current.Same
	case compared.Different:
		return current.Changed
	}
	return current.Unknown
}

// isWorthWaiting reports whether a transfer with a long retry period might outlast an error.
func isWorthWaiting(e *errcode.Error) bool {
	return e.Code.Retryable() || e.IsOutage() || e.MayBePortal()
}

// examineFile describes the file at the destination. If the destination cannot be examined, it counts as free, and the
// new transfer reports the error or waits.
func (c *ensuring) examineFile(ctx context.Context) (*current.File, error) {
	statCtx, cancel := context.WithTimeout(ctx, checkTimeout)
	there, exists := c.in.Inspector.Destination(statCtx, c.spec)
	cancel()
	if !exists || there.Hidden {
		return &current.File{}, nil
	}
	c.there = there
	file := &current.File{
		Origin:      current.Foreign,
		WrongSize:   c.spec.Size >= 0 && c.spec.Size != there.Size,
		Continuable: c.isContinuable(ctx),
	}
	if !c.request.Named { // a new ID makes a new request
		var err error
		if c.result, err = c.in.lastResult(ctx, c.history, c.spec, c.last); err != nil {
			return nil, err
		}
	}
	isRecorded := c.result != nil && (c.result.State.Gen.Token == there.Token || there.Token == "")
	if isRecorded || !c.in.hasLabelOf(there.Token, c.spec) {
		return file, c.compareRecord(ctx, file)
	}
	file.Origin = current.Own
	if there.Rewritten {
		file.Origin = current.Unverified
	}
	return file, nil
}

// replaceOwnFile lets a running download replace its destination if that is the unmodified result of the same request,
// and reports whether it is.
func (in *Intake) replaceOwnFile(ctx context.Context, spec *request.Spec) bool {
	downloads, err := in.downloadsTo(ctx, spec)
	if err != nil {
		return false
	}
	c := &ensuring{Ensurer: &Ensurer{in: in}, spec: spec, history: downloads[spec.Destination.Qualified()]}
	if file, err := c.examineFile(ctx); err != nil || file.Origin != current.Own {
		return false
	}
	spec.ReplaceETag = c.replaceableETag()
	return true
}

// compareRecord adds to file what the record of the last download says about it.
func (c *ensuring) compareRecord(ctx context.Context, file *current.File) error {
	if c.result == nil {
		return nil
	}
	done := &c.result.State
	// After a move, a file at the same URL is another one.
	sameURL := !done.Spec.RemoveSource && place.IsRenewal(done.Spec.Source.URL(), c.spec.Source.URL())
	isIrrelevant := c.request.IfExists == current.Skip && !done.HasContentWarning()
	if !sameURL || isIrrelevant || done.Done() != c.there.Size {
		return nil
	}
	remembered := rememberedOf(c.result)
	status, err := c.in.Inspector.CompareDestination(ctx, c.spec, &c.there, remembered, nil)
	if status == current.Unchanged {
		file.Recorded = true
		c.describing = c.result
	}
	otherUser := place.OtherUser(done.Spec.Source.UserKey(), c.spec.Source.UserKey())
	ofThisRun := c.spec.ListRun != "" && c.spec.ListRun == done.Spec.ListRun
	// Unlike a signature, a token may select the file, and then the earlier one must not be replaced.
	otherToken := place.WithoutSignature(done.Spec.Source.URL()) != place.WithoutSignature(c.spec.Source.URL())
	switch {
	case otherUser, otherToken && !ofThisRun, remembered.Adopted, !transfer.SameSource(done.Spec, c.spec):
	case status == current.Unchanged:
		file.Origin = current.Own
		file.Suspect = done.HasContentWarning()
		file.OfThisRun = ofThisRun
	case status == current.Different:
		file.Origin = current.Edited
	default:
		file.Origin = current.Unverified
	}
	return err
}

// isContinuable reports whether the download could resume from an existing file.
func (c *ensuring) isContinuable(ctx context.Context) bool {
	spec := c.spec
	if !spec.Destination.Scheme().IsLocal() || !spec.OnlyReads() || !spec.ContinueFrom.IsZero() {
		return false
	}
	if !c.request.Continue || spec.HasChecksum() { // a checksum reveals gaps
		return spec.HasChecksum()
	}
	return !slices.ContainsFunc(request.ControlSuffixes, func(suffix string) bool {
		control := spec.Destination.WithName(spec.Destination.NameInFolder() + suffix)
		_, err := c.in.Stores.For(ctx).DestinationStore(spec).Stat(ctx, backend.At(control.URL()))
		if err == nil {
			c.controlFile = control.NameInFolder()
		}
		return err == nil
	})
}

// compareChecksum compares the file with the declared checksums.
func (c *ensuring) compareChecksum(ctx context.Context) (current.Answer, error) {
	if c.facts.File == nil { // the transfer is named, and was already found to have a result
		c.there, _ = c.in.Inspector.Destination(ctx, c.spec)
	}
	if c.describing == nil && c.lastHasChecksums() {
		c.describing = c.last
	}
	known := &current.Remembered{Source: current.Source{Size: c.there.Size}, Stored: c.there.ETag}
	// A command reads a local file in any case, because a removable disk may be damaged or have imprecise times.
	rereads := c.in.OnDemand && c.spec.Destination.Scheme().IsLocal()
	sameFile := c.describing != nil && c.describing.State.Gen.Stored == c.there.ETag
	if sameFile && !rereads {
		known.Checksums = c.describing.State.Result().Checksums
	}
	status, err := c.in.Inspector.CompareDestination(ctx, c.spec, &c.there, known, c.spec.Checksums())
	if status == current.Unchanged {
		return current.Same, err
	}
	return current.Changed, err
}

// lastHasChecksums reports whether the last transfer completed this request with the same declared checksums.
func (c *ensuring) lastHasChecksums() bool {
	last := c.facts.Last
	isRepeated := last != nil && last.Phase == current.Completed && last.SameRequest
	return isRepeated && slices.Equal(c.last.State.Spec.Checksums(), c.spec.Checksums())
}

// compareLength returns Changed if the file is shorter than the source.
func (c *ensuring) compareLength(ctx context.Context) current.Answer {
	source, err := c.in.Inspector.Inspect(ctx, *c.spec, content.Validator{}, 0)
	if err == nil && c.there.Size < source.Size {
		return current.Changed
	}
	return current.Unknown
}

// repeat checks that the completed transfer with the user's ID has the same options, and that its result is there.
func (c *ensuring) repeat(ctx context.Context) error {
	_, err := c.to.Submit(ctx, c.repetition(current.Decision{}), false)
	c.facts.Repeated = true
	// The time of a large file may suggest a change that its checksum rules out.
	isDownload := !c.request.Upload && !c.request.Move
	seemsChanged := err != nil && backend.AsError(err).Reason == errcode.ContentChanged
	verifiable := isDownload && c.request.HasChecksum
	if seemsChanged && verifiable {
		return nil
	}
	return err
}

// compareResult compares the source with the completed transfer or the existing file.
func (c *ensuring) compareResult(ctx context.Context) (inspect.Comparison, error) {
	spec := new(*c.spec)
	spec.Site = c.in.siteOf(ctx, spec)
	if c.request.Upload || c.request.Move {
		spec.ID = c.last.State.Spec.ID
		found, err := c.in.findRepeated(ctx, spec)
		c.describing = found.Current
		return inspect.Comparison{Unchanged: found.Current != nil}, err
	}
	if c.facts.Repeated {
		return c.compareNamed(ctx, spec)
	}
	file := c.facts.File
	policy := replacementPolicy(spec, c.request.IfNewer)
	switch {
	case c.request.IfExists == current.Overwrite:
	case c.request.IfExists == current.Update && file.Origin == current.Own:
		policy.WantsProof = file.OfThisRun
	default: // the file cannot be replaced, so a false alarm would fail the request
		policy = current.Policy{Adopt: true, Strictness: current.ByContent}
	}
	if policy.Strictness == current.ByVersion && !policy.WantsProof {
		// The transfer asks again if the source is slow to respond.
		var cancel context.CancelFunc
		ctx, cancel = context.WithDeadlineCause(ctx, c.checkUntil, errSlowSource)
		defer cancel()
	}
	if c.facts.Checksum != current.NotAsked { // the file is known not to have them
		spec.SHA256 = ""
		spec.Declared = nil
	}
	compared, err := c.in.compareDownload(ctx, spec, c.there, c.result, policy)
	if err != nil && ctx.Err() != nil {
		return compared, context.Cause(ctx)
	}
	if file.Recorded && compared.Response.Page() && !c.result.State.Response.Page() {
		return compared, content.PageError(compared.Response.StatusCode) // a login page is not a new version
	}
	if compared.Unchanged && c.result != nil {
		c.describing = c.result
	}
	return compared, err
}

var errSlowSource = errcode.Errorf(errcode.Timeout, "source did not respond in time")

// compareNamed compares the source with the completed download that has the user's ID.
func (c *ensuring) compareNamed(ctx context.Context, spec *request.Spec) (inspect.Comparison, error) {
	if c.request.Detached {
		var cancel context.CancelFunc
		ctx, cancel = context.WithDeadlineCause(ctx, c.checkUntil, errSlowSource)
		defer cancel()
	}
	done := &c.last.State
	if done.Skipped && done.Gen.Stored == "" { // it found an identical file, and recorded no version
		proof, err := c.in.Stores.For(ctx).FindCopy(ctx, spec)
		if !backend.IsTransient(err) {
			err = nil
		}
		return inspect.Comparison{Unchanged: proof != nil}, cmp.Or(context.Cause(ctx), err)
	}
	c.there, _ = c.in.Inspector.Destination(ctx, spec)
	policy := current.Policy{Adopt: true, Strictness: current.Lenient}
	if spec.Source.Scheme().OverNetwork() && c.request.IfExists != current.KeepIdentical {
		policy.Strictness = current.ByContent // a source that is gone confirms nothing
	}
	remembered := done.Result()
	remembered.Requested = backend.Identify(spec.Source.URL())
	compared, err := c.in.Inspector.CompareWith(ctx, spec, c.there, remembered, policy)
	return compared, cmp.Or(context.Cause(ctx), err)
}

// compareProgress compares the source with the version that the last transfer is copying.
func (c *ensuring) compareProgress(ctx context.Context) (inspect.Comparison, error) {
	spec := new(*c.spec)
	last := &c.last.State
	if c.request.Upload {
		spec.ID = last.Spec.ID
		spec.Site = c.in.siteOf(ctx, spec)
		return inspect.Comparison{Different: c.in.sourceChanged(ctx, spec, c.last)}, nil
	}
	ctx, cancel := context.WithDeadline(ctx, c.checkUntil)
	defer cancel()
	spec.SHA256 = ""
	spec.Declared = nil
	copying := &current.Remembered{Source: current.Source{Validator: last.Gen.Validator, Size: last.Size()}}
	return c.in.Inspector.CompareWith(ctx, spec, current.Destination{Hidden: true}, copying, current.Policy{TrustHidden: true})
}
