package intake

import (
	"cmp"
	"context"
	"time"

	"godwit/transfer"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// A user who has not typed the name of a file cannot know that another URL has the same name. The policy for
// existing files therefore does not apply to the file of that URL.

// AskName returns the name that the server of the source gives to its file, or "" if there is none.
func (in *Intake) AskName(ctx context.Context, spec request.Spec) (string, error) {
	// The link may work only once, so it is not spent on a request that will be refused.
	if e := in.Access.Of(spec.ID).Check(ctx, &spec); e != nil {
		return "", e
	}
	if spec.Direction == request.Upload {
		spec = request.Spec{ID: spec.ID, Direction: request.Download, Source: spec.Source}
	}
	found, err := in.Inspector.Inspect(ctx, spec, content.Validator{}, 0)
	return found.Name, err
}

// CheckName fails with name.collision if a transfer of another source writes to the destination of spec, or if the
// result of such a transfer is still there.
func (in *Intake) CheckName(ctx context.Context, spec request.Spec) error {
	if e := in.Access.Of(spec.ID).Check(ctx, &spec); e != nil {
		return e
	}
	q := sameDestination(&transfer.State{Spec: spec})
	if q.Destination == "" {
		return nil
	}
	q.Descending = true
	last, err := in.first(ctx, q, func(s *transfer.State) bool {
		return s.Spec.ID != spec.ID && (!s.Phase.Terminal() || (s.Phase == transfer.PhaseCompleted && hasWritten(s)))
	})
	if last == nil {
		return err
	}
	rec, unread := in.Records.Read(ctx, last.State.Spec.ID) // in a list, the URLs from other nodes have no query
	if unread != nil {
		return unread
	}
	other := rec.State()
	spec.Site = other.Spec.Site
	if sameSource(other.Spec, &spec) || (other.Phase == transfer.PhaseCompleted && in.Inspector.ResultMissing(ctx, &spec, other)) {
		return nil
	}
	if other.YieldsToMirror(&transfer.State{Spec: spec, Phase: transfer.PhaseQueued, Created: time.Now()}) {
		return nil
	}
	return errcode.Invalid(errcode.NameCollision, "destination.url",
		"%s was downloaded from a different URL by transfer %s; choose another name or folder, "+
			"or replace the file with --if-exists overwrite (without --if-newer)",
		spec.Destination.NameInFolder(), other.Spec.ID)
}

// LockName locks a destination while it is checked and taken. Without the lock, a small file could be written
// between the check of another transfer and its creation.
func (in *Intake) LockName(destination string) (unlock func()) {
	own := make(chan struct{})
	for {
		other, isHeld := in.names.LoadOrStore(destination, own)
		if !isHeld {
			break
		}
		<-other.(chan struct{})
	}
	return func() {
		in.names.Delete(destination)
		close(own)
	}
}

// Name gives a running download the destination of spec, after the checks that a new download would get. If another
// URL of the same list has that name, it adds a hash. The argument ordered is the time of its [transfer.State.Order].
func (in *Intake) Name(ctx context.Context, spec request.Spec, ordered time.Time) error {
	err := in.claimName(ctx, spec, ordered)
	if !errcode.Has(err, errcode.NameCollision) || spec.ListID == "" {
		return err
	}
	sibling, listErr := in.first(ctx, sameDestination(&transfer.State{Spec: spec}), func(s *transfer.State) bool {
		return s.Spec.ID != spec.ID && s.Spec.ListID == spec.ListID
	})
	if sibling == nil {
		return cmp.Or(listErr, err)
	}
	spec.Destination.Place = spec.Destination.WithName(place.HashedName(spec.Destination.NameInFolder(), spec.Source.URL()))
	return in.claimName(ctx, spec, ordered)
}

// claimName is like [Intake.Name], but tries only one name.
func (in *Intake) claimName(ctx context.Context, spec request.Spec, ordered time.Time) error {
	defer in.LockName(spec.Destination.Qualified())()
	checkName := func() error {
		err := in.CheckName(ctx, spec)
		if errcode.Has(err, errcode.NameCollision) && spec.Replaces() && !spec.KeepOtherURL {
			return nil
		}
		return err
	}
	if err := checkName(); err != nil {
		return err
	}
	t := &transfer.State{Spec: spec, Phase: transfer.PhaseRunning, Created: time.Now(), SubmittedAt: ordered}
	writer, err := in.first(ctx, sameDestination(t), func(s *transfer.State) bool { return s.Spec.ID != spec.ID && !s.Phase.Terminal() })
	switch {
	case err != nil:
	case writer != nil && !in.displace(ctx, writer.State.Spec.ID, t, true):
		err = errcode.Errorf(errcode.DestBusy, "transfer %s is writing to %s", writer.State.Spec.ID, spec.Destination.NameInFolder())
	case spec.IfExists == request.IfExistsFail:
		err = in.checkFree(ctx, t)
	case spec.IfExists == request.IfExistsSkip && !t.ExaminesKept(): // otherwise publishing examines the file
		there, exists := in.Inspector.Destination(ctx, &spec)
		t.Skipped = exists && !there.Hidden
	}
	if err != nil {
		return err
	}
	if _, err := in.Router.Command(ctx, spec.ID, transfer.Named{As: t}, ""); err != nil {
		return err
	}
	// The lock covers only this node. If two nodes claim a name at once, at least one of them sees the other now.
	return checkName()
}

// sameSource reports whether two transfers ask for the same file, although it may have changed between them.
func sameSource(earlier request.Spec, spec *request.Spec) bool {
	earlier.BodyPin = spec.BodyPin
	return place.IsRenewal(earlier.Source.URL(), spec.Source.URL()) && transfer.SameRequest(&earlier, spec)
}
