package sftp

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"net/url"
	"strings"
	"time"

	"godwit/internal/network"
	"godwit/internal/panics"
	"godwit/storage/backend"
	"godwit/storage/backend/fileserver"
	"godwit/storage/backend/upload"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

// uploadConn implements [fileserver.Conn]. It requires only that the server support open, write and close; any other
// request may be rejected.
type uploadConn struct {
	ctx     context.Context
	client  *Client
	upload  *upload.Upload
	host    string
	account account
	// destination and partial are paths on the server.
	destination, partial string
	// timeout is the timeout for operations that transfer no file data.
	timeout time.Duration

	// user sends the upload's requests. It acquires a session lease only when an operation first needs one. cancel
	// cancels its context.
	user   caller
	cancel context.CancelFunc
	traits fileserver.Traits
	// ahead holds LSTAT requests that were sent along with the file's CLOSE, so that later Lookup calls can use their
	// results.
	ahead map[string]*call
	// wasIdle is true if the session has not responded since it was last idle. broken is true if it must not be reused
	// for another file.
	wasIdle, broken bool

	// writer is the writer from the last Write call, or nil.
	writer *writer
}

func (c *Client) newUploadConn(ctx context.Context, u *upload.Upload, partialURL string) (fileserver.Conn, *errcode.Error) {
	destination, err := url.Parse(u.URL)
	partial, err2 := url.Parse(partialURL)
	if err != nil || err2 != nil {
		return nil, errcode.Errorf(errcode.URLInvalid, "not an sftp:// URL")
	}
	req := backend.Request{URL: partialURL, Home: u.URL, Headers: u.Headers, Network: u.Network}
	return &uploadConn{
		ctx:         ctx,
		client:      c,
		upload:      u,
		host:        partial.Host,
		account:     c.accountFor(req, partial),
		destination: pathOf(destination),
		partial:     pathOf(partial),
		timeout:     openTimeout,
	}, nil
}

func (c *uploadConn) Names() (destination, partial string) { return c.destination, c.partial }

func (c *uploadConn) Traits() fileserver.Traits { return c.traits }

// connect acquires a session lease if c has none. In-place uploads never share a session, because after a failure their
// file is closed only by closing the session.
func (c *uploadConn) connect() error {
	if c.user.sessionLease != nil {
		return nil
	}
	return c.connectFor(c.use(), nil)
}

func (c *uploadConn) use() use {
	_, hinted := backend.SmallFileSize(c.ctx)
	mayShare := hinted || c.upload.Connections == 0
	if mayShare && c.upload.Size <= backend.SmallFile && !c.upload.Outgoing.InPlace {
		return useWrite
	}
	return useAlone
}

// connectFor acquires a session lease for u.
func (c *uploadConn) connectFor(u use, suspected *suspectedLimit) error {
	s, err := c.client.acquire(c.ctx, c.account, u, openTimeout, suspected)
	if err != nil {
		return err
	}
	c.user.sessionLease = s
	c.user.ctx, c.cancel = context.WithCancel(c.ctx)
	c.wasIdle = s.kept
	c.broken = false
	c.traits = fileserver.Traits{
		Resume:             fileserver.ResumeVerified,
		Syncs:              s.syncs(),
		Conforms:           s.openSSH,
		CreatesExclusively: true,
		ZeroMayBeUnknown:   true,
	}
	return nil
}

// release releases the lease, if any.
func (c *uploadConn) release() {
	if c.user.sessionLease == nil {
		return
	}
	c.cancel()
	c.user.release(c.broken)
	c.user = caller{}
	c.ahead = nil
}

// pipelines reports whether requests may be sent without waiting for earlier responses. That is safe only when writing
// to a temporary file, which nobody can mistake for the finished upload until it is verified and renamed.
func (c *uploadConn) pipelines() bool { return c.user.ordered && !c.upload.Outgoing.InPlace }

// call runs requests in the session. It fails if the server makes no progress within timeout.
func (c *uploadConn) call(timeout time.Duration, requests func(caller) error) error {
	if err := c.connect(); err != nil {
		return err
	}
	return c.conclude(panics.Call(c.ctx, func() error { return requests(c.user.withTimeout(timeout)) }))
}

