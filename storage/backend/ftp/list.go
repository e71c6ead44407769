package ftp

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"io"
	"iter"
	"net"
	"strings"
	"sync/atomic"
	"time"

	"godwit/internal/network"
	"godwit/storage/backend"
	"godwit/storage/backend/fileserver"
	"godwit/storage/backend/walk"
	"godwit/transfer/errcode"
)

// listFolder implements List without the access check. It uses MLSD, falling back to LIST if the server does not
// support it.
func (c *Client) listFolder(ctx context.Context, at backend.Location, opts backend.ListOptions) iter.Seq2[backend.Info, error] {
	u, err := c.parse(at.URL())
	if err != nil {
		return walk.Fail(err)
	}
	l := &lister{client: c, account: c.accountFor(at.Request(), u), top: pathOf(u), follows: opts.FollowLinks}
	l.allLinks.Store(opts.FollowLinks && !opts.OmitBroken)
	return walk.Tree{
		ReadDir: func(ctx context.Context, dir string, add func(backend.Info) error) error {
			if err := l.readDir(ctx, dir, add); err != nil {
				return network.Describe(ctx, listRefused(err), u.Host)
			}
			return nil
		},
		Links:       fileserver.Links(at, c.describeTarget, c.realPath),
		Concurrency: at.Scheme().Connections,
	}.List(ctx, opts)
}

// describeTarget stats a symlink's target. It uses CWD, which is the only way to distinguish a folder from a missing
// file.
func (c *Client) describeTarget(ctx context.Context, link backend.Location) (backend.Info, error) {
	if folder, err := c.realPath(ctx, link); err != nil || folder != "" {
		return backend.Info{Dir: true}, err
	}
	info, err := c.statFile(ctx, link)
	return backend.Info{Size: info.Size, ModTime: info.ModTime, Precision: info.Precision}, err
}

// lister reads the folders of one listing. It is safe for concurrent use.
type lister struct {
	client  *Client
	account account
	// top is the listed folder.
	top string
	// follows is set if the listing follows symlinks.
	follows bool
	// allLinks is set if the listing must include broken symlinks, or needs the targets that MLSD omits.
	allLinks atomic.Bool
	// noMLSD is set if the server rejects MLSD despite advertising MLST.
	noMLSD atomic.Bool
}

// readDir changes to a folder and lists it. LIST with a path would treat the path as a pattern, and
// many servers would report a missing folder as empty.
func (l *lister) readDir(ctx context.Context, dir string, add func(backend.Info) error) error {
	folder := l.top
	if dir != "" {
		folder = fileserver.Join(l.top, dir)
	}
	if strings.ContainsAny(folder, "\r\n") {
		return errcode.Errorf(errcode.ListFailed, "FTP folder names must not contain line breaks")
	}
	on, err := l.client.command(ctx, l.account, func(on *conn) error {
		if folder == "" {
			return on.ping()
		}
		err := on.enter(folder)
		if codeOf(err) == codeFileUnavailable {
			return errcode.Errorf(errcode.SourceMissing, "folder not found or not accessible (%v)", err)
		}
		return err
	})
	if err != nil {
		return err
	}
	defer l.client.release(ctx, on)
	return l.list(ctx, on, add)
}

// list lists the current folder.
func (l *lister) list(ctx context.Context, on *conn, add func(backend.Info) error) error {
	if on.features.offers("MLST") && !l.noMLSD.Load() {
		lines, err := l.sendMLSD(ctx, on, add)
		if lines > 0 || !isUnknownCommand(err) {
			return err
		}
		l.noMLSD.Store(true)
	}
	return l.sendLIST(ctx, on, parseLIST, add)
}

// maxLinks limits how many symlinks per folder sendMLSD keeps in memory.
const maxLinks = 1 << 20

// sendMLSD lists the current folder and returns the number of entry lines. ProFTPD omits broken symlinks from MLSD, so
// they are fetched with LIST. Otherwise a sync would delete the destination's copy of a symlink whose target is
// temporarily missing.
func (l *lister) sendMLSD(ctx context.Context, on *conn, add func(backend.Info) error) (int, error) {
	omitted := map[string]backend.Info{}
	allLinks := l.allLinks.Load()
	if allLinks {
		err := l.sendLIST(ctx, on, parseLink, func(link backend.Info) error {
			if len(omitted) == maxLinks {
				return errcode.Errorf(errcode.ListFailed, "folder contains more than %d symlinks", maxLinks)
			}
			omitted[link.Path] = link
			return nil
		})
		if err != nil && !isUnknownCommand(err) {
			return 0, err
		}
	}
	lines, err := l.transfer(ctx, on, "MLSD", "", parseMLSD, func(entry backend.Info) error {
		if l.follows && entry.Link && entry.Target == "" && !allLinks {
			l.allLinks.Store(true)
			return &errcode.Error{Code: errcode.ListFailed, Message: "MLSD omits symlink targets", Err: walk.ErrChanged}
		}
		entry.Target = cmp.Or(entry.Target, omitted[entry.Path].Target)
		delete(omitted, entry.Path)
		return add(entry)
	})
	for _, link := range omitted {
		if err == nil {
			err = add(link)
		}
	}
	return lines, err
}

