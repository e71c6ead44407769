package ftp

import (
	"cmp"
	"context"
	"errors"
	"io"
	"io/fs"
	"net/url"
	"path"
	"slices"
	"strings"
	"time"

	"godwit/internal/network"
	"godwit/storage/backend"
	"godwit/storage/backend/fileserver"
	"godwit/storage/backend/upload"
	"godwit/transfer/errcode"
)

// uploadConn implements [fileserver.Conn]. FTP neither acknowledges bytes before the end of a
// transfer nor syncs them.
type uploadConn struct {
	ctx     context.Context
	client  *Client
	upload  *upload.Upload
	host    string
	account account
	// destination and partial are paths on the server.
	destination, partial string

	// conn is nil until an operation needs it. dog monitors it for stalls until unwatch is called.
	conn    *conn
	dog     *fileserver.Watchdog
	unwatch func()
	// kept is true if conn was idle before.
	kept bool
}

func (c *Client) newUploadConn(ctx context.Context, u *upload.Upload, partialURL string) (fileserver.Conn, *errcode.Error) {
	destination, err := url.Parse(u.URL)
	partial, err2 := url.Parse(partialURL)
	if err != nil || err2 != nil || c.transports[partial.Scheme] == nil {
		return nil, errcode.Errorf(errcode.URLInvalid, "not an ftp:// or ftps:// URL")
	}
	req := backend.Request{URL: partial.String(), Home: u.URL, Headers: u.Headers, Network: u.Network}
	return &uploadConn{
		ctx:         ctx,
		client:      c,
		upload:      u,
		host:        destination.Host,
		account:     c.accountFor(req, partial),
		destination: pathOf(destination),
		partial:     pathOf(partial),
	}, nil
}

func (c *uploadConn) Names() (destination, partial string) { return c.destination, c.partial }

func (c *uploadConn) Traits() fileserver.Traits {
	return fileserver.Traits{Resume: fileserver.ResumeAtSize, VagueRefusals: true}
}

// call runs the commands function, connecting if necessary. The function times out after openTimeout unless it resets
// the watchdog. It runs again if an idle connection turns out to be closed, so its first command must be idempotent.
func (c *uploadConn) call(commands func() error) error {
	for {
		if c.conn != nil && c.conn.lost {
			c.release()
		}
		err := c.connect()
		if err != nil {
			return err
		}
		c.dog.Allow(openTimeout)
		err = commands()
		c.dog.Suspend()
		if err == nil {
			return nil
		}
		stale := c.kept && c.conn.lost && !c.conn.answered
		if cause := context.Cause(c.dog.Context); cause != nil || !stale {
			return cmp.Or(cause, err)
		}
	}
}

// connect borrows a connection if c has none.
func (c *uploadConn) connect() (err error) {
	if c.conn != nil {
		return nil
	}
	dog := fileserver.NewWatchdog(c.ctx, openTimeout)
	if c.conn, c.kept, err = c.client.borrow(dog.Context, c.account); err != nil {
		defer dog.Stop()
		return cmp.Or(context.Cause(dog.Context), err)
	}
	c.dog = dog
	c.unwatch = c.conn.within(dog.Context)
	return nil
}

// release returns the connection to the pool.
func (c *uploadConn) release() {
	if c.conn == nil {
		return
	}
	c.unwatch()
	c.dog.Stop()
	c.client.give(c.conn)
	c.conn = nil
}

// asRefusal wraps a negative reply in a fileserver.Refusal. It returns other errors unchanged.
func asRefusal(err error) error {
	if !isRefusal(err) {
		return err
	}
	return &fileserver.Refusal{Err: err, Reason: err.Error()}
}

// openData is like transfer, but the watchdog also interrupts the data connection.
func (c *uploadConn) openData(command, argument string, offset int64) (*dataConn, error) {
	data, err := c.conn.transfer(command, argument, offset)
	if err == nil {
		data.interruptWith(c.dog.Context)
	}
	return data, err
}

// storeTimeout returns how long the server may take to store or rename a file.
func (c *uploadConn) storeTimeout() time.Duration {
	return cmp.Or(c.upload.Network.FirstByteTimeout, c.conn.transport.Config().HeaderTimeout)
}

// Lookup stats a file. It omits the modification time, which cannot identify an upload because many FTP servers do not
// let clients set it.
func (c *uploadConn) Lookup(name string) (there fileserver.Entry, err error) {
	err = c.call(func() (err error) {
		there, err = c.find(name)
		return err
	})
	return there, err
}

