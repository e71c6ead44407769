package s3

import (
	"context"
	"crypto/rand"
	"errors"
	"net/http"

	"godwit/storage"
	"godwit/storage/state/probe"
)

// etagForm specifies whether ETags are quoted in If-Match headers.
type etagForm int32

const (
	// etagUntested means that it is not yet known which form the server accepts. ETags are quoted until a conditional
	// write succeeds or a test determines the form.
	etagUntested etagForm = iota
	// etagQuoted is the standard form.
	etagQuoted
	// etagUnquoted is for servers that reject every quoted ETag in a write, such as Ceph 16.
	etagUnquoted
)

func (f etagForm) ifMatch(version storage.Version) http.Header {
	if f == etagUnquoted {
		return http.Header{"If-Match": {string(version)}}
	}
	return http.Header{"If-Match": {`"` + string(version) + `"`}}
}

// withIfMatch calls send with an If-Match header for version old. If the precondition fails although key is at that
// version, and a test shows that the server requires unquoted ETags, send is called again with the ETag unquoted.
func (s *Records) withIfMatch(ctx context.Context, key string, old storage.Version, send func(http.Header) error) error {
	form := etagForm(s.etagForm.Load())
	err := send(form.ifMatch(old))
	if form != etagUntested || storage.KindOf(err) != storage.ErrMismatch {
		return err
	}
	if current, getErr := s.Get(ctx, key); getErr != nil || current.Version != old {
		return err
	}
	form, detectErr := s.detectETagForm(ctx)
	if detectErr != nil {
		// Do not wrap detectErr: it concerns a different key, and its kind would be mistaken for the outcome of this
		// request.
		return &storage.Error{Op: "test If-Match for", Name: key, Kind: storage.ErrUnavailable, Err: errors.New(detectErr.Error())}
	}
	if form == etagUnquoted {
		return send(form.ifMatch(old))
	}
	return err
}

// detectETagForm returns the ETag form that the server requires. The first successful result is cached.
func (s *Records) detectETagForm(ctx context.Context) (etagForm, error) {
	select {
	case s.detecting <- struct{}{}:
		defer func() { <-s.detecting }()
	case <-ctx.Done():
		return etagUntested, context.Cause(ctx)
	}
	if form := etagForm(s.etagForm.Load()); form != etagUntested {
		return form, nil
	}
	form, err := s.testETagForm(ctx)
	if err == nil {
		s.etagForm.Store(int32(form))
	}
	return form, err
}

// testETagForm returns etagUnquoted only if the server rejects the current ETag when quoted, accepts it unquoted, and
// rejects a stale unquoted ETag. The test uses a temporary record, because a server might ignore an unquoted ETag as
// malformed.
func (s *Records) testETagForm(ctx context.Context) (etagForm, error) {
	key := probe.Prefix + "/etag-" + rand.Text()
	defer func() { _ = s.remove(context.WithoutCancel(ctx), key, nil) }() // a leftover is harmless
	first, err := s.Create(ctx, key, []byte(rand.Text()))
	if err != nil {
		return etagUntested, err
	}
	for _, step := range []struct {
		form etagForm
		want storage.Kind // "" for success
	}{
		{etagQuoted, storage.ErrMismatch},
		{etagUnquoted, ""},
		{etagUnquoted, storage.ErrMismatch}, // first is stale now
	} {
		_, err := s.put(ctx, "swap", key, []byte(rand.Text()), kindSwap, step.form.ifMatch(first))
		switch storage.KindOf(err) {
		case step.want:
		case storage.ErrUnavailable, storage.ErrUnknown, storage.ErrConflict:
			return etagUntested, err
		default:
			return etagQuoted, nil
		}
	}
	return etagUnquoted, nil
}
