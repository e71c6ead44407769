package transferactor

import (
	"cmp"
	"context"
	"io/fs"
	"log/slog"
	"path"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/copying/ends"
	"godwit/actors/internal/copying/fetch"
	"godwit/actors/internal/copying/send"
	"godwit/actors/internal/copying/spool"
	"godwit/internal/hostgate"
	"godwit/storage/backend"
	"godwit/storage/backend/upload"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/outgoing"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// This file implements the effects for uploads.

// discardTimeout is the timeout for deleting an upload on a server. Releasing the transfer waits for the deletion.
const discardTimeout = 10 * time.Second

func (t *transferActor) uploads() bool { return t.state.Spec.Direction == request.Upload }

// carryOutSending executes an upload effect. It returns false for any other effect.
func (t *transferActor) carryOutSending(ctx actor.Context, e any) bool {
	if !t.uploads() {
		return false
	}
	switch e := e.(type) {
	case transfer.Open:
		t.openSource(ctx, e)
	case transfer.SpoolSource:
		t.spoolSource(ctx)
	case transfer.Probe:
		t.sending(ctx, (*send.Sender).Probe)
	case transfer.OpenSession:
		t.sending(ctx, (*send.Sender).Open)
	case transfer.FindSession:
		t.sending(ctx, (*send.Sender).Find)
	case transfer.Send:
		t.run.Outflow.Reset(t.state.Done())
		t.reporting.sendingRun = t.run
		newer := t.newerCheck()
		checkEmpty := t.emptyInputCheck()
		t.sending(ctx, func(s *send.Sender, c context.Context) transfer.Event {
			if err := newer.destination(c, s.Size(), s.CRC64); err != nil {
				return newer.yielded(err, s.Failed(c, err))
			}
			if err := checkEmpty(c, s.Size()); err != nil {
				return s.Failed(c, err)
			}
			return s.Send(newer.forWrite(c, s.Size(), s.CRC64), e.From)
		})
	case transfer.Digest:
		digests := t.state.Digests()
		t.withSender(ctx, nil, func(s *send.Sender, c context.Context) transfer.Event { return s.Digest(c, digests) })
	default:
		return false
	}
	return true
}

// unsent reports whether an upload request was never started even though the transfer's state shows it as sent.
func (t *transferActor) unsent() bool {
	isSend := func(e any) bool {
		_, ok := e.(transfer.Send)
		return ok
	}
	return t.handoff.unsentRun == t.run || slices.ContainsFunc(t.Pending, isSend)
}

// sending runs work with a Sender that is connected to the destination.
func (t *transferActor) sending(ctx actor.Context, work func(*send.Sender, context.Context) transfer.Event) {
	t.useLinks()
	server, e := t.cfg.Stores.UploadsOf(&t.state.Spec, t.state.SendURL())
	spec := &t.state.Spec
	check := send.PageCheck{
		At:            backend.LocationOf(spec, spec.Destination),
		WritesFile:    t.state.WritesFile() && len(spec.Outgoing.Form.Parts) == 0,
		Interceptable: spec.RetryPolicy().Interceptable,
	}
	check.At.Place = place.Of(t.state.SendURL())
	check.Server, _ = server.(backend.Opener) // every backend is one
	t.withSender(ctx, server, func(s *send.Sender, c context.Context) transfer.Event {
		if e != nil {
			return transfer.SendFailed{Err: e}
		}
		ev := work(s, c)
		if answered, ok := ev.(transfer.Answered); ok {
			return s.Confirm(c, check, answered)
		}
		return ev
	})
}

// withSender calls work in a goroutine with a new Sender. server may be nil if work sends nothing. If the run is
// shutting down, withSender does nothing, because a new upload session might not be persisted. The goroutine reports
// all events before it is marked as done.
func (t *transferActor) withSender(ctx actor.Context, server backend.StreamWriter, work func(*send.Sender, context.Context) transfer.Event) {
	if t.run.Finishing() {
		t.handoff.unsentRun = t.run
		return
	}
	run := t.run
	reporter := t.Reporter(ctx)
	report := func(ev transfer.Event) { reporter(&eventReported{run: run, event: ev}) }
	sender := send.NewSender(server, run, t.content(run), t.upload(), report)
	if sum, known := t.state.ExpectedCRC64(); known {
		sender.Expect(sum)
	}
	run.Begin()
	workContext := t.workContext()
	kept := t.keptCheck()
	pinned := t.state.Spec
	t.Go(ctx, func(context.Context) any {
		defer run.Done()
		ev := kept.review(workContext, work(sender, workContext))
		if lost, ok := ev.(transfer.BodyLost); ok && lost.Err.Code == errcode.SourceChanged && !sender.MayHaveDelivered() {
			lost.Repinned = repinned(workContext, t.cfg.Spool, &pinned)
			ev = lost
		}
		if ev != nil && run.Context().Err() == nil {
			report(ev)
		}
		return nil
	})
}

// repinned handles a source whose ctime changed although its content did not, as after a chmod. It returns the upload's
// options updated to the current source versions, or nil if a source was really modified.
func repinned(ctx context.Context, sources *spool.Spool, pinned *request.Spec) *request.Outgoing {
	now := *pinned
	if sources.RenewPins(ends.OnBehalfOf(ctx, pinned), &now) != nil || !spool.OnlyStatusDiffers(pinned, &now) {
		return nil
	}
	return &now.Outgoing
}

func (t *transferActor) content(run *fetch.Run) *send.Content {
	spec := &t.state.Spec
	sourceOf := func(s request.Segment) send.Source {
		if spec.BetweenServers() {
			return t.copySource(run)
		}
		return &send.Pinned{
			Store:   t.cfg.Stores.Of(spec, s.Source.URL()),
			URL:     s.Source.URL(),
			Pin:     s.Pin,
			What:    "the source",
			Growing: spec.MayGrow(s.Source),
		}
	}
	return send.NewContent(run, spec.Content(), sourceOf, t.counter(t.cfg.Meter.Sent))
}

// upload returns the parameters that the upload protocol needs.
func (t *transferActor) upload() upload.Upload {
	spec := &t.state.Spec
	u := upload.Upload{
		URL:             t.state.SendURL(),
		Method:          spec.Method,
		Headers:         spec.Destination.Headers,
		Network:         spec.Destination.Network,
		ContentType:     spec.ContentType(),
		Replace:         spec.Replaces(),
		OnlyUnchanged:   t.state.MayBeDelayed(),
		SHA256:          t.state.SHA256,
		Outgoing:        spec.Outgoing,
		PartSize:        spec.PartSize,
		Connections:     spec.Connections,
		MostConnections: t.run.Connections,
		Connected:       t.run.Connected,
		Session:         t.state.Session,
		Size:            spec.ContentSize(),
	}
	u.Outgoing.Spooled = u.Outgoing.Spooled || t.state.Spool != "" // a spool file does not have the source's permissions
	if source := t.state.Gen.Metadata; source.HasMode {            // the source is on another server
		u.Mode = func() fs.FileMode { return fs.FileMode(source.ModeOrZero()) }
	}
	if spec.Source.Scheme().IsLocal() && !u.Outgoing.Spooled {
		source := spec.Source.Place
		name := spec.Outgoing.Name
		if name == "" && !utf8.ValidString(source.Path()) { // such a name is part of the URL
			name = spec.Destination.Place.Path()
		}
		u.FolderModes = func() []fs.FileMode { return upload.LocalFolderModes(source.Path(), name) }
	}
	pin := &u.Outgoing.SourcePin
	pin.Modified = cmp.Or(pin.Original, pin.Modified) // the modification time to set on the server
	switch {
	case spec.Outgoing.Name != "":
		u.Name = path.Base(spec.Outgoing.Name)
	case spec.BetweenServers():
		u.Name = place.FileName(spec.Source.URL()) // without the query, which may be secret
	case spec.Source.URL() != "":
		u.Name = path.Base(spec.Source.Name())
	}
	return u
}

// discard returns a function that deletes an upload on the server.
func (t *transferActor) discard(e transfer.Remove) func(context.Context) *errcode.Error {
	u := t.upload()
	// Use the backend that created the session, because the upload's URL may have changed since.
	url := e.Upload.ID
	if !strings.Contains(url, "://") {
		url = u.URL
	}
	uploads, unable := t.cfg.Stores.UploadsOf(&t.state.Spec, url)
	u.Session = outgoing.Session{Protocol: outgoing.Protocol(e.Upload.Name), URL: e.Upload.ID}
	ended := t.state.Phase.Terminal()
	return func(c context.Context) *errcode.Error {
		if unable != nil {
			return unable
		}
		c, cancel := context.WithTimeout(hostgate.WithClass(c, hostgate.Urgent), discardTimeout)
		defer cancel()
		err := uploads.Discard(c, &u, e.Upload.ID)
		if err != nil && ended && u.Session.Protocol.WritesFiles() {
			t.cfg.Logger.WarnContext(c, "failed to remove temporary file", slog.String("transfer", t.ID),
				slog.String("file", path.Base(place.Of(e.Upload.ID).Path())), slog.Any("error", err))
		}
		return err
	}
}

// hasRun reports whether a transfer already ran and made progress.
func hasRun(s *transfer.State) bool {
	triedUpload := s.Session.Protocol != "" && s.Attempts > 0
	return s.Gen.Number > 0 || triedUpload
}