// conclude converts the error from a series of SFTP requests to the form that package fileserver expects, and releases
// the session lease if it is no longer usable.
func (c *uploadConn) conclude(err error) error {
	if optional(err) == nil {
		c.wasIdle = false
		if err != nil {
			return &fileserver.Refusal{Err: err}
		}
		return nil
	}
	c.broken = c.broken || !errors.Is(err, errCrowded)
	canceled := context.Cause(c.ctx)
	if canceled == nil && errors.Is(err, errStalled) {
		canceled = stalled()
	}
	if canceled != nil || errors.Is(err, errLost) {
		c.release()
	}
	return cmp.Or(canceled, err)
}

// callIdempotent is like call, but retries if an idle session turns out to be closed, or if too many operations were
// sharing the session.
func (c *uploadConn) callIdempotent(requests func(caller) error) error {
	for {
		if err := c.connect(); err != nil {
			return err
		}
		err := c.call(c.timeout, requests)
		stale := c.wasIdle && errors.Is(err, errLost)
		if !stale && !errors.Is(err, errCrowded) {
			return err
		}
		c.release()
	}
}

// confirm calls attempt and double-checks a rejection that may have been caused by sharing the session, by retrying in
// an exclusive session. It does so only for errors for which matters returns true. If the retry succeeds, the limit on
// concurrent operations per session is lowered.
func (c *uploadConn) confirm(attempt func() error, matters func(error) bool) error {
	if c.user.sessionLease != nil {
		c.user.refusedAmong.Store(0)
	}
	usersAtRefusal := func(err error) (users int) {
		if c.user.sessionLease == nil || !matters(err) {
			return 0
		}
		return int(c.user.refusedAmong.Load())
	}
	err := c.resolve(attempt)
	refusedAmong := usersAtRefusal(err)
	if refusedAmong == 0 {
		return err
	}
	c.release()
	if err := c.connectFor(useRepeat, nil); err != nil {
		return err
	}
	if e := upload.MayChange(c.ctx); e != nil {
		return e
	}
	err = c.resolve(attempt)
	if usersAtRefusal(err) > 0 {
		return c.user.stopSharing() // the other users did not finish in time
	}
	if err == nil {
		c.user.blameSharing(refusedAmong)
	}
	return err
}

// resolve calls attempt. If the server may have refused to open the file only because too many files are open, resolve
// retries while no other operation is using the account.
func (c *uploadConn) resolve(attempt func() error) error {
	for {
		err := attempt()
		if c.user.sessionLease == nil || c.user.suspected == nil {
			return err
		}
		suspected := c.user.suspected
		if err != nil {
			suspected.refusal = err
		}
		c.release()
		if err := c.connectFor(c.use().repeated(), suspected); err != nil {
			return err
		}
		if e := upload.MayChange(c.ctx); e != nil {
			return e
		}
	}
}

// callConfirmed is like call, but retries rejected requests in an exclusive session; see confirm.
func (c *uploadConn) callConfirmed(requests func(caller) error) error {
	return c.confirm(func() error { return c.call(c.timeout, requests) }, isRefusal)
}

func (c *uploadConn) Lookup(name string) (fileserver.Entry, error) {
	var found attributes
	lookup := func(r caller) (err error) {
		found, err = r.lookup(name, c.ahead[name])
		delete(c.ahead, name)
		return err
	}
	matters := func(err error) bool {
		if errors.Is(err, fs.ErrNotExist) {
			// "Not found" is the normal result during an upload, so double-check it only if the server is unrecognized
			// and a wrong answer could cause a file to be overwritten.
			return name == c.destination && !c.upload.Replace && !c.user.recognized
		}
		return isRefusal(err)
	}
	err := c.confirm(func() error { return c.callIdempotent(lookup) }, matters)
	if err != nil {
		return fileserver.Entry{Missing: isRefusal(err) && errors.Is(err, fs.ErrNotExist)}, optional(err)
	}
	return entryOf(found), nil
}

func entryOf(a attributes) fileserver.Entry {
	file := fileserver.File{Size: a.size, Modified: a.modTime(), Mode: a.perm()}
	return fileserver.Entry{Exists: true, Dir: a.kind() == modeDir, File: file}
}

