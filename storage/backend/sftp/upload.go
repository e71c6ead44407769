package sftp

import (
	"context"
	"errors"
	"io/fs"
	"net/url"
	"path"
	"strings"
	"time"

	"github.com/pkg/sftp"

	"godwit/internal/network"
	"godwit/internal/panics"
	"godwit/storage/backend"
	"godwit/storage/backend/upload"
	"godwit/transfer/errcode"
	"godwit/transfer/outgoing"
)

// Only open, write and close are required of a server. Every other request may be refused.

// Probe returns the only protocol of sftp:// URLs.
func (c *Client) Probe(context.Context, *upload.Upload) (upload.Choice, *upload.Failure) {
	return upload.Choice{Protocol: outgoing.ProtocolSFTP, Reason: "the URL says so"}, nil
}

// target is the destination of an upload.
type target struct {
	host    string
	account account
	// path is the destination. partial is the file that is being written: the temporary file, or
	// path itself for an in-place upload.
	path, partial string
}

// targetOf parses the URLs of an upload. session is the URL of the temporary file, "" for none.
func (c *Client) targetOf(d *upload.Upload, session string) (target, *upload.Failure) {
	if session == "" {
		session = d.URL
	}
	at, err := url.Parse(d.URL)
	growing, err2 := url.Parse(session)
	if err != nil || err2 != nil {
		return target{}, &upload.Failure{Err: errcode.Errorf(errcode.URLInvalid, "this is not an sftp:// URL")}
	}
	to := c.accountFor(backend.Request{URL: session, Home: d.URL, Headers: d.Headers, Network: d.Network}, growing)
	return target{host: growing.Host, account: to, path: pathOf(at), partial: pathOf(growing)}, nil
}

// OpenSession checks the destination and chooses the name of the temporary file. It creates
// nothing, because a crash before the name is recorded would leave that file behind.
func (c *Client) OpenSession(ctx context.Context, d *upload.Upload) (upload.Opened, *upload.Failure) {
	t, f := c.targetOf(d, "")
	if f != nil {
		return upload.Opened{}, f
	}
	err := c.in(ctx, t.account, func(s *session, _ *watchdog) error {
		_, err := t.destination(s, d)
		return err
	})
	if err != nil {
		return upload.Opened{}, t.failed(ctx, err)
	}
	if d.Outgoing.InPlace {
		return upload.Opened{}, nil
	}
	u, err := url.Parse(d.URL)
	if err != nil {
		return upload.Opened{}, t.failed(ctx, err)
	}
	return upload.Opened{Session: outgoing.Session{URL: upload.PartialURL(u)}}, nil
}

// Discard removes the temporary file of an upload.
func (c *Client) Discard(ctx context.Context, d *upload.Upload, url string) *errcode.Error {
	t, f := c.targetOf(d, url)
	if f != nil {
		return f.Err
	}
	if t.partial == t.path {
		return nil
	}
	err := c.in(ctx, t.account, func(s *session, _ *watchdog) error { return s.sftp.Remove(t.partial) })
	if err == nil || errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return t.failed(ctx, err).Err
}

// watchdog cancels its context when a server makes no progress.
type watchdog struct {
	ctx    context.Context
	cancel context.CancelCauseFunc
	timer  *time.Timer
}

// newWatchdog returns a watchdog that waits for openTimeout. The caller stops it.
func newWatchdog(parent context.Context) *watchdog {
	ctx, cancel := context.WithCancelCause(parent)
	return &watchdog{ctx: ctx, cancel: cancel, timer: time.AfterFunc(openTimeout, panics.Guard(ctx, func() {
		cancel(errcode.Errorf(errcode.Stall, "the server has stopped responding"))
	}))}
}

// allow resets the server's timeout to d.
func (w *watchdog) allow(d time.Duration) { w.timer.Reset(d) }

// suspend stops the clock until allow is called, for work that does not depend on the server.
func (w *watchdog) suspend() { w.timer.Stop() }

func (w *watchdog) stop() {
	w.timer.Stop()
	w.cancel(nil)
}

