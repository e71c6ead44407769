package filemove

import (
	"context"
	"io"
	"maps"
	"strings"
	"time"

	"godwit/internal/hostgate"
	"godwit/internal/retry"
	"godwit/storage/backend"
	"godwit/storage/filecopy"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

// A marker is a small file that is written under one name and looked for under another. Listings omit it.
const (
	markerPrefix = ".godwit-probe-"
	markerText   = "godwit checks whether two locations are the same. This file can be deleted.\n"
	// markerTimeout bounds the removal of a marker.
	markerTimeout = 5 * time.Second
)

// Probe finds out with markers whether two locations are the same. Its zero value is ready for use. It is not
// safe for concurrent use.
type Probe struct {
	// SharesNames tells the probe that the destination already has a file with the name of a source file.
	SharesNames bool
	// SparesSource forbids a marker at the source.
	SparesSource bool
	// Left is the location of a marker that could not be removed, or "".
	Left string
}

// A markerPlan returns the marker for one end, and where it would appear at the other: first if the ends are
// the same, then if they are nested.
type markerPlan func(written, other File) (marker File, views []File)

// run reports whether a marker that is written at one end appears at the other.
//
// A move must be able to delete at its source, while a destination may keep all that it gets, so the source is
// tried first. There are two exceptions, unless the destination is a bucket. A remote source may be the mailbox
// of a partner, who would receive the marker. And if the ends share names, the destination may be a mount or a
// server in front of the source, whose cache would hide a new marker there.
func (p *Probe) run(ctx context.Context, src File, dst filecopy.Target, plan markerPlan) (bool, error) {
	atSource := func() probeResult {
		if p.SparesSource {
			return probeResult{}
		}
		marker, views := plan(src, fileOf(dst))
		return p.lookFor(ctx, marker, views, backend.CompleteOptions{Token: dst.Token, Replace: true})
	}
	var from probeResult
	sourceFirst := dst.At.Scheme().HasBuckets() || (src.At.Scheme().IsLocal() && !p.SharesNames)
	if sourceFirst {
		// A destination that refuses the lookup may still be the source, and a move that overwrites would then
		// remove its own copy (TestProbeFindsTheSourceBehindAWriteOnlyDestination).
		if from = atSource(); from.written && !from.refused {
			return from.found, from.err
		}
	}
	marker, views := plan(fileOf(dst), src)
	to := p.lookFor(ctx, marker, views, markerOptions(dst))
	if to.written || isTemporary(to.err) {
		return to.found, to.err
	}
	if !sourceFirst {
		from = atSource()
	}
	if !from.written {
		return false, refusal("cannot write the file that shows whether "+fileOf(dst).shown()+" is the source itself", to.err)
	}
	return from.found, from.err
}

// markerOptions returns the options for a marker at a destination. It has the user's headers, which the policy of
// a bucket may demand, except for those that would keep it from being read or removed.
func markerOptions(dst filecopy.Target) backend.CompleteOptions {
	header := dst.Header.Clone()
	maps.DeleteFunc(header, func(name string, _ []string) bool {
		return name == "X-Amz-Storage-Class" || strings.HasPrefix(name, "X-Amz-Object-Lock-")
	})
	return backend.CompleteOptions{Token: dst.Token, Replace: true, Header: header}
}

// probeResult is the outcome of one marker.
type probeResult struct {
	// refused means that the other end has refused to tell whether it has the marker.
	written, found, refused bool
	// err is the error of the write, or a temporary error of the lookup.
	err error
}

// lookFor writes a marker, looks for it under other names, and removes it.
func (p *Probe) lookFor(ctx context.Context, marker File, views []File, options backend.CompleteOptions) probeResult {
	if err := writeMarker(ctx, marker, options); err != nil {
		return probeResult{err: err}
	}
	defer func() {
		if removeMarker(ctx, marker) != nil {
			p.Left = marker.shown()
		}
	}()
	found, err := isMarker(ctx, views[0])
	if !found && isTemporary(err) {
		return probeResult{written: true, err: err}
	}
	for _, view := range views[1:] {
		if !found {
			found, _ = isMarker(ctx, view) // these paths are guesses, on which a server may always fail
		}
	}
	return probeResult{written: true, found: found, refused: !found && err != nil && !isMissing(err)}
}

// Warn adds a marker that was left to the warning or error of a move, which may be nil.
func (p *Probe) Warn(e *errcode.Error) *errcode.Error {
	if p == nil || p.Left == "" {
		return e
	}
	left := errcode.LeftProbe(p.Left)
	if e == nil {
		return errcode.Errorf(errcode.ProbeLeft, "%s", left)
	}
	both := *e
	both.Message = left + ", and " + e.Message
	return &both
}

func writeMarker(ctx context.Context, f File, options backend.CompleteOptions) error {
	to := filecopy.Target{Backend: f.Backend, At: f.At, CompleteOptions: options, InPlace: f.At.Scheme().InPlace}
	_, err := filecopy.Publish(ctx, filecopy.FileOf([]byte(markerText)), to)
	return err
}

// removeMarker also works when ctx has ended, because nothing else removes a marker. It waits for a busy server,
// because Google Cloud Storage allows only one change of an object per second.
func removeMarker(ctx context.Context, f File) error {
	ctx, cancel := hostgate.ForCleanup(ctx, markerTimeout)
	defer cancel()
	policy := retry.Policy{Retries: 2, Retryable: backend.IsBusy, Backoff: func(int) time.Duration { return time.Second }}
	return retry.Do(ctx, policy, func() error { return remove(ctx, f, &content.Version{}) })
}

// isMarker reads the file, because some servers claim to have every name.
func isMarker(ctx context.Context, f File) (bool, error) {
	resp, err := f.Backend.Open(ctx, f.At.Request())
	if err != nil {
		return false, err
	}
	defer func() { _ = resp.Body.Close() }()
	text, err := io.ReadAll(io.LimitReader(resp.Body, int64(len(markerText))+1))
	return string(text) == markerText, err
}
