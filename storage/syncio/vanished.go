package syncio

import (
	"context"
	"errors"
	"strings"

	"godwit/storage/backend"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/syncs"
)

// sourceFailed ends the entry as vanished if its source is gone, or as skipped if the source is archived
// and the sync skips such objects. It returns any other error.
func (t *task) sourceFailed(ctx context.Context, err error) error {
	if unopened, ok := errors.AsType[*unopenedError](err); ok {
		if errors.Is(err, errNewer) {
			t.Skip()
			return nil
		}
		return unopened.error
	}
	t.whole = t.whole || errors.Is(err, &errcode.Error{Code: errcode.WrongSize})
	if t.rules.SkipArchived && errcode.Has(err, errcode.StoreArchived) {
		t.Skip()
		t.Err = backend.AsError(err)
		return nil
	}
	if errors.Is(err, backend.ErrDeclined) {
		t.compareDeclined()
		return nil
	}
	if !isMissing(err) {
		return err
	}
	if t.source.mayBeGarbled(t.Path) {
		return errGarbled()
	}
	if lost := t.rules.MayBeLost(&t.Entry, t.source.scheme); lost != nil {
		return lost
	}
	listing, listErr := t.relist(ctx)
	switch {
	case isMissing(listErr):
		return stopping(backend.AsError(listErr))
	case listErr != nil:
		return listErr
	}
	switch verdict, cause := listing.Judge(t.Path, backend.AsError(err)); verdict {
	case syncs.SourceGone:
		return stopping(cause)
	case syncs.FileWithheld:
		return cause
	}
	t.Destination = t.listedDestination // the next run compares it with what an earlier attempt has left
	t.Vanish()
	return nil
}

// noteOpened records a request for the content of the source, which has ended with err or nil.
func (t *task) noteOpened(err error) {
	if err == nil {
		t.Opened = true
	} else if !errors.Is(err, backend.ErrDeclined) {
		t.Opened = t.Opened || t.source.scheme.MayHaveOpened(backend.AsError(err))
	}
}

// leaveOpened is like leaveUnstable, for a source that was opened and may be gone for that reason.
func (t *task) leaveOpened(ctx context.Context, now content.Version) error {
	if _, err := t.source.describe(ctx, t.Path); isMissing(err) {
		return t.sourceFailed(ctx, err)
	}
	return t.leaveUnstable(ctx, now)
}

// relist returns the second listing of the source, which is made at most once for each page.
func (p *page) relist(ctx context.Context) (*syncs.Relisting, error) {
	err := p.relisting.do(ctx, "", func() (err error) {
		p.relisted, err = p.source.relist(ctx, p.paths)
		switch {
		case !p.rules.RemoveSource:
		case err == nil: // an inbox is often empty
			p.relisted.Empty = false
		case errors.Is(err, backend.ErrNoKeys):
			p.relisted = &syncs.Relisting{}
			return nil
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	return p.relisted, nil
}

// relist lists the sorted paths.
func (x *end) relist(ctx context.Context, paths []string) (*syncs.Relisting, error) {
	listing := &syncs.Relisting{Has: map[string]bool{}, FolderErrors: map[string]*errcode.Error{}}
	for info, err := range x.listOnly(ctx, paths) {
		folder := strings.TrimSuffix(info.Path, "/") + "/"
		switch {
		case info.Path == "":
			return nil, err
		case errcode.Has(err, errcode.ListName) && x.scheme.HasBuckets():
			listing.Has[info.Path] = true
		case err != nil:
			listing.FolderErrors[folder] = errcode.Errorf(errcode.ListFailed, "the file is missing, and its folder cannot be listed: %s", backend.AsError(err).Message)
		case info.Link && x.follow:
			listing.FolderErrors[folder] = errcode.Errorf(errcode.ListFailed, "the link that led to the file is broken")
		default:
			listing.Has[info.Path] = true
		}
	}
	empty, err := x.isEmpty(ctx, x.folder)
	listing.Empty = empty
	return listing, err
}
