package ftp

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"io"
	"iter"
	"net"
	"net/url"
	"path"
	"strings"
	"time"

	"github.com/jlaffaye/ftp"

	"godwit/internal/network"
	"godwit/panics"
	"godwit/storage/backend"
	"godwit/storage/backend/fileserver"
	"godwit/storage/backend/walk"
	"godwit/transfer/errcode"
)

// List implements [backend.Lister] with MLSD, or with LIST where a server lacks MLSD.
func (c *Client) List(ctx context.Context, at backend.Location, opts backend.ListOptions) iter.Seq2[backend.Info, error] {
	u, err := c.parse(at.URL)
	if err != nil {
		return walk.Fail(err)
	}
	l := &lister{client: c, account: c.accountFor(at.Request(), u), top: pathOf(u)}
	return walk.Tree{ReadDir: func(ctx context.Context, dir string, add func(backend.Info) error) error {
		err := l.readDir(ctx, dir, add)
		if errors.Is(err, errNoMLSD) {
			l.account.noMLSD = true
			err = l.readDir(ctx, dir, add)
		}
		if err != nil {
			return network.Describe(ctx, listRefused(fileserver.ConnectionLost(err)), u.Host)
		}
		return nil
	}}.List(ctx, opts)
}

func (c *Client) parse(raw string) (*url.URL, error) {
	u, err := url.Parse(raw)
	if err != nil || c.transports[u.Scheme] == nil {
		return nil, errcode.Errorf(errcode.URLInvalid, "this is no ftp:// or ftps:// URL")
	}
	return u, nil
}

// errNoMLSD says that a server refuses MLSD although it offers MLST.
var errNoMLSD = errors.New("the server refuses MLSD")

// lister reads the folders of one listing.
type lister struct {
	client  *Client
	account account
	// top is the listed folder, home the folder in which a login begins.
	top, home string
}

// readDir enters a folder and lists it. LIST with a path would take the path for a pattern, and
// many servers would report a missing folder as empty.
func (l *lister) readDir(ctx context.Context, dir string, add func(backend.Info) error) error {
	folder := l.top
	if dir != "" {
		folder = path.Join(l.top, dir)
	}
	if strings.ContainsAny(folder, "\r\n") {
		return errcode.Errorf(errcode.ListFailed, "FTP cannot name a folder with a line break")
	}
	if strings.HasPrefix(folder, "~") || strings.HasPrefix(folder, " ") {
		folder = "./" + folder // not a user's home folder, and not trimmed
	}
	on, err := l.client.command(ctx, l.account, func(on *conn) (err error) {
		if folder == "" {
			return on.ftp.NoOp() // finds out whether a kept connection still works
		}
		if l.home == "" {
			if l.home, err = on.ftp.CurrentDir(); codeOf(err) != 0 {
				l.home = "" // the connection cannot return, and is not kept
			} else if err != nil {
				return err
			}
		}
		if err = on.ftp.ChangeDir(folder); codeOf(err) == ftp.StatusFileUnavailable {
			return errcode.Errorf(errcode.SourceMissing, "there is no such folder on the server, or this user may not enter it (%s)", replyOf(err))
		}
		return err
	})
	if err != nil {
		return err
	}
	defer l.client.give(on)
	err = l.list(ctx, on, add)
	if folder != "" && !on.lost {
		soon, cancel := context.WithTimeout(ctx, closeTimeout)
		defer cancel()
		defer on.within(soon)()
		on.lost = l.home == "" || on.ftp.ChangeDir(l.home) != nil
	}
	return err
}

// list lists the current folder.
func (l *lister) list(ctx context.Context, on *conn, add func(backend.Info) error) error {
	if on.ftp.IsTimePreciseInList() { // the library will send MLSD
		_, err := l.transfer(ctx, on, "", parseMLSD, add)
		if code := codeOf(err); code == ftp.StatusBadCommand || code == ftp.StatusNotImplemented {
			on.lost = true
			return errNoMLSD
		}
		return err
	}
	// Without -a many servers hide names that begin with a dot. Others take -a for a name.
	lines, err := l.transfer(ctx, on, "-a", parseLIST, add)
	if lines == 0 && !on.lost && (err == nil || codeOf(err) != 0) {
		_, err = l.transfer(ctx, on, "", parseLIST, add)
	}
	return err
}