// find queries a name with SIZE, MLST, MDTM, NLST or CWD, whichever the server allows. Code 550 means either
// that there is no such file or that the command is forbidden.
func (c *uploadConn) find(name string) (fileserver.Entry, error) {
	size, refusal, err := c.conn.size(name)
	if err != nil || size >= 0 {
		return fileserver.Entry{Exists: err == nil, File: fileserver.File{Size: size}}, err
	}
	switch err := c.conn.checkNotMissing(name, refusal); {
	case codeOf(err) == codeFileUnavailable:
		return fileserver.Entry{Missing: true}, nil
	case err != nil:
		return fileserver.Entry{}, err
	}
	there, err := c.findUnsized(name, refusal)
	// Only the destination can turn out to be a folder, so skip the extra round trip for other names.
	if err != nil || name != c.destination {
		return there, err
	}
	err = c.conn.changeFolder(name)
	if isRefusal(err) {
		return there, nil
	}
	if err != nil {
		return fileserver.Entry{}, err
	}
	c.conn.leave()
	return fileserver.Entry{Exists: true, Dir: true, File: fileserver.UnknownFile}, nil
}

// findUnsized looks up a file with MDTM and NLST after SIZE returned no size. refusal is the negative reply to SIZE, if
// any.
func (c *uploadConn) findUnsized(name string, refusal error) (fileserver.Entry, error) {
	there := fileserver.Entry{File: fileserver.UnknownFile}
	modified, refusal, err := c.conn.modTime(name, refusal)
	if err != nil || !modified.IsZero() {
		there.Exists = err == nil
		return there, err
	}
	names, err := c.listNames(name)
	if err != nil && !isRefusal(err) {
		return fileserver.Entry{}, err
	}
	if slices.Contains(names, name) || slices.Contains(names, path.Base(name)) {
		there.Exists = true
		return there, nil
	}
	refusedFile := refusesFile(codeOf(err)) || refusesFile(codeOf(refusal))
	there.Missing = err == nil || refusedFile
	return there, nil
}

// maxNames limits the size of an NLST response in bytes. For a file, the response is a single name.
const maxNames = 64 << 10

// listNames returns the first names that NLST lists for a path.
func (c *uploadConn) listNames(name string) ([]string, error) {
	data, err := c.openData("NLST", name, 0)
	if err != nil {
		return nil, err
	}
	listing, broken := io.ReadAll(io.LimitReader(data, maxNames))
	_, err = c.conn.finish(data)
	if len(listing) < maxNames {
		err = cmp.Or(err, broken)
	}
	return strings.FieldsFunc(string(listing), func(r rune) bool { return r == '\r' || r == '\n' }), err
}

// inheritedMode returns the permissions that the uploaded file must get, or 0 if they are left to the server.
func (c *uploadConn) inheritedMode() (mode fs.FileMode, err error) {
	switch u := c.upload; {
	case u.Duplicate:
		mode = u.Mode()
	case u.Replace && !u.Outgoing.InPlace:
		err = c.call(func() (err error) {
			mode, err = c.conn.mode(c.destination)
			return err
		})
	}
	return mode, err
}

// SetAttributes sets the file's modification time to the source's, and its permissions to [uploadConn.inheritedMode].
func (c *uploadConn) SetAttributes(name string, _, replaced fileserver.Entry) (err error) {
	var mode fs.FileMode
	if replaced.Exists || c.upload.Duplicate {
		if mode, err = c.inheritedMode(); err != nil {
			return err
		}
	}
	modified := c.upload.Outgoing.SourcePin.Modified
	return c.call(func() error {
		if mode != 0 {
			if _, _, err := c.conn.setMode(name, mode); err != nil {
				return err
			}
		}
		if modified.IsZero() || !c.conn.features.offers("MFMT") {
			return nil
		}
		return ignoreRefusal(c.conn.setModTime(name, modified))
	})
}

// Rename ignores the overwrite mode, because FTP cannot specify one. The server decides whether to replace a file.
func (c *uploadConn) Rename(from, to string, _ fileserver.Overwrite) error {
	return c.call(func() error {
		c.dog.Allow(c.storeTimeout())
		return asRefusal(c.conn.rename(from, to))
	})
}

func (c *uploadConn) Remove(name string) error {
	return c.call(func() error { return asRefusal(c.conn.run("DELE", name)) })
}

func (c *uploadConn) Explain(err error) *upload.Failure {
	_, own := errors.AsType[*errcode.Error](err)
	switch code := codeOf(err); {
	case own, code == 0:
	case code == codeStorageAllocation: // may arrive only after the last byte, so each retry would resend the file
		err = errcode.Errorf(errcode.UploadTooLarge, "file exceeds the server's quota or size limit (%v); free up space on the server and retry", err)
	case code == codeNoSpace:
		err = errcode.Errorf(errcode.StatusRetry, "temporarily unable to write file; the server's disk may be full: %v", err)
	case !isPermanent(err):
		err = errcode.Errorf(errcode.StatusRetry, "temporarily unable to write file: %v", err)
	default:
		text := "server denied write access (" + err.Error() + "); for an absolute path, use ftp://HOST//PATH"
		if c.partial != c.destination {
			text += "; if the server accepts only certain file names, " + fileserver.UseInPlace
		}
		err = errcode.Errorf(errcode.Status, "%s", text)
	}
	return &upload.Failure{Err: upload.SendError(network.Describe(c.ctx, err, c.host), nil)}
}

func (c *uploadConn) Close(error) { c.release() }