// sendLIST lists the current folder.
func (l *lister) sendLIST(ctx context.Context, on *conn, parse lineParser, add func(backend.Info) error) error {
	// Try "LIST -a" first, because many servers otherwise hide dotfiles. Some servers treat -a as a file name, though.
	lines, err := l.transfer(ctx, on, "LIST", "-a", parse, add)
	// Retry without -a if the listing was empty or not found, but not after other transient failures.
	notFound := err == nil || isPermanent(err) || codeOf(err) == codeFileBusy
	if lines == 0 && !on.lost && notFound {
		_, err = l.transfer(ctx, on, "LIST", "", parse, add)
	}
	return err
}

// transfer runs a listing command and returns the number of entry lines.
func (l *lister) transfer(ctx context.Context, on *conn, command, argument string, parse lineParser, add func(backend.Info) error) (int, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	timeout := cmp.Or(l.account.network.FirstByteTimeout, openTimeout)
	done := on.withinTime(ctx, timeout)
	data, err := on.transfer(command, argument, 0)
	done()
	if saysEmpty(err) {
		return 0, nil
	}
	if err != nil {
		return 0, err
	}
	data.interruptWith(ctx)
	lines, err := readLines(timeoutReader{ctx, data, timeout}, parse, add)
	if err != nil {
		on.lost = true // the final reply won't be read
		_ = data.Close()
		return lines, err
	}
	defer on.withinTime(ctx, confirmTimeout)()
	confirmed, err := on.finish(data)
	// vsftpd reports success with an empty listing for a folder that it cannot read, and Pure-FTPd
	// reports success for a truncated listing.
	const incomplete = "incomplete folder listing (%v); %s"
	switch {
	case err != nil:
	case confirmed.mentions("failed to open directory"):
		err = errcode.Errorf(errcode.ListFailed, incomplete, confirmed, "check the folder's permissions")
	case confirmed.mentions("output truncated"):
		err = errcode.Errorf(errcode.ListFailed, incomplete, confirmed, "raise the server's limit (LimitRecursion in Pure-FTPd)")
	}
	return lines, err
}

// saysEmpty reports whether the server rejected a listing because the current folder is empty. It has to inspect the
// reply text: servers send the same codes, even with "No such file or directory", for unreadable folders.
func saysEmpty(err error) bool {
	r, ok := errors.AsType[*reply](err)
	if !ok || !refusesFile(r.code) || r.mentions(denials...) {
		return false
	}
	return r.mentions("no files found", "directory is empty", "empty directory")
}

// denials are phrases that servers use when they deny access.
var denials = []string{"denied", "not permitted"}

// timeoutReader fails if no data arrives within the timeout.
type timeoutReader struct {
	ctx     context.Context
	conn    net.Conn
	timeout time.Duration
}

// Read implements io.Reader.
func (r timeoutReader) Read(p []byte) (int, error) {
	_ = r.conn.SetDeadline(time.Now().Add(r.timeout)) // if this fails, so does the read
	if err := r.ctx.Err(); err != nil {
		return 0, err
	}
	return r.conn.Read(p)
}

// maxLine is the maximum length of a listing line in bytes.
const maxLine = 16 << 10

// readLines parses a listing and returns the number of entry lines, including "." and "..".
func readLines(r io.Reader, parse lineParser, add func(backend.Info) error) (lines int, err error) {
	in := bufio.NewReaderSize(r, maxLine)
	now := time.Now().UTC()
	var progress walk.Progress
	for {
		raw, err := in.ReadSlice('\n')
		switch {
		case errors.Is(err, io.EOF) && len(raw) == 0:
			return lines, nil
		case errors.Is(err, io.EOF):
			return lines, errcode.Errorf(errcode.Reset, "listing was truncated in the middle of a line")
		case errors.Is(err, bufio.ErrBufferFull):
			return lines, errcode.Errorf(errcode.ListFailed, "listing contains a line longer than %d bytes", maxLine)
		case err != nil:
			return lines, err
		}
		line := strings.TrimSuffix(string(raw[:len(raw)-1]), "\r")
		if e := progress.Entry(line); e != nil {
			return lines, e
		}
		if line == "" || totalLine().MatchString(line) {
			continue
		}
		lines++
		entry, ok := parse(line, now)
		if !ok {
			return lines, errcode.Errorf(errcode.ListFailed, "unknown format in listing line: %.200q", line)
		}
		if entry.Path != "." && entry.Path != ".." {
			if err := add(entry); err != nil {
				return lines, err
			}
		}
	}
}

// listRefused returns the error for a negative reply to a listing command.
func listRefused(err error) error {
	switch r, ok := errors.AsType[*reply](err); {
	case !ok:
		return err
	case r.code == codeNotLoggedIn, r.code == codeFileUnavailable, r.code == codeFileBusy && r.mentions(denials...):
		return errcode.Errorf(errcode.ListDenied, "failed to list folder: %v", err)
	case isPermanent(err):
		return errcode.Errorf(errcode.ListFailed, "failed to list folder: %v", err)
	}
	return errcode.Errorf(errcode.StatusRetry, "incomplete folder listing: %v", err)
}