// in calls do with a session, and calls it again if an idle session turns out to have ended.
func (c *Client) in(ctx context.Context, to account, do func(*session, *watchdog) error) error {
	for {
		s, kept, err := c.sessionSoon(ctx, to)
		if err != nil {
			return err
		}
		dog := newWatchdog(ctx)
		err = within(dog.ctx, func() error { return do(s, dog) })
		canceled := context.Cause(dog.ctx)
		dog.stop()
		if canceled == nil && !isLost(err) && panics.From(err) == nil {
			c.give(s)
			return err
		}
		c.end(s)
		switch {
		case canceled != nil:
			return canceled
		case !kept || !isLost(err):
			return err
		}
	}
}

// sessionSoon is like session, but is limited to openTimeout.
func (c *Client) sessionSoon(ctx context.Context, to account) (s *session, kept bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, openTimeout)
	defer cancel()
	return c.session(ctx, to)
}

// isRefusal reports whether the server has responded to a request with an error status.
func isRefusal(err error) bool {
	if _, own := errors.AsType[*errcode.Error](err); own {
		return false
	}
	_, status := errors.AsType[*sftp.StatusError](err)
	return status || errors.Is(err, fs.ErrPermission) || errors.Is(err, fs.ErrNotExist)
}

// optional filters the error of a request that the server is allowed to refuse. It returns nil for
// a refusal, and any other error unchanged.
func optional(err error) error {
	if isRefusal(err) {
		return nil
	}
	return err
}

// entry holds the server's information about a path. Both fields are zero if the server refuses to
// give any.
type entry struct {
	info    fs.FileInfo
	missing bool
}

func (e entry) unknown() bool { return e.info == nil && !e.missing }

// lookup queries a path with lstat, stat or a listing of its folder, whichever the server allows.
// It follows a symbolic link unless the link is broken.
func lookup(s *session, name string) (entry, error) {
	info, err := s.sftp.Lstat(name)
	switch {
	case err == nil && info.Mode()&fs.ModeSymlink != 0:
		if to, err := s.sftp.Stat(name); err == nil {
			info = to
		}
	case isRefusal(err) && !errors.Is(err, fs.ErrNotExist):
		info, err = s.sftp.Stat(name)
	}
	if isRefusal(err) && !errors.Is(err, fs.ErrNotExist) {
		info, err = listed(s, name)
	}
	if err != nil {
		return entry{missing: errors.Is(err, fs.ErrNotExist)}, optional(err)
	}
	return entry{info: info}, nil
}

func listed(s *session, name string) (fs.FileInfo, error) {
	all, err := s.sftp.ReadDir(path.Dir(name))
	if err != nil {
		return nil, err
	}
	for _, info := range all {
		if info.Name() == path.Base(name) {
			return info, nil
		}
	}
	return nil, fs.ErrNotExist
}

// destination looks up the destination, and fails if the upload must not write there.
func (t *target) destination(s *session, d *upload.Upload) (entry, error) {
	there, err := lookup(s, t.path)
	switch {
	case err != nil, there.missing:
		return there, err
	case there.info != nil && there.info.IsDir():
		return there, errcode.Errorf(errcode.Status, "there is a folder of that name; end the URL with a slash to put the file into it")
	case d.Replace:
	case there.info != nil:
		return there, errcode.Errorf(errcode.DestExists, "the server has a file of that name")
	case !d.Outgoing.InPlace && !s.openSSH:
		// According to the protocol, a rename must not replace an existing file, but on many
		// servers it does.
		return there, errcode.Errorf(errcode.Status, "the server does not tell whether the file exists, and a rename could replace it; "+
			"check the path, or use --inplace or --if-exists overwrite")
	}
	return there, nil
}

// failed describes why a request of an upload failed.
func (t *target) failed(ctx context.Context, err error) *upload.Failure {
	switch {
	case panics.From(err) != nil:
		return upload.Crashed(err)
	case !isRefusal(err):
	case errors.Is(err, fs.ErrPermission), errors.Is(err, fs.ErrNotExist):
		text := "the server does not let this user write there"
		if strings.HasPrefix(t.path, "/") {
			text += "; a path in the home folder is written sftp://HOST/~/PATH"
		}
		if t.partial != t.path {
			text += "; if the server accepts only certain file names, use --inplace"
		}
		err = errcode.Errorf(errcode.Status, "%s", text)
	default:
		err = errcode.Errorf(errcode.StatusRetry, "the server cannot write the file now; its disk may be full")
	}
	e := network.Describe(ctx, err, t.host)
	e.Op = "send"
	return &upload.Failure{Err: e}
}
