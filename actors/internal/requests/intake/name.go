package intake

import (
	"context"
	"time"

	"godwit/transfer"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// When a file name is chosen automatically, the user cannot know that another URL resolves to the same name. The policy
// for existing files therefore does not apply to a file that was downloaded from a different URL.

// AskName returns the file name suggested by the source server, or "" if there is none.
func (in *Intake) AskName(ctx context.Context, spec request.Spec) (string, error) {
	// Check access first, so that a single-use link is not wasted on a request that will be rejected.
	if e := in.Access.Of(spec.ID).Check(ctx, &spec); e != nil {
		return "", e
	}
	if spec.Direction == request.Upload {
		spec = request.Spec{ID: spec.ID, Direction: request.Download, Source: spec.Source}
	}
	found, err := in.Inspector.Inspect(ctx, spec, content.Validator{}, 0)
	return found.Name, err
}

// CheckName fails with name.collision if a transfer from a different source is writing to spec's destination, or wrote
// the file that is still there.
func (in *Intake) CheckName(ctx context.Context, spec request.Spec) error {
	_, err := in.checkName(ctx, spec)
	return err
}

// checkName is like [Intake.CheckName], and also returns the transfer that causes a collision.
func (in *Intake) checkName(ctx context.Context, spec request.Spec) (*transfer.State, error) {
	if e := in.Access.Of(spec.ID).Check(ctx, &spec); e != nil {
		return nil, e
	}
	q := sameDestination(&transfer.State{Spec: spec})
	if q.Destination == "" {
		return nil, nil
	}
	q.Descending = true
	last, err := in.first(ctx, q, func(s *transfer.State) bool {
		wroteFile := s.Phase == transfer.PhaseCompleted && hasWritten(s)
		holdsName := !s.Phase.Terminal() || wroteFile
		return s.Spec.ID != spec.ID && holdsName
	})
	if last == nil {
		return nil, err
	}
	rec, unread := in.Records.Read(ctx, last.State.Spec.ID) // listed URLs from other nodes have no query string
	if unread != nil {
		return nil, unread
	}
	other := rec.State()
	spec.Site = other.Spec.Site
	if transfer.SameSource(other.Spec, &spec) || (other.Phase == transfer.PhaseCompleted && in.Inspector.ResultMissing(ctx, &spec, other)) {
		return nil, nil
	}
	if other.YieldsToMirror(&transfer.State{Spec: spec, Phase: transfer.PhaseQueued, Created: time.Now()}) {
		return nil, nil
	}
	return other, errcode.Invalid(errcode.NameCollision, "destination.url",
		"%s was downloaded from a different URL by transfer %s; choose another name or folder, "+
			"or replace the file with --if-exists overwrite (without --if-newer)",
		spec.Destination.NameInFolder(), other.Spec.ID)
}

// LockName locks a destination while it is checked and claimed. Without the lock, a small file could be written between
// another transfer's check and its creation.
func (in *Intake) LockName(destination string) (unlock func()) {
	own := make(chan struct{})
	for {
		other, isHeld := in.names.LoadOrStore(destination, own)
		if !isHeld {
			break
		}
		<-other.(chan struct{})
	}
	unlockSiblings := func() {}
	if in.Siblings != nil {
		if unlock, err := in.Siblings.Lock(context.Background(), "name "+destination); err == nil {
			unlockSiblings = unlock
		}
	}
	return func() {
		unlockSiblings()
		in.names.Delete(destination)
		close(own)
	}
}

// Name assigns spec's destination to a running download, after applying the same checks as for a new download. If
// another URL in the same list already uses that file name, Name adds a hash to the name. ordered is the download's
// submission time; see [transfer.State.Submission].
func (in *Intake) Name(ctx context.Context, spec request.Spec, ordered time.Time) error {
	other, err := in.claimName(ctx, spec, ordered)
	if other == nil || spec.ListID == "" || other.Spec.ListID != spec.ListID {
		return err
	}
	rec, unread := in.Records.Read(ctx, other.Spec.ID) // other's URL may have no query string
	if unread != nil {
		return unread
	}
	if transfer.SameSource(rec.State().Spec, &spec) { // same list run again: a hashed name would create a duplicate
		return err
	}
	spec.Destination.Place = spec.Destination.WithName(place.HashedName(spec.Destination.NameInFolder(), spec.Source.URL()))
	_, err = in.claimName(ctx, spec, ordered)
	return err
}

// claimName is like [Intake.Name], but tries only one name. If another transfer has that name, it is returned too.
func (in *Intake) claimName(ctx context.Context, spec request.Spec, ordered time.Time) (other *transfer.State, err error) {
	defer in.LockName(spec.Destination.Qualified())()
	if other, err := in.checkLateName(ctx, spec); err != nil {
		return other, err
	}
	t := &transfer.State{Spec: spec, Phase: transfer.PhaseRunning, Created: time.Now(), SubmittedAt: ordered}
	writer, err := in.first(ctx, sameDestination(t), func(s *transfer.State) bool { return s.Spec.ID != spec.ID && !s.Phase.Terminal() })
	switch {
	case err != nil:
	case writer != nil && !in.displace(ctx, writer.State.Spec.ID, t, true):
		other = &writer.State
		err = errcode.Errorf(errcode.DestBusy, "transfer %s is writing to %s", writer.State.Spec.ID, spec.Destination.NameInFolder())
	case spec.IfExists == request.IfExistsFail:
		err = in.checkFree(ctx, t)
		if errcode.Has(err, errcode.DestExists) && spec.Recheck && in.replaceOwnFile(ctx, &t.Spec) {
			err = nil
		}
	case spec.IfExists == request.IfExistsSkip && !t.ExaminesKept(): // otherwise publishing examines the file
		there, exists := in.Inspector.Destination(ctx, &spec)
		t.Skipped = exists && !there.Hidden
	}
	if err == nil && t.Skipped { // a transfer on another node may have written that file since the first check
		other, err = in.checkLateName(ctx, spec)
	}
	if err != nil {
		return other, err
	}
	if _, err := in.Router.Command(ctx, spec.ID, transfer.Named{As: t}, ""); err != nil {
		return nil, err
	}
	// The lock covers only this node. If two nodes claim a name concurrently, at least one of them sees the other in
	// this final check.
	return in.checkLateName(ctx, spec)
}

// checkLateName is like checkName, for a download whose file name is chosen only after it has started. It does not
// report a collision if the download is allowed to overwrite a file that came from a different URL.
func (in *Intake) checkLateName(ctx context.Context, spec request.Spec) (*transfer.State, error) {
	other, err := in.checkName(ctx, spec)
	mayReplace := spec.Replaces() && !spec.KeepOtherURL
	if other != nil && mayReplace {
		return nil, nil
	}
	return other, err
}
