package fileserver

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"io/fs"
	"net/url"
	"strings"

	"godwit/internal/panics"
	"godwit/storage/backend"
	"godwit/storage/backend/upload"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/outgoing"
	"godwit/transfer/place"
)

// Publisher uploads files to the servers of one protocol. [Backend] embeds it to implement
// backend.StreamWriter.
//
// An upload writes a temporary file beside the destination, checks it, and renames it. The URL of
// the temporary file serves as the session URL. An in-place upload writes the destination directly.
// It has no session URL, so discarding the upload never removes the destination.
type Publisher struct {
	// Protocol is the upload protocol reported for transfers.
	Protocol outgoing.Protocol
	// NewConn returns a Conn for writing the file at the URL partial. That file may be on a different server than u's
	// destination, if the destination was changed after the upload began.
	NewConn func(ctx context.Context, u *upload.Upload, partial string) (Conn, *errcode.Error)
	// Guard is checked before each call. It is set by the backend's Bind method.
	Guard backend.Guard
}

// Probe returns the upload protocol, which is determined by the URL scheme.
func (p Publisher) Probe(ctx context.Context, u *upload.Upload) (upload.Choice, *upload.Failure) {
	return p.Guard.Probe(ctx, u, p.probe)
}

func (p Publisher) probe(context.Context, *upload.Upload) (upload.Choice, *upload.Failure) {
	return upload.Choice{Protocol: p.Protocol, Reason: "selected by the URL scheme"}, nil
}

// OpenSession checks the destination and chooses a name for the temporary file. It does not create the file, which
// would be orphaned by a crash before its name is recorded.
func (p Publisher) OpenSession(ctx context.Context, u *upload.Upload) (upload.Opened, *upload.Failure) {
	return p.Guard.OpenSession(ctx, u, p.openSession)
}

func (p Publisher) openSession(ctx context.Context, u *upload.Upload) (upload.Opened, *upload.Failure) {
	destination, err := url.Parse(u.URL)
	if err != nil {
		return upload.Opened{}, &upload.Failure{Err: errcode.Errorf(errcode.URLInvalid, "cannot parse URL")}
	}
	f := p.try(ctx, u, "", func(a *attempt) error {
		_, err := a.checkDestination()
		return err
	})
	if f != nil || u.Outgoing.InPlace {
		return upload.Opened{}, f
	}
	token := strings.ToLower(rand.Text()[:12])
	return upload.Opened{Session: outgoing.Session{URL: upload.PartialURL(destination, token)}}, nil
}

// FindSession returns how many of the bytes already on the server are known to be valid.
func (p Publisher) FindSession(ctx context.Context, u *upload.Upload) (upload.Found, *upload.Failure) {
	return p.Guard.FindSession(ctx, u, p.findSession)
}

func (p Publisher) findSession(ctx context.Context, u *upload.Upload) (upload.Found, *upload.Failure) {
	var found upload.Found
	f := p.try(ctx, u, u.Session.URL, func(a *attempt) (err error) {
		if u.Outgoing.InPlace {
			found, err = a.findInPlace()
		} else {
			found, err = a.findPartial()
		}
		return err
	})
	return found, f
}

// Send writes the content starting at offset from, then moves the file to its final name.
func (p Publisher) Send(ctx context.Context, u *upload.Upload, from int64, progress upload.Progress) (*upload.Answer, *upload.Failure) {
	return p.Guard.Send(ctx, u, from, progress, p.send)
}

func (p Publisher) send(ctx context.Context, u *upload.Upload, from int64, progress upload.Progress) (*upload.Answer, *upload.Failure) {
	f := p.try(ctx, u, u.Session.URL, func(a *attempt) error {
		if u.Outgoing.InPlace {
			return a.sendInPlace(from, progress)
		}
		if err := a.noteReplaceable(); err != nil {
			return err
		}
		return a.sendPartial(from, progress)
	})
	if f != nil {
		return nil, f
	}
	return answer(u), nil
}

// Discard removes an upload's temporary file. It returns nil if the file does not exist.
func (p Publisher) Discard(ctx context.Context, u *upload.Upload, session string) *errcode.Error {
	return p.Guard.Discard(ctx, u, session, p.discard)
}