// transfer sends the library's command for a listing, and returns the number of lines. The library
// would keep all entries in memory and drop the lines that it cannot parse, so it gets none of them.
func (l *lister) transfer(ctx context.Context, on *conn, argument string, parse lineParser, add func(backend.Info) error) (lines int, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer on.within(ctx)()
	patience := cmp.Or(l.account.network.FirstByteTimeout, openTimeout)
	control := on.dialer.control
	_ = control.SetDeadline(time.Now().Add(patience)) // it fails where everything else will
	var failure error
	on.dialer.divert = func(data net.Conn) net.Conn {
		context.AfterFunc(ctx, panics.Guard(ctx, func() { _ = data.SetDeadline(time.Unix(1, 0)) }))
		return diverted{data, func() {
			lines, failure = readLines(patientReader{ctx, data, patience}, parse, add)
			if failure != nil || ctx.Err() != nil {
				on.lost = true
				_ = control.Close() // the final reply is of no use
			} else {
				_ = control.SetDeadline(time.Now().Add(confirmTimeout))
			}
		}}
	}
	on.announced.incomplete = false
	_, err = on.ftp.List(argument)
	on.dialer.divert = nil
	on.note(err)
	switch {
	case failure != nil:
		return lines, failure
	case err != nil && codeOf(err)/100 != 2: // RFC 959 allows 250 as well as 226
		return lines, err
	case on.announced.incomplete:
		return lines, errcode.Errorf(errcode.ListFailed, "the server reports that it has not listed the whole folder; check the folder's permissions")
	}
	return lines, nil
}

// diverted is a data connection whose content goes elsewhere.
type diverted struct {
	net.Conn
	consume func()
}

// Read implements io.Reader.
func (d diverted) Read([]byte) (int, error) {
	d.consume()
	return 0, io.EOF
}

// patientReader fails if a connection is silent for too long.
type patientReader struct {
	ctx      context.Context
	conn     net.Conn
	patience time.Duration
}

// Read implements io.Reader.
func (r patientReader) Read(p []byte) (int, error) {
	_ = r.conn.SetDeadline(time.Now().Add(r.patience)) // reading fails too if this does
	if err := r.ctx.Err(); err != nil {
		return 0, err
	}
	return r.conn.Read(p)
}

// maxLine bounds a line of a listing in bytes.
const maxLine = 16 << 10

// readLines parses a listing, and returns the number of its lines.
func readLines(r io.Reader, parse lineParser, add func(backend.Info) error) (lines int, err error) {
	in, now := bufio.NewReaderSize(r, maxLine), time.Now().UTC()
	for {
		raw, err := in.ReadSlice('\n')
		switch {
		case errors.Is(err, io.EOF) && len(raw) == 0:
			return lines, nil
		case errors.Is(err, io.EOF):
			return lines, errcode.Errorf(errcode.Reset, "the listing ends in the middle of a line")
		case errors.Is(err, bufio.ErrBufferFull):
			return lines, errcode.Errorf(errcode.ListFailed, "a line of the listing is longer than %d bytes", maxLine)
		case err != nil:
			return lines, err
		}
		line := strings.TrimSuffix(string(raw[:len(raw)-1]), "\r")
		if line == "" {
			continue
		}
		lines++
		entry, ok := parse(line, now)
		if !ok {
			return lines, errcode.Errorf(errcode.ListFailed, "a line of the server's listing has an unknown format: %.200q", line)
		}
		if entry.Path != "." && entry.Path != ".." {
			if err := add(entry); err != nil {
				return lines, err
			}
		}
	}
}

// listRefused says what a negative reply to a listing means.
func listRefused(err error) error {
	switch code := codeOf(err); {
	case code == 0:
		return err
	case code == ftp.StatusNotLoggedIn, code == ftp.StatusFileUnavailable:
		return errcode.Errorf(errcode.ListDenied, "the server refuses to list the folder: %s", replyOf(err))
	case code >= 500:
		return errcode.Errorf(errcode.ListFailed, "the server refuses to list the folder: %s", replyOf(err))
	}
	return errcode.Errorf(errcode.StatusRetry, "the server has not listed the whole folder: %s", replyOf(err))
}

// command runs commands that may be repeated, on a kept connection or on a new one. If they
// succeed, the caller gives the connection back.
func (c *Client) command(ctx context.Context, to account, run func(*conn) error) (*conn, error) {
	ctx, cancel := context.WithTimeout(ctx, cmp.Or(to.network.FirstByteTimeout, openTimeout))
	defer cancel()
	for {
		on, err := c.take(to), error(nil)
		kept := on != nil
		if !kept {
			if on, err = c.connect(ctx, to); err != nil {
				return nil, err
			}
		}
		done := on.within(ctx)
		err = run(on)
		done()
		if err == nil {
			return on, nil
		}
		if _, own := errors.AsType[*errcode.Error](err); !own {
			on.note(err)
		}
		lost := on.lost
		if c.give(on); !kept || !lost || ctx.Err() != nil {
			return nil, err
		}
	}
}
