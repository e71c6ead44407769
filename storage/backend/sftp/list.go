package sftp

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"iter"
	"net/url"
	"path"
	"slices"

	"godwit/internal/network"
	"godwit/storage/backend"
	"godwit/storage/backend/fileserver"
	"godwit/storage/backend/walk"
	"godwit/transfer/errcode"
)

const (
	// maxEmptyResponses limits how many consecutive responses may contain no entries.
	maxEmptyResponses = 100
	// blanksAtEnd is how many consecutive responses without any names are treated as the end of a listing. Some servers
	// never signal the end in any other way, but a single empty response may just be a page of hidden files.
	blanksAtEnd = 8
	// listedAtATime is the number of folders that a listing reads concurrently.
	listedAtATime = 32
	// maxReaddirs limits the pipelined READDIR requests per folder, for servers that process requests in order.
	maxReaddirs = 8
)

// listFolder implements List without the access check.
func (c *Client) listFolder(ctx context.Context, at backend.Location, opts backend.ListOptions) iter.Seq2[backend.Info, error] {
	u, err := url.Parse(at.URL())
	if err != nil {
		return walk.Fail(errcode.Errorf(errcode.URLInvalid, "not an sftp:// URL"))
	}
	to := c.accountFor(at.Request(), u)
	readDir := func(ctx context.Context, dir string, add func(backend.Info) error) error {
		var links []backend.Info
		err := c.listOne(ctx, to, fileserver.Join(pathOf(u), dir), func(entry backend.Info) error {
			if entry.Link && opts.FollowLinks {
				links = append(links, entry)
				return nil
			}
			return add(entry)
		})
		if err != nil {
			return network.Describe(ctx, refusedListing(err), u.Host)
		}
		// Only its target shows whether a broken symlink led to a file that was removed from the folder.
		for _, link := range links {
			link.Target, err = c.resolve(ctx, at, packetReadlink, fileserver.Join(pathOf(u), dir+link.Path))
			if err := cmp.Or(err, add(link)); err != nil {
				return err
			}
		}
		return nil
	}
	links := fileserver.Links(at, c.describeAny, c.realTarget)
	return walk.Tree{ReadDir: readDir, Links: links, Concurrency: listedAtATime}.List(ctx, opts)
}

// listOne calls add for each entry of a folder.
func (c *Client) listOne(ctx context.Context, to account, dir string, add func(backend.Info) error) error {
	var handle string
	s, err := c.withLease(ctx, to, useList, func(r caller) (err error) {
		handle, err = r.ownHandle(r.start(newPacket(packetOpendir, dir)))
		return r.explainFolder(dir, err)
	})
	if err != nil {
		return err
	}
	broken := true
	defer func() { s.release(broken) }()
	r := caller{sessionLease: s, ctx: ctx, timeout: to.timeout()}
	err = r.readEntries(dir, handle, func(entry dirEntry) error {
		if err := r.complete(dir, &entry); err != nil {
			return err
		}
		return add(entry.info())
	})
	broken = optional(err) != nil || r.dismiss(handle) != nil // a failed close doesn't affect the listing's result
	return err
}

// refusedListing converts the server's rejection of a listing into an *errcode.Error.
func refusedListing(err error) error {
	status, _ := errors.AsType[*statusError](err)
	switch {
	case errors.Is(err, errMalformed):
		return errcode.Errorf(errcode.ListFailed, "%v", errMalformed)
	case !isRefusal(err):
		return err
	case errors.Is(err, fs.ErrNotExist):
		return errcode.Errorf(errcode.SourceMissing, "no such folder on the server")
	case errors.Is(err, fs.ErrPermission):
		return errcode.Errorf(errcode.ListDenied, "no permission to read folder%s", serverText(err))
	}
	return errcode.Errorf(errcode.ListFailed, "cannot read folder: %.200q", status.text)
}

// readDir opens a folder, calls add for each entry, and closes the folder.
func (r caller) readDir(dir string, add func(dirEntry) error) error {
	handle, err := r.handle(r.start(newPacket(packetOpendir, dir)))
	if err != nil {
		return r.explainFolder(dir, err)
	}
	err = r.readEntries(dir, handle, add)
	if optional(err) != nil && !errors.Is(err, errCrowded) {
		return err
	}
	return cmp.Or(r.dismiss(handle), err)
}

