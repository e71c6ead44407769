package syncio

import (
	"context"
	"errors"
	"strings"

	"godwit/storage/backend"
	"godwit/transfer/errcode"
)

// sourceFailed ends the entry as vanished if its source is gone, and returns any other error.
//
// A response that the file is missing is no evidence. Servers also send it for a file that they refuse,
// and all files are missing once the source is unmounted. The file is gone only if a new listing of
// its folder is complete and lacks it, and the source is not empty.
func (t *task) sourceFailed(ctx context.Context, err error) error {
	t.whole = t.whole || errors.Is(err, &errcode.Error{Code: errcode.WrongSize})
	if !isMissing(err) {
		return err
	}
	code := errcode.SourceMissing
	if backend.AsError(err).Code == errcode.Status {
		code = errcode.Status // as in a download from a web server
	}
	listing, err := t.relist(ctx)
	switch {
	case isMissing(err):
		return stopping(backend.AsError(err))
	case err != nil:
		return err
	case listing.has[t.Path]:
		return errcode.Errorf(code, "the source lists the file, but does not send it")
	}
	for folder, cause := range listing.gaps {
		if strings.HasPrefix(t.Path+"/", folder) {
			return cause
		}
	}
	t.Destination = t.listedDestination // the next run compares it with what an earlier attempt has left
	t.Vanish()
	return nil
}

// relisting is a second listing of the source, for the paths of one page.
type relisting struct {
	has map[string]bool
	// gaps has the cause for each folder that could not be read.
	gaps map[string]error
}

// relist returns the second listing of the source, which is made at most once for each page.
func (p *page) relist(ctx context.Context) (*relisting, error) {
	err := p.relisting.do(ctx, "", func() (err error) {
		p.relisted, err = p.source.relist(ctx, p.paths)
		return err
	})
	if err != nil {
		return nil, err
	}
	return p.relisted, nil
}

// relist lists the sorted paths. It fails if the whole folder is empty.
func (x *end) relist(ctx context.Context, paths []string) (*relisting, error) {
	listing := &relisting{has: map[string]bool{}, gaps: map[string]error{}}
	for info, err := range x.listOnly(ctx, paths) {
		folder := strings.TrimSuffix(info.Path, "/") + "/"
		switch {
		case info.Path == "":
			return nil, err
		case err != nil:
			listing.gaps[folder] = errcode.Errorf(errcode.ListFailed, "the file is missing, and its folder cannot be listed: %s", backend.AsError(err).Message)
		case info.Link && x.follow:
			listing.gaps[folder] = errcode.Errorf(errcode.ListFailed, "the link that led to the file is broken")
		default:
			listing.has[info.Path] = true
		}
	}
	empty, err := x.isEmpty(ctx, x.folder)
	switch {
	case err != nil:
		return nil, err
	case empty:
		return nil, errcode.Errorf(errcode.SourceMissing, "the source has become empty during the run; check that it is mounted")
	}
	return listing, nil
}
