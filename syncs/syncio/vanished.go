package syncio

import (
	"context"
	"errors"
	"strings"

	"godwit/storage/backend"
	"godwit/syncs/internal/filework"
	"godwit/syncs/plan"
	"godwit/transfer/errcode"
)

// sourceFailed marks the entry as vanished if its source is gone, or as skipped if the source is archived and the sync
// skips such objects. It returns any other error.
func (r *reader) sourceFailed(ctx context.Context, e *plan.Entry, err error) error {
	if unopened, ok := errors.AsType[*unopenedError](err); ok {
		if errors.Is(err, errNewer) {
			e.Skip()
			return nil
		}
		return unopened.error
	}
	r.whole = r.whole || errors.Is(err, &errcode.Error{Code: errcode.WrongSize})
	if r.rules.SkipArchived && errcode.Has(err, errcode.StoreArchived) {
		e.Skip()
		e.Err = backend.AsError(err)
		return nil
	}
	if errors.Is(err, backend.ErrDeclined) {
		r.compareDeclined(e)
		return nil
	}
	if !backend.IsMissing(err) {
		return err
	}
	if r.source.MayBeGarbled(e.Path) {
		return errcode.Errorf(errcode.ListName,
			"server listed a key that does not exist, probably because the real key contains a control character; rename the object")
	}
	if lost := r.rules.MayBeLost(e, r.source.Scheme); lost != nil {
		r.restoreDestination(e)
		return lost
	}
	listing, listErr := r.relister.list(ctx)
	switch {
	case backend.IsMissing(listErr):
		return filework.Stop(backend.AsError(listErr))
	case listErr != nil:
		return listErr
	}
	switch result, cause := listing.Judge(e.Path, backend.AsError(err)); result {
	case plan.SourceGone:
		return filework.Stop(cause)
	case plan.FileUnavailable:
		return cause
	}
	r.restoreDestination(e)
	e.Vanish()
	return nil
}

// restoreDestination resets e.Destination to the version from the listing after the source has disappeared. The field
// may by now describe a copy made by an interrupted attempt, and the next run can recognize that copy only because it
// differs from the listed version.
func (r *reader) restoreDestination(e *plan.Entry) {
	if e.Unrecorded {
		e.Destination = r.attempt.listedDestination
	}
}

// noteOpened sets e.Opened if a request that returned err may have opened the source. This matters because some servers
// delete a file once it is read.
func (r *reader) noteOpened(e *plan.Entry, err error) {
	if err == nil {
		e.Opened = true
	} else if !errors.Is(err, backend.ErrDeclined) {
		e.Opened = e.Opened || r.source.Scheme.MayHaveOpened(backend.AsError(err))
	}
}

// relister lists the source paths of a batch of entries a second time and caches the result.
type relister struct {
	*pair
	paths []string
	// relisted is nil until the second listing succeeds.
	relisted  *plan.Relisting
	relisting perFolder
}

func newRelister(p *pair, entries []plan.Entry) *relister {
	paths := make([]string, len(entries))
	for i := range entries {
		paths[i] = entries[i].Path
	}
	return &relister{pair: p, paths: paths}
}

// list returns the second listing.
func (r *relister) list(ctx context.Context) (*plan.Relisting, error) {
	err := r.relisting.do(ctx, "", func() (err error) {
		r.relisted, err = r.policy.relist(ctx, r.source, r.paths)
		return err
	})
	if err != nil {
		return nil, err
	}
	return r.relisted, nil
}

func (x *side) relist(ctx context.Context, paths []string) (*plan.Relisting, error) {
	listing := &plan.Relisting{Has: map[string]bool{}, FolderErrors: map[string]*errcode.Error{}}
	for info, err := range x.ListOnly(ctx, paths) {
		folder := strings.TrimSuffix(info.Path, "/") + "/"
		switch {
		case info.Path == "":
			return nil, err
		case errcode.Has(err, errcode.ListName) && x.Scheme.HasBuckets():
			listing.Has[info.Path] = true
		case err != nil:
			listing.FolderErrors[folder] = errcode.Errorf(errcode.ListFailed, "file is missing and its folder cannot be listed: %s", backend.AsError(err).Message)
		case info.Link && x.Follow:
			listing.FolderErrors[folder] = errcode.Errorf(errcode.ListFailed, "symlink to the file is broken")
		default:
			listing.Has[info.Path] = true
		}
	}
	empty, err := x.IsEmpty(ctx, x.Root)
	listing.Empty = empty
	return listing, err
}