// explainFolder replaces a generic failure with a "not found" status if a lookup shows that the folder is missing.
func (r caller) explainFolder(dir string, refusal error) error {
	if r.ordered || !isFailure(refusal) {
		return refusal
	}
	if slices.Contains([]string{"/", ".", ".."}, path.Base(dir)) { // these never appear in listings
		return refusal
	}
	if _, err := r.lookup(fileserver.Clean(dir), nil); optional(err) != nil || errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return refusal
}

// readEntries calls add for each entry of an open folder. Most folders end with the second response, so on servers that
// process requests in order, it pipelines two requests at first, and more for larger folders.
func (r caller) readEntries(dir, handle string, add func(dirEntry) error) error {
	var pending []*call
	request := func() { pending = append(pending, r.start(newPacket(packetReaddir, handle))) }
	request()
	if r.ordered {
		request()
	}
	blanks := 0
	var progress walk.Progress
	for responses, empty := 1, 0; empty < maxEmptyResponses; responses++ {
		in, err := r.wait(pending[0], packetName)
		pending = pending[1:]
		isFirst := responses == blanks+1
		if err == nil && isBlank(in) {
			blanks++
		} else if err == nil {
			blanks = 0
		}
		ended := isEnd(err) || blanks == blanksAtEnd
		switch {
		case ended && isFirst:
			return r.confirmEmpty(dir)
		case ended:
			return nil
		case isFirst && err != nil:
			return r.explainFolder(dir, err) // on some servers, OPENDIR succeeds for any path
		case err != nil:
			return err
		}
		entries, err := parseNames(in)
		if err != nil {
			return err
		}
		for len(pending) == 0 || (r.ordered && responses > 1 && len(pending) < maxReaddirs) {
			request()
		}
		empty++
		for _, entry := range entries {
			if e := progress.Entry(entry.name); e != nil {
				return e
			}
			if err := add(entry); err != nil {
				return err
			}
			empty = 0
		}
	}
	return errcode.Errorf(errcode.ListFailed, "server sent an endless folder listing")
}

// confirmEmpty checks a folder that listed no entries, not even "." and "..". It returns an error if the user may read
// the folder but not enter it, since OpenSSH then omits every entry that it cannot stat. The check is skipped if the
// server rejects STAT for the folder itself, because a rejection inside the folder then proves nothing.
func (r caller) confirmEmpty(dir string) error {
	outside := r.start(newPacket(packetStat, dir))
	if !r.ordered { // the server may accept only one request at a time
		if err := r.await(r.ctx, outside, r.timeout); err != nil {
			return err
		}
	}
	_, inside := r.stat(packetStat, dir+"/.")
	if _, err := r.attributes(outside); err != nil {
		return optional(err)
	}
	if errors.Is(inside, fs.ErrPermission) {
		return inside
	}
	return optional(inside)
}

// complete stats an entry whose type is missing from the listing, so that a folder is not mistaken for a file.
func (r caller) complete(dir string, entry *dirEntry) error {
	if entry.kind() != 0 {
		return nil
	}
	found, err := r.stat(packetLstat, dir+"/"+entry.name)
	if optional(err) != nil {
		return err
	}
	if found.kind() == 0 {
		return errcode.Errorf(errcode.ListFailed, "cannot determine whether %.200q is a file or a folder", entry.name)
	}
	entry.attributes = found
	return nil
}

// realTarget is like realPath, but returns "" for a symlink if the server's REALPATH only makes paths absolute. The
// listing then relies on the symlink's text to detect loops and targets outside the folder.
func (c *Client) realTarget(ctx context.Context, at backend.Location) (string, error) {
	resolved, err := c.realPath(ctx, at)
	if err != nil || at.IsFolder() || path.Base(resolved) != path.Base(at.Path()) {
		return resolved, err
	}
	if target, err := c.resolve(ctx, at, packetReadlink, resolved); target != "" || err != nil {
		return "", err
	}
	return resolved, nil
}
