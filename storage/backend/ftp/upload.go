package ftp

import (
	"cmp"
	"context"
	"errors"
	"io"
	"net/url"
	"path"
	"slices"
	"strings"
	"time"

	"godwit/internal/network"
	"godwit/internal/panics"
	"godwit/storage/backend"
	"godwit/storage/backend/upload"
	"godwit/transfer/errcode"
	"godwit/transfer/outgoing"
)

// FTP neither acknowledges bytes before the end of a transfer nor syncs them. An upload resumes at
// the size that the server reports, after the last bytes of the file were compared with the source.

// comparedSize is how many bytes are read back at the end of a partial file.
const comparedSize = 1 << 20

// Probe returns the only protocol of ftp:// and ftps:// URLs.
func (c *Client) Probe(context.Context, *upload.Upload) (upload.Choice, *upload.Failure) {
	return upload.Choice{Protocol: outgoing.ProtocolFTP, Reason: "the URL says so"}, nil
}

// target is the destination of an upload.
type target struct {
	client  *Client
	upload  *upload.Upload
	url     *url.URL
	account account
	// path is the destination. partial is the file that is being written: the temporary file, or
	// path itself for an in-place upload.
	path, partial string
}

// targetOf parses the URLs of an upload. session is the URL of the temporary file, "" for none.
func (c *Client) targetOf(d *upload.Upload, session string) (*target, *upload.Failure) {
	at, err := url.Parse(d.URL)
	partial, err2 := url.Parse(cmp.Or(session, d.URL))
	if err != nil || err2 != nil || c.transports[partial.Scheme] == nil {
		return nil, &upload.Failure{Err: errcode.Errorf(errcode.URLInvalid, "this is not an ftp:// or ftps:// URL")}
	}
	to := c.accountFor(backend.Request{URL: partial.String(), Home: d.URL, Headers: d.Headers, Network: d.Network}, partial)
	return &target{client: c, upload: d, url: at, account: to, path: pathOf(at), partial: pathOf(partial)}, nil
}

// OpenSession checks the destination and chooses the name of the temporary file. It creates
// nothing, because a crash before the name is recorded would leave that file behind.
func (c *Client) OpenSession(ctx context.Context, d *upload.Upload) (upload.Opened, *upload.Failure) {
	t, f := c.targetOf(d, "")
	if f != nil {
		return upload.Opened{}, f
	}
	err := t.with(ctx, func(a *attempt) error {
		_, err := a.destination()
		return err
	})
	switch {
	case err != nil:
		return upload.Opened{}, t.failed(ctx, err)
	case d.Outgoing.InPlace:
		return upload.Opened{}, nil
	}
	return upload.Opened{Session: outgoing.Session{URL: upload.PartialURL(t.url)}}, nil
}

// Discard removes the temporary file of an upload.
func (c *Client) Discard(ctx context.Context, d *upload.Upload, session string) *errcode.Error {
	t, f := c.targetOf(d, session)
	if f != nil {
		return f.Err
	}
	if t.partial == t.path {
		return nil
	}
	err := t.with(ctx, func(a *attempt) error {
		refusal := a.run("DELE", t.partial)
		if !isRefusal(refusal) {
			return refusal
		}
		if there, err := a.lookup(t.partial); err != nil || !there.exists {
			return err
		}
		return refusal
	})
	if err != nil {
		return t.failed(ctx, err).Err
	}
	return nil
}

// FindSession returns how many bytes on the server can be trusted.
func (c *Client) FindSession(ctx context.Context, d *upload.Upload) (upload.Found, *upload.Failure) {
	t, f := c.targetOf(d, d.Session.URL)
	if f != nil {
		return upload.Found{}, f
	}
	var found upload.Found
	err := t.with(ctx, func(a *attempt) (err error) {
		if d.Outgoing.InPlace {
			found, err = a.findInPlace()
		} else {
			found, err = a.findPartial()
		}
		return err
	})
	if err != nil {
		return upload.Found{}, t.failed(ctx, err)
	}
	return found, nil
}

// failed describes why a command of an upload failed.
func (t *target) failed(ctx context.Context, err error) *upload.Failure {
	_, own := errors.AsType[*errcode.Error](err)
	switch code := codeOf(err); {
	case own, code == 0:
	case code == codeStorageAllocation, code == codeNoSpace:
		err = errcode.Errorf(errcode.StatusRetry, "the server cannot write the file now; its disk may be full: %v", err)
	case !isPermanent(err):
		err = errcode.Errorf(errcode.StatusRetry, "the server cannot write the file now: %v", err)
	default:
		text := "the server does not let this user write there (" + err.Error() + "); a path from the root is written ftp://HOST//PATH"
		if t.partial != t.path {
			text += "; if the server accepts only certain file names, use --inplace"
		}
		err = errcode.Errorf(errcode.Status, "%s", text)
	}
	e := network.Describe(ctx, err, t.url.Host)
	e.Op = "send"
	return &upload.Failure{Err: e}
}