func (p Publisher) discard(ctx context.Context, u *upload.Upload, session string) *errcode.Error {
	f := p.try(ctx, u, session, func(a *attempt) error {
		if a.partial == a.destination {
			return nil
		}
		refusal := a.remove(a.partial)
		switch {
		case !isRefusal(refusal):
			return refusal
		case errors.Is(refusal, fs.ErrNotExist):
			return nil
		case !a.conn.Traits().VagueRefusals:
			return refusal
		}
		there, err := a.lookup(a.partial)
		if err != nil || !there.Exists {
			return err
		}
		return refusal
	})
	if f != nil {
		return f.Err
	}
	return nil
}

// attempt holds the state of a single Publisher call.
type attempt struct {
	ctx    context.Context
	upload *upload.Upload
	conn   Conn
	// partial is the file that is being written: the temporary file, or the destination itself.
	destination, partial string
	// exposed is true if an in-place upload may already have modified the destination file.
	exposed bool
	// replaceable is the destination's state at the start of the attempt. If it is not nil, the destination is replaced
	// only if it has not changed since.
	replaceable *Entry
}

// try runs do in a new attempt and converts its error to a Failure. session is the temporary file's URL, or "" if there
// is none.
func (p Publisher) try(ctx context.Context, u *upload.Upload, session string, do func(*attempt) error) *upload.Failure {
	conn, e := p.NewConn(ctx, u, cmp.Or(session, u.URL))
	if e != nil {
		return &upload.Failure{Err: e}
	}
	var err error
	defer func() { conn.Close(err) }()
	a := &attempt{ctx: ctx, upload: u, conn: conn}
	a.destination, a.partial = conn.Names()
	err = do(a)

	var f *upload.Failure
	switch {
	case err == nil:
		return nil
	case panics.From(err) != nil:
		f = upload.Crashed(err)
	default:
		f = conn.Explain(err)
	}
	if !a.exposed {
		return f
	}
	f.Unknown = true
	if f.Err.Code != errcode.UploadIncomplete && f.Err.Code != errcode.SourceChanged {
		warned := *f.Err
		warned.Message += "; the server may have an incomplete file under the final name"
		f.Err = &warned
	}
	return f
}

// lookup stats a file. The size is unknown unless the file exists.
func (a *attempt) lookup(name string) (Entry, error) {
	there, err := a.conn.Lookup(name)
	if !there.Exists {
		there.File = UnknownFile
	}
	return there, err
}

// remove removes a file, unless another node has taken over the upload.
func (a *attempt) remove(name string) error {
	if e := upload.MayChange(a.ctx); e != nil {
		return e
	}
	return a.conn.Remove(name)
}

// noteReplaceable records the destination's current state if [upload.Upload.OnlyUnchanged] is set, so that changes made
// to it during a long upload can be detected.
func (a *attempt) noteReplaceable() error {
	if !a.upload.OnlyUnchanged || !a.upload.Replace {
		return nil
	}
	there, err := a.lookup(a.destination)
	if err == nil && !there.unknown() {
		a.replaceable = &there
	}
	return err
}

// checkDestination looks up the destination and returns an error if the upload must not write to it.
func (a *attempt) checkDestination() (Entry, error) {
	there, err := a.lookup(a.destination)
	if err != nil {
		return there, err
	}
	return there, a.mayWrite(there)
}

// mayWrite returns an error if the upload is not allowed to write to its destination, whose current state is given.
func (a *attempt) mayWrite(there Entry) error {
	traits := a.conn.Traits()
	inPlace := a.upload.Outgoing.InPlace
	switch {
	case there.Dir: // even with Replace: some servers would delete everything in the folder
		return errFolder()
	case there.Exists && a.replaceable != nil && !there.isSameAs(a.replaceable):
		return errcode.NewerDestination()
	case there.Missing, a.upload.Replace:
		return nil
	case there.Exists:
		return Exists()
	case inPlace && traits.CreatesExclusively, !inPlace && traits.Conforms:
		return nil // the server won't overwrite an existing file
	case traits.CreatesExclusively:
		return errcode.Errorf(errcode.Status, "cannot determine whether the file exists, and a rename could overwrite it; "+
			"check the path, use --if-exists overwrite, or "+UseInPlace)
	}
	return errcode.Errorf(errcode.Status, "cannot determine whether the file exists, and the upload could overwrite it; "+
		"check the path, or use --if-exists overwrite")
}

// answer returns the result of a successful upload.
func answer(u *upload.Upload) *upload.Answer {
	return &upload.Answer{Redacted: content.Response{ActualURL: place.RedactURL(u.URL)}}
}
