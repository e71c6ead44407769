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

// Probe finds out whether two locations are the same, such as a local folder and a server that exports it. It
// writes a marker at one location and looks for it at the other. Its zero value is ready for use. It is not
// safe for concurrent use.
type Probe struct {
	// SharesNames tells the probe that the destination already has a file with the name of a source file.
	SharesNames bool
	// SparesSource forbids writing a marker at the source. A feed sets it, because a feed only reads its
	// source.
	SparesSource bool
	// Left is the location of a marker that could not be removed, or "".
	Left string
}

// A markerPlan returns the marker to write in the location written, and the paths at which to look for it
// through the location other. The marker appears at views[0] if the two locations are the same, and may
// appear at one of the other views if one location contains the other.
type markerPlan func(written, other File) (marker File, views []File)

// run reports whether a marker that is written at one end appears at the other.
//
// The marker is preferably written at the source. A move needs the permission to delete there anyway, while a
// destination may forbid deletions and so keep the marker forever. There are two exceptions, which do not
// apply if the destination is a bucket. A source on a remote server may be the mailbox of a partner, who
// would receive the marker. The other exception is [Probe.SharesNames].
func (p *Probe) run(ctx context.Context, src File, dst filecopy.Target, plan markerPlan) (bool, error) {
	atSource := func() probeResult {
		if p.SparesSource {
			return probeResult{}
		}
		marker, views := plan(src, fileOf(dst))
		return p.lookFor(ctx, marker, views, backend.CompleteOptions{Token: dst.Token, Replace: true})
	}
	var from probeResult
	// The destination already shows a file with the name of a source file, so it may be a mount or a server
	// in front of the source folder. Its cache can hide a marker that was just written at the source. The two
	// would then pass for different folders, and the move would take the source for its own copy. A marker
	// that is written through the destination appears at the source in spite of that cache.
	// TestProbeFindsTheSourceBehindACache in cmd/godwit/systemtest shows this.
	sourceFirst := dst.At.Scheme().HasBuckets() || (src.At.Scheme().IsLocal() && !p.SharesNames)
	if sourceFirst {
		// The marker was written at the source, but the destination allows only writes and refuses the
		// lookup. That does not show that the two differ. If they are the same, a move that overwrites would
		// write the file onto itself and then remove it. So after a refusal a second marker is tried in the
		// other direction. TestProbeFindsTheSourceBehindAWriteOnlyDestination in cmd/godwit/systemtest shows this.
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
		return false, refusal("cannot write a probe file to check whether "+fileOf(dst).redacted()+" is the source itself", to.err)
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

// probeResult is the result of writing one marker and looking for it.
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
			p.Left = marker.redacted()
		}
	}()
	found, err := isMarker(ctx, views[0])
	if !found && isTemporary(err) {
		return probeResult{written: true, err: err}
	}
	for _, view := range views[1:] {
		if !found {
			// These paths are guesses, and a server may answer a wrong guess with any error, so errors are
			// ignored.
			found, _ = isMarker(ctx, view)
		}
	}
	return probeResult{written: true, found: found, refused: !found && err != nil && !isMissing(err)}
}

// Warn returns the warning or error e of a move, extended by the location of a marker that could not be
// removed. Both p and e may be nil.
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

// removeMarker removes a marker even if ctx has ended, because no later step would remove it. It retries if
// the server is busy, because Google Cloud Storage allows only one change of an object per second.
func removeMarker(ctx context.Context, f File) error {
	ctx, cancel := hostgate.ForCleanup(ctx, markerTimeout)
	defer cancel()
	policy := retry.Policy{Retries: 2, Retryable: backend.IsBusy, Backoff: func(int) time.Duration { return time.Second }}
	return retry.Do(ctx, policy, func() error { return remove(ctx, f, &content.Version{}) })
}

// isMarker reports whether f exists and has the text of a marker. It reads the file, because some servers
// report success for every name.
func isMarker(ctx context.Context, f File) (bool, error) {
	resp, err := f.Backend.Open(ctx, f.At.Request())
	if err != nil {
		return false, err
	}
	defer func() { _ = resp.Body.Close() }()
	text, err := io.ReadAll(io.LimitReader(resp.Body, int64(len(markerText))+1))
	return string(text) == markerText, err
}