// ownError returns the error with a code that err wraps, nil if there is none.
func ownError(err error) error {
	if e, ok := errors.AsType[*errcode.Error](err); ok {
		return e
	}
	return nil
}

// attempt is one attempt at an upload, together with the connection that it uses.
type attempt struct {
	*target
	*conn
	scope context.Context
	// timer cancels the context scope when the server makes no progress.
	timer *time.Timer
}

// with gets a connection and calls do with it. The attempt is canceled when its timer expires, so
// do must keep extending the timer for as long as it needs the connection.
func (t *target) with(parent context.Context, do func(*attempt) error) error {
	ctx, cancel := context.WithCancelCause(parent)
	defer cancel(nil)
	timer := time.AfterFunc(openTimeout, panics.Guard(ctx, func() {
		cancel(errcode.Errorf(errcode.Stall, "the server has stopped responding"))
	}))
	defer timer.Stop()
	on, err := t.connection(ctx)
	if err != nil {
		return cmp.Or(ownError(context.Cause(ctx)), err)
	}
	a := &attempt{target: t, conn: on, scope: ctx, timer: timer}
	done := on.within(ctx)
	err = do(a)
	done()
	t.client.give(on)
	if err != nil && ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return err
}

// connection returns a working connection. An idle connection may have been closed in the meantime.
func (t *target) connection(ctx context.Context) (*conn, error) {
	for on := t.client.take(t.account); on != nil; on = t.client.take(t.account) {
		done := on.within(ctx)
		_ = on.ping() // a failure marks the connection as lost
		if done(); !on.lost {
			return on, nil
		}
		t.client.give(on)
	}
	return t.client.connect(ctx, t.account)
}

// openData is like transfer, but the data connection ends with the attempt.
func (a *attempt) openData(command, argument string, offset int64) (*dataConn, error) {
	data, err := a.transfer(command, argument, offset)
	if err == nil {
		data.interruptWith(a.scope)
	}
	return data, err
}

// allow resets the server's timeout to d.
func (a *attempt) allow(d time.Duration) { a.timer.Reset(d) }

// config returns the timeouts of the client.
func (a *attempt) config() network.Config { return a.transport.Config() }

// entry holds the server's information about a path. Both flags are false if the server refuses to
// give any.
type entry struct {
	exists, missing bool
	// size is negative if it is unknown.
	size int64
}

// lookup queries a file with SIZE, MDTM or NLST, whichever the server allows. Code 550 means either
// that there is no such file or that the command is forbidden.
func (a *attempt) lookup(name string) (entry, error) {
	a.allow(openTimeout)
	info, refusal, err := a.stat(name)
	if err != nil || info.Size >= 0 || !info.Modified.IsZero() {
		return entry{exists: err == nil, size: info.Size}, err
	}
	names, err := a.listNames(name)
	if err != nil && !isRefusal(err) {
		return entry{}, err
	}
	if slices.ContainsFunc(names, func(listed string) bool { return listed == name || listed == path.Base(name) }) {
		return entry{exists: true, size: -1}, nil
	}
	unavailable := func(err error) bool {
		return codeOf(err) == codeFileUnavailable || codeOf(err) == codeFileBusy
	}
	return entry{missing: err == nil || unavailable(err) || unavailable(refusal), size: -1}, nil
}

// maxNames bounds the response to NLST in bytes. For a file it has one name.
const maxNames = 64 << 10

// listNames returns the first names that NLST lists for a path.
func (a *attempt) listNames(name string) ([]string, error) {
	data, err := a.openData("NLST", name, 0)
	if err != nil {
		return nil, err
	}
	listing, broken := io.ReadAll(io.LimitReader(data, maxNames))
	if _, err = a.finish(data); len(listing) < maxNames {
		err = cmp.Or(err, broken)
	}
	return strings.FieldsFunc(string(listing), func(r rune) bool { return r == '\r' || r == '\n' }), err
}

// destination looks up the destination, and fails if the upload must not write there.
func (a *attempt) destination() (entry, error) {
	there, err := a.lookup(a.path)
	if err != nil {
		return there, err
	}
	if there.size < 0 {
		if err = a.changeFolder(a.path); err == nil {
			return there, errcode.Errorf(errcode.Status, "there is a folder of that name; end the URL with a slash to put the file into it")
		} else if !isRefusal(err) {
			return there, err
		}
	}
	switch {
	case there.missing, a.upload.Replace:
		return there, nil
	case there.exists:
		return there, errcode.Errorf(errcode.DestExists, "the server has a file of that name")
	}
	return there, errcode.Errorf(errcode.Status, "the server does not tell whether the file exists, and the upload could replace it; "+
		"check the path, or use --if-exists overwrite")
}

