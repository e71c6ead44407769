package transferactor

import (
	"context"
	"errors"
	"time"

	"godwit/actors/internal/copying/fetch"
	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/filecopy"
	"godwit/syncs/plan"
	"godwit/transfer"
	"godwit/transfer/content"
	"godwit/transfer/place"
	"godwit/transfer/request"
	"godwit/transfer/syncid"
	"godwit/transfer/webpage"
)

// pageCheck detects a response that contains a web page instead of the requested file.
type pageCheck struct {
	cfg *Config
	run *fetch.Run
	// spec is a copy of the transfer's spec, with the request's URL as its source.
	spec request.Spec
	// upload is the transfer's unmodified spec if the transfer overwrites a file on a file server, and nil otherwise.
	upload *request.Spec
	// submitted is the time when the transfer was submitted.
	submitted time.Time
}

func (t *transferActor) pageCheck(url string) *pageCheck {
	p := &pageCheck{cfg: t.cfg, run: t.run, spec: t.state.Spec, submitted: t.state.Submission().Time}
	p.spec.Source.Place = place.Of(url)
	return p
}

// judge checks whether resp is an HTML page sent in place of the requested file. It returns opened, with any error
// added, or a failure event if the check could not be performed. It does not consume resp.Body.
func (p *pageCheck) judge(ctx context.Context, resp *backend.Response, opened transfer.Opened) transfer.Event {
	if p.spec.NameLater { // take the name from this response, since some URLs work only once
		name := content.AnswerName(resp.Redacted, p.spec.Source.URL())
		if name == "" || webpage.Diverted(p.spec.Source, resp.Redacted) {
			name = p.spec.Source.NameInFolder()
		}
		p.spec.Destination.Place = p.spec.Destination.WithName(name)
	}
	var storeErr error
	check := filecopy.PageCheck{
		Spec: &p.spec,
		Previous: func(ctx context.Context) (previous webpage.Previous, err error) {
			previous, storeErr = p.previous(ctx)
			return previous, storeErr
		},
	}
	switch _, ofSync := syncid.SyncOf(p.spec.ID); {
	case ofSync && resp.Size > plan.LargeFile:
		// The sync has already checked this large file against the source listing, so accept it even if it contains
		// HTML.
		check.Listing = webpage.ListedAlike
	case ofSync:
		check.Listing = webpage.Listed
	}
	p.run.AwaitSource(1)
	refusal, err := check.Judge(ctx, resp)
	p.run.AwaitSource(-1)
	accepted := refusal == nil && err == nil && storeErr == nil
	if p.spec.NameLater && accepted { // never name the file after a portal page
		if e := p.cfg.Name(ctx, p.spec, p.submitted); e != nil {
			return transfer.OpenFailed{Err: backend.AsError(e), Final: !backend.IsTransient(e)}
		}
	}
	switch {
	case storeErr != nil:
		return storeFailed(storeErr)
	case err != nil:
		return transfer.OpenFailed{Err: backend.AsError(err)}
	}
	opened.PageErr = refusal
	return opened
}

// previous describes the existing file that the download replaces or supersedes. If there is none, it describes the
// last download to the same destination.
func (p *pageCheck) previous(ctx context.Context) (webpage.Previous, error) {
	if p.upload != nil {
		return p.previousOnServer(ctx), nil
	}
	place := p.spec.Previous.URL()
	if place == "" && p.spec.Replaces() {
		place = p.spec.Destination.URL()
	}
	if place != "" {
		previous, err := filecopy.ReadPrevious(ctx, p.cfg.Stores.Of(&p.spec, place), backend.At(place))
		switch {
		case storage.KindOf(err) == storage.ErrDenied, errors.Is(err, backend.ErrNotPermitted):
			return previous, nil
		case previous.Exists:
			return previous, err
		}
	}
	if p.cfg.LastType == nil {
		return webpage.Previous{}, nil
	}
	return webpage.Previous{Content: webpage.Content{Type: p.cfg.LastType(ctx, &p.spec)}}, nil
}

// previousOnServer describes the file that an upload replaces.
func (p *pageCheck) previousOnServer(ctx context.Context) webpage.Previous {
	server, err := p.cfg.Stores.Destination(p.upload)
	if err != nil {
		return webpage.Previous{Exists: true}
	}
	at := backend.Location{End: p.upload.Destination}
	at.Place = p.spec.Destination.Place
	previous, _ := filecopy.ReadPrevious(ctx, server, at) // the upload itself reports server errors
	return previous
}
