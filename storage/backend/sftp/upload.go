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
	"godwit/storage/backend"
	"godwit/storage/backend/fileserver"
	"godwit/storage/backend/upload"
	"godwit/transfer/errcode"
)

// uploadConn implements [fileserver.Conn]. Only open, write and close are required of a server.
// Every other request may be refused.
type uploadConn struct {
	ctx     context.Context
	client  *Client
	upload  *upload.Upload
	host    string
	account account
	// destination and partial are paths on the server.
	destination, partial string
	// timeout is how long an operation may take, unless it reads or writes content.
	timeout time.Duration

	// session is nil until an operation needs it, and dog watches it.
	session *session
	dog     *fileserver.Watchdog
	traits  fileserver.Traits
	// wasIdle means that the session has not responded since it was idle. spoiled means that it
	// must not be used for another file.
	wasIdle, spoiled bool

	// writer is that of the last Write, or nil.
	writer *writer
}

func (c *Client) newUploadConn(ctx context.Context, u *upload.Upload, partialURL string) (fileserver.Conn, *errcode.Error) {
	destination, err := url.Parse(u.URL)
	partial, err2 := url.Parse(partialURL)
	if err != nil || err2 != nil {
		return nil, errcode.Errorf(errcode.URLInvalid, "this is not an sftp:// URL")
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

// connect gets a session, unless there is one.
func (c *uploadConn) connect() error {
	if c.session != nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(c.ctx, openTimeout)
	defer cancel()
	s, wasIdle, err := c.client.session(ctx, c.account)
	if err != nil {
		return err
	}
	c.session = s
	c.wasIdle = wasIdle
	c.spoiled = false
	c.dog = fileserver.NewWatchdog(c.ctx, openTimeout)
	c.traits = fileserver.Traits{
		Resume:             fileserver.ResumeVerified,
		Syncs:              s.syncs(),
		Conforms:           s.openSSH,
		CreatesExclusively: true,
		ZeroMayBeUnknown:   true,
	}
	return nil
}

// release gives the session back, or ends it if it is spoiled.
func (c *uploadConn) release() {
	if c.session == nil {
		return
	}
	if c.spoiled {
		c.client.end(c.session)
	} else {
		c.client.give(c.session)
	}
	c.dog.Stop()
	c.session = nil
}

// call sends requests in the session. If the server stalls or the context ends, call returns while
// the function requests is still running. Its results may therefore be read only after success.
func (c *uploadConn) call(timeout time.Duration, requests func(*session) error) error {
	if err := c.connect(); err != nil {
		return err
	}
	s := c.session
	c.dog.Allow(timeout)
	err := within(c.dog.Context, func() error { return requests(s) })
	c.dog.Suspend()
	if optional(err) == nil {
		c.wasIdle = false
		if err != nil {
			return &fileserver.Refusal{Err: err}
		}
		return nil
	}
	c.spoiled = true
	canceled := context.Cause(c.dog.Context)
	if canceled != nil || isLost(err) {
		c.release()
	}
	return cmp.Or(canceled, err)
}

// callIdempotent is like call, but repeats the requests if an idle session turns out to have ended.
func (c *uploadConn) callIdempotent(requests func(*session) error) error {
	for {
		if err := c.connect(); err != nil {
			return err
		}
		err := c.call(c.timeout, requests)
		if !c.wasIdle || !isLost(err) {
			return err
		}
	}
}

func (c *uploadConn) Lookup(name string) (fileserver.Entry, error) {
	var there fileserver.Entry
	err := c.callIdempotent(func(s *session) error {
		info, err := lookup(s, name)
		if err != nil {
			there.Missing = errors.Is(err, fs.ErrNotExist)
			return optional(err)
		}
		there = entryOf(info)
		return nil
	})
	if err != nil {
		return fileserver.Entry{}, err
	}
	return there, nil
}

func entryOf(info fs.FileInfo) fileserver.Entry {
	file := fileserver.File{Size: info.Size(), Modified: info.ModTime(), Mode: info.Mode().Perm()}
	return fileserver.Entry{Exists: true, Dir: info.IsDir(), File: file}
}

// SetAttributes sets the file's time to that of the source. The permissions come from the replaced
// file, if any, and otherwise from the source.
func (c *uploadConn) SetAttributes(name string, own, replaced fileserver.Entry) error {
	if !own.Exists {
		own = c.writer.created
	}
	mode := own.Mode
	if mode != 0 && !c.writer.KeepMode {
		mode = cmp.Or(replaced.Mode, sourceMode(c.upload, own.Mode))
	}
	modified := c.upload.Outgoing.SourcePin.Modified
	return c.call(c.timeout, func(s *session) error {
		if mode != own.Mode {
			if err := optional(s.sftp.Chmod(name, mode)); err != nil {
				return err
			}
		}
		if modified.IsZero() {
			return nil
		}
		return optional(s.sftp.Chtimes(name, modified, modified))
	})
}

// sourceMode returns the permissions of the source, minus the bits that the server withholds from
// new files. The argument own is the permissions that the server gave the new file; these never
// include execute bits.
func sourceMode(u *upload.Upload, own fs.FileMode) fs.FileMode {
	if u.Mode == nil || u.Mode() == 0 {
		return own
	}
	return u.Mode() & (own | own&0o444>>2)
}

// Rename uses the plain request, which must not replace a file, and the extension that does. Servers
// refuse either, so both are tried, the more promising one first.
func (c *uploadConn) Rename(from, to string, overwrite fileserver.Overwrite) error {
	return c.call(c.timeout, func(s *session) error {
		_, posix := s.sftp.HasExtension("posix-rename@openssh.com")
		if !posix || overwrite == fileserver.OverwriteNever {
			return s.sftp.Rename(from, to)
		}
		first := s.sftp.Rename
		second := s.sftp.PosixRename
		if overwrite == fileserver.OverwriteExisting {
			first, second = second, first
		}
		if err := first(from, to); !isRefusal(err) {
			return err
		}
		return second(from, to)
	})
}

func (c *uploadConn) Remove(name string) error {
	return c.callIdempotent(func(s *session) error { return s.sftp.Remove(name) })
}

func (c *uploadConn) Explain(err error) *upload.Failure {
	switch {
	case !isRefusal(err):
	case errors.Is(err, fs.ErrPermission), errors.Is(err, fs.ErrNotExist):
		text := "the server does not let this user write there"
		if strings.HasPrefix(c.destination, "/") {
			text += "; a path in the home folder is written sftp://HOST/~/PATH"
		}
		if c.partial != c.destination {
			text += "; if the server accepts only certain file names, use --inplace"
		}
		err = errcode.Errorf(errcode.Status, "%s", text)
	default:
		err = errcode.Errorf(errcode.StatusRetry, "the server cannot write the file now; its disk may be full")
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