// findPartial examines the temporary file.
func (a *attempt) findPartial() (upload.Found, error) {
	there, err := a.lookup(a.partial)
	switch {
	case err != nil:
		return upload.Found{}, err
	case there.missing:
		return a.findRenamed()
	case there.size <= 0:
		return upload.Found{}, nil
	case there.size > a.upload.Size:
		return upload.Found{}, upload.StartOver("the partial file on the server is longer than the source")
	}
	read, err := a.readBack(a.partial, max(there.size-comparedSize, 0), there.size)
	if err == nil && read == differs {
		err = upload.StartOver("the partial file on the server differs from the source")
	}
	return upload.Found{Offset: there.size}, err
}

// findRenamed determines the state of an upload whose temporary file does not exist. The file was
// not created yet, or was removed, or the reply to its rename was lost.
func (a *attempt) findRenamed() (upload.Found, error) {
	d := a.upload
	there, err := a.lookup(a.path)
	closed := d.Size > 0 && d.Session.Offset == d.Size
	switch {
	case err != nil:
		return upload.Found{}, err
	case !there.exists && closed && !d.Outgoing.RepeatUnsafe:
		return upload.Found{}, upload.FileVanished()
	case there.size != d.Size, d.Replace && d.Session.Offset == 0:
		return upload.Found{}, nil
	}
	// The size alone does not distinguish the uploaded content from the file that it was meant to
	// replace.
	read, err := a.readBack(a.path, 0, d.Size)
	if err != nil || read == differs || read == unreadable && (d.Replace || !closed) {
		return upload.Found{}, err
	}
	_ = a.run("DELE", upload.BackupName(a.partial)) // an earlier attempt may have moved a file aside
	return upload.Found{Answer: upload.FileAnswer(d)}, nil
}

// findInPlace examines the destination after an attempt that may have written it. The whole file is
// read back, because the name may belong to a different file by now.
func (a *attempt) findInPlace() (upload.Found, error) {
	d := a.upload
	there, err := a.lookup(a.path)
	read := unreadable
	switch {
	case there.size > d.Size:
		read = differs
	case err == nil && there.size >= 0:
		read, err = a.readBack(a.path, 0, there.size)
	}
	// remains reports whether the file is known to be still on the server, so that no consumer has
	// picked it up. That is not known for a file that has the full size but cannot be read.
	remains := read == differs || there.exists && 0 <= there.size && there.size < d.Size
	switch {
	case err != nil:
		return upload.Found{}, err
	case read == equal && there.size == d.Size:
		return upload.Found{Answer: upload.FileAnswer(d)}, nil
	case read == equal:
		return upload.Found{Offset: there.size}, nil
	case !d.Replace && there.exists:
		return upload.Found{}, upload.Incomplete("the upload was interrupted, and the file on the server cannot be confirmed to be its beginning")
	case !remains && !d.Outgoing.RepeatUnsafe:
		return upload.Found{}, upload.Interrupted()
	}
	return upload.Found{}, nil
}

// comparison is the result of reading a file back.
type comparison int

const (
	unreadable comparison = iota
	equal
	differs
)

// readBack compares the range [from, to) of a file with the source. If the range reaches the end of
// the source, the file must end there too.
func (a *attempt) readBack(name string, from, to int64) (comparison, error) {
	if from == to {
		return equal, nil
	}
	a.timer.Stop()
	source, err := a.upload.Reread(a.scope, from, to-from)
	if err != nil {
		return unreadable, err
	}
	defer source.Close() //nolint:errcheck // it was only read
	a.allow(openTimeout)
	data, err := a.openData("RETR", name, from)
	if isRefusal(err) {
		return unreadable, nil
	} else if err != nil {
		return unreadable, err
	}
	result, err := a.compare(data, source, to-from)
	if result == equal && to == a.upload.Size {
		if extra, _ := io.ReadFull(data, make([]byte, 1)); extra > 0 {
			result = differs
		}
	}
	a.allow(confirmTimeout)
	_, _ = a.finish(data) // the transfer may have been given up, and a lost connection fails the next command
	return result, err
}

func (a *attempt) compare(data, source io.Reader, length int64) (comparison, error) {
	theirs, ours := make([]byte, blockSize), make([]byte, blockSize)
	for length > 0 {
		a.allow(a.config().StallTimeout)
		n, err := io.ReadFull(data, theirs[:min(blockSize, length)])
		if err != nil {
			return unreadable, errcode.Errorf(errcode.Reset, "the connection broke while the file was read back")
		}
		a.timer.Stop()
		if same, err := upload.CommonPrefix(source, theirs[:n], ours); err != nil || same < n {
			return differs, err
		}
		length -= int64(n)
	}
	return equal, nil
}
