package filemove

import (
	"cmp"
	"context"
	"io"
	"maps"
	"strings"
	"sync/atomic"
	"time"

	"godwit/internal/hostgate"
	"godwit/internal/panics"
	"godwit/internal/retry"
	"godwit/storage/backend"
	"godwit/storage/filecopy"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

// A marker is a small file that is written through one path and looked up through another. Listings omit it.
const (
	markerPrefix = ".godwit-probe-"
	markerText   = "godwit checks whether two locations are the same. This file can be deleted.\n"
	// markerTimeout is the timeout for removing a marker.
	markerTimeout = 5 * time.Second
	// maxLookups is how many paths are searched for a marker at a time.
	maxLookups = 8
)

// Probe detects whether two locations are the same, such as a local folder and a server that exports it. It writes a
// marker file at one location and looks for it at the other. The zero value is ready to use. It is not safe for
// concurrent use.
type Probe struct {
	// SharesNames is set if the destination already has a file with the same name as a source file, which suggests that
	// it may be another view of the source folder.
	SharesNames bool
	// SparesSource prevents writing a marker file at the source. It is set for feeds, which treat their source as
	// read-only.
	SparesSource bool
	// Left is the location of a marker file that the probe could not remove afterwards, or "" if there is none.
	Left string
}

// A markerPlan returns the marker file to create at the first location, and the candidate paths at which to look for it
// in the second. The marker appears at views[0] if the two locations are the same, and may appear at one of the other
// paths if one location contains the other.
type markerPlan func(written, other File) (marker File, views []File)

// run reports whether a marker written at one location appears at the other.
//
// The source is preferred, because a move needs delete permission there anyway, whereas a destination may forbid
// deletions and keep the marker forever. Unless the destination is a bucket, there are two exceptions: a remote source,
// where a partner might receive the marker, and [Probe.SharesNames].
func (p *Probe) run(ctx context.Context, src File, dst filecopy.Target, plan markerPlan) (bool, error) {
	atSource := func() probeResult {
		if p.SparesSource {
			return probeResult{}
		}
		marker, views := plan(src, fileOf(dst))
		return p.lookFor(ctx, marker, views, backend.CompleteOptions{Token: dst.Token, Replace: true})
	}
	var from probeResult
	// If the destination already has a file named like a source file, it may be a mount or server backed by the source
	// folder. Its cache could hide a marker just written at the source, so the move would mistake the source for its
	// copy. A marker written through the destination appears at the source regardless of that cache. See
	// TestProbeFindsTheSourceBehindACache in cmd/godwit/systemtest.
	sourceFirst := dst.At.Scheme().HasBuckets() || (src.At.Scheme().IsLocal() && !p.SharesNames)
	if sourceFirst {
		// A write-only destination rejects the lookup, so the two locations may still be the same. In that case an
		// overwriting move would copy the file onto itself and then remove it, so probe again in the opposite
		// direction. See TestProbeFindsTheSourceBehindAWriteOnlyDestination in cmd/godwit/systemtest.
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

// markerOptions returns the options for writing a marker at a destination. They include the user's headers, which a
// bucket policy may require, except those that would prevent reading or removing the marker.
func markerOptions(dst filecopy.Target) backend.CompleteOptions {
	header := dst.Header.Clone()
	maps.DeleteFunc(header, func(name string, _ []string) bool {
		return name == "X-Amz-Storage-Class" || strings.HasPrefix(name, "X-Amz-Object-Lock-")
	})
	return backend.CompleteOptions{Token: dst.Token, Replace: true, Header: header}
}

// probeResult is the result of writing one marker and looking for it.
type probeResult struct {
	// refused is set if the attempt to look up the marker file was rejected.
	written, found, refused bool
	// err is the write error, or a temporary lookup error.
	err error
}

// lookFor writes a marker file, checks whether it is visible at any of the given paths, and removes it.
func (p *Probe) lookFor(ctx context.Context, marker File, views []File, options backend.CompleteOptions) probeResult {
	if err := writeMarker(ctx, marker, options); err != nil {
		return probeResult{err: err}
	}
	defer func() {
		if removeMarker(ctx, marker) != nil {
			p.Left = marker.redacted()
		}
	}()
	found, err := findMarker(ctx, views)
	if !found && isTemporary(err) {
		return probeResult{written: true, err: err}
	}
	return probeResult{written: true, found: found, refused: !found && err != nil && !isMissing(err)}
}

// findMarker reports whether one of the files is a marker, and returns the error for the first file. The other paths
// are guesses, and a server may return any error for a wrong one.
func findMarker(ctx context.Context, views []File) (bool, error) {
	server := views[0].At
	limit := cmp.Or(server.Connections, maxLookups)
	sharer, isSFTP := views[0].Backend.(backend.SessionSharer)
	shares := isSFTP && sharer.HasSharedSession(server)
	if isSFTP && !shares { // a login takes longer than all paths
		limit = 1
	}
	var found, failed atomic.Bool
	var first error
	panics.ForEach(ctx, limit, views, func(i int, view File) {
		if found.Load() || failed.Load() {
			return
		}
		if i > 0 && shares { // unlike a lookup, a failed open needs a session to itself
			if _, err := view.Backend.Stat(ctx, view.At); isMissing(err) {
				return
			}
		}
		is, err := isMarker(ctx, view)
		if is {
			found.Store(true)
		}
		if i == 0 {
			first = err
			failed.Store(isTemporary(err))
		}
	})
	return found.Load(), first
}

// Warn adds the location of any marker file that could not be removed to e, which is a move's warning or error. Both p
// and e may be nil.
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

// removeMarker removes a marker file. It does so even if ctx is done, because nothing else would clean it up. It
// retries if the server is busy, because Google Cloud Storage allows only one change per object per second.
func removeMarker(ctx context.Context, f File) error {
	ctx, cancel := hostgate.ForCleanup(ctx, markerTimeout)
	defer cancel()
	policy := retry.Policy{Retries: 2, Retryable: backend.IsBusy, Backoff: func(int) time.Duration { return time.Second }}
	return retry.Do(ctx, policy, func() error { return remove(ctx, f, &content.Version{}) })
}

// isMarker reports whether f exists and contains the marker text. It reads the file, because some servers report
// success for any name.
func isMarker(ctx context.Context, f File) (bool, error) {
	req := f.At.Request()
	req.KnownSize = int64(len(markerText))
	resp, err := f.Backend.Open(ctx, req)
	if err != nil {
		return false, err
	}
	defer func() { _ = resp.Body.Close() }()
	text, err := io.ReadAll(io.LimitReader(resp.Body, int64(len(markerText))+1))
	return string(text) == markerText, err
}