// SetAttributes sets the file's modification time to the source's. The permissions come from the replaced file, if
// there is one and neither ExactMode nor Duplicate is set, and otherwise from the source.
func (c *uploadConn) SetAttributes(name string, own, replaced fileserver.Entry) error {
	if !own.Exists {
		own = c.writer.created
	}
	mode := own.Mode
	if mode != 0 && !c.writer.KeepMode {
		mode = sourceMode(c.upload, own.Mode)
		if replaced.Exists && !c.upload.Duplicate {
			mode = cmp.Or(replaced.Mode, content.PrivateMode)
		}
	}
	exact := c.upload.ExactMode && c.upload.Mode() != 0
	if exact {
		mode = c.upload.Mode()
	}
	modified := c.upload.Outgoing.SourcePin.Modified
	return optional(c.callConfirmed(func(r caller) error {
		var err error
		switch {
		case mode == own.Mode:
		case exact: // verify now: failing later would leave a published file that no run recorded
			err = r.setMode(name, attributes{}, mode)
		default:
			err = r.setstat(modePacket(name, mode), c.pipelines())
		}
		if err != nil || modified.IsZero() {
			return err
		}
		setting := r.start(timePacket(name, modified))
		if c.pipelines() {
			return nil
		}
		return r.status(setting)
	}))
}

// setstat sets attributes, ignoring a rejection by the server. If pipelined is set, it does not wait for the response;
// the caller must wait for a later request, which implies that this one was executed.
func (r caller) setstat(request packet, pipelined bool) error {
	setting := r.start(request)
	if pipelined {
		return nil
	}
	return optional(r.status(setting))
}

// sourceMode returns the source's permissions, minus the bits that the server's umask would clear. That mask is
// inferred from own, the permissions that the server gave the new file, which never include execute bits.
func sourceMode(u *upload.Upload, own fs.FileMode) fs.FileMode {
	if u.Mode == nil || u.Mode() == 0 {
		return own
	}
	return u.Mode() & (own | own&0o444>>2)
}

// Rename uses the standard RENAME request, which must not replace a file, and the posix-rename extension, which does.
// Servers may reject either, so when overwriting it tries both, starting with the one more likely to succeed.
func (c *uploadConn) Rename(from, to string, overwrite fileserver.Overwrite) error {
	c.ahead = nil
	return c.callConfirmed(func(r caller) error {
		first := newPacket(packetRename, from).text(to)
		if !r.extensions[extensionRename] || overwrite == fileserver.OverwriteNever {
			return r.do(first)
		}
		second := newPacket(packetExtended, extensionRename).text(from).text(to)
		if overwrite == fileserver.OverwriteExisting {
			first, second = second, first
		}
		if err := r.do(first); !isRefusal(err) {
			return err
		}
		return r.do(second)
	})
}

func (c *uploadConn) Remove(name string) error {
	c.ahead = nil
	remove := func(r caller) error { return r.remove(name) }
	return c.confirm(func() error { return c.callIdempotent(remove) }, isRefusal)
}

func (c *uploadConn) Explain(err error) *upload.Failure {
	switch {
	case !isRefusal(err):
	case errors.Is(err, fs.ErrPermission), errors.Is(err, fs.ErrNotExist):
		text := "server denied write access" + serverText(err)
		if errors.Is(err, fs.ErrNotExist) { // the protocol has one status for both causes
			text = "a path component is not a folder, or " + text
		}
		if strings.HasPrefix(c.destination, "/") {
			text += "; for a path in the home folder, use sftp://HOST/~/PATH"
		}
		if c.partial != c.destination {
			text += "; if the server accepts only certain file names, " + fileserver.UseInPlace
		}
		err = errcode.Errorf(errcode.Status, "%s", text)
	default:
		err = errcode.Errorf(errcode.StatusRetry, "temporarily unable to write file; the server's disk may be full%s", serverText(err))
	}
	return &upload.Failure{Err: upload.SendError(network.Describe(c.ctx, err, c.host), nil)}
}

func (c *uploadConn) Close(outcome error) {
	c.release()
	damaged := errcode.Has(outcome, errcode.SessionLost)
	if damaged && c.writer != nil && c.writer.widened.Load() {
		c.client.keepInOrder(c.account)
	}
}
