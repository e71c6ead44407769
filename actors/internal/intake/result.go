package intake

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"slices"
	"strings"

	"godwit/actors/internal/groupactor"
	"godwit/actors/internal/index"
	"godwit/actors/internal/inspect"
	"godwit/actors/record"
	"godwit/storage/backend"
	"godwit/transfer"
	"godwit/transfer/content"
	"godwit/transfer/current"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// A result outlives the record of its transfer. The token stored with the result contains a hash of
// the request, so that an identical request recognizes the result.

// hashSize is the length of the hash of a request in bytes.
const hashSize = 9

// newNonce returns the nonce of a new transfer, which ends with the hash of its request. The hash
// is keyed, because every reader of the result can read its token, and the URL may contain a
// password.
func (in *Intake) newNonce(spec *request.Spec) string {
	if spec.RemoveSource { // a later request for this source means another file
		return record.NewNonce()
	}
	return record.NewNonce() + hashRequest(in.ResultKeys()[0], spec)
}

func hashRequest(key []byte, spec *request.Spec) string {
	m := hmac.New(sha256.New, key)
	m.Write([]byte(spec.Identity()))
	return base64.RawURLEncoding.EncodeToString(m.Sum(nil)[:hashSize])
}

// requestHash returns the hash in a nonce or token, "" if there is none.
func requestHash(token string) string {
	nonce, _, _ := strings.Cut(token, ".")
	return nonce[min(len(nonce), record.NonceSize):]
}

// findResult marks the new transfer t as completed if the object at its destination is the result
// of an earlier transfer with the same request.
func (in *Intake) findResult(ctx context.Context, t *transfer.State, there backend.Info) bool {
	matches := func(key []byte) bool { return hashRequest(key, &t.Spec) == requestHash(there.Token) }
	if !slices.ContainsFunc(in.ResultKeys(), matches) || !t.Spec.BodySource.IsZero() {
		return false
	}
	if !t.Spec.Source.Scheme().IsStore() {
		// No server is queried here; callers that need that check use FindResult.
		t.FindResult(inspect.AsDestination(there), content.Response{}, content.Validator{})
		return true
	}
	c, err := in.Inspector.CompareWith(ctx, &t.Spec, inspect.AsDestination(there), nil, current.Policy{Adopt: true})
	if err != nil || !c.Unchanged {
		return false
	}
	t.FindResult(inspect.AsDestination(there), c.Response, c.Source.Validator)
	return true
}

// wroteForOtherUser reports whether the last download to the destination of spec has read its source as
// another user. The token of a result does not include the user.
func (in *Intake) wroteForOtherUser(ctx context.Context, spec *request.Spec) (bool, error) {
	key := spec.Source.UserKey()
	if key == "" {
		return false, nil
	}
	last, err := in.lastDownload(ctx, spec)
	return last != nil && place.OtherUser(last.State.Spec.Source.UserKey(), key), err
}

// FindResult checks whether the destination of spec already holds the source's current content. If
// so, it returns the completed download that wrote the destination. It returns nil if the content
// must be downloaded. The spec must come from request.Normalize.
//
// If adopt is set, a destination that no record describes may be accepted too, according to
// [current.Policy]. It is then recorded as a skipped transfer with the id of spec, so that later
// calls can compare versions.
func (in *Intake) FindResult(ctx context.Context, spec request.Spec, adopt bool) (*record.Snapshot, error) {
	if e := in.Access.Of(spec.ID).Check(ctx, &spec); e != nil {
		return nil, e
	}
	if spec.RemoveSource { // only a transfer removes the source
		return nil, nil
	}
	spec.Site = in.siteOf(ctx, &spec)
	msg := in.NewRequest(spec, false)
	t := &msg.State
	there, exists := in.Inspector.Destination(ctx, &t.Spec)
	if !exists {
		return nil, nil
	}
	last, err := in.lastDownload(ctx, &t.Spec)
	if err != nil {
		return nil, err
	}
	var remembered *current.Remembered
	if last != nil {
		remembered = last.State.Remembered()
		remembered.Requested = backend.Identify(last.State.Spec.Source.URL())
		// A result that findResult recognized by its token has a known origin, so it does not count
		// as adopted.
		remembered.Adopted = remembered.Adopted && last.State.Spec.IfExists != request.IfExistsFail
	}
	if !spec.BodySource.IsZero() || (last != nil && !transfer.SameRequest(&last.State.Spec, &spec)) {
		return nil, nil
	}
	c, err := in.Inspector.CompareWith(ctx, &t.Spec, there, remembered, current.Policy{Adopt: adopt})
	if err != nil || !c.Unchanged {
		return nil, err
	}
	if last != nil {
		return last, nil
	}
	if err := groupactor.CheckNew(ctx, in.Groups, &t.Spec); err != nil {
		return nil, err
	}
	t.FindResult(there, c.Response, c.Source.Validator)
	res, err := in.Router.Request(ctx, msg)
	if errors.Is(err, &errcode.Error{Code: errcode.IDConflict}) || (err == nil && !res.Created) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	return res.Snapshot, nil
}

// lastDownloadsPage is how many transfers lastDownload lists at a time. The first is nearly always
// the match.
const lastDownloadsPage = 4

// lastDownload returns the newest completed download that has the destination of spec and a
// recorded version, or nil.
func (in *Intake) lastDownload(ctx context.Context, spec *request.Spec) (*record.Snapshot, error) {
	q := index.Query{
		Namespace:   namespace.Of(spec.ID),
		Statuses:    []string{transfer.PhaseCompleted.Status()},
		Direction:   request.Download,
		Destination: spec.Destination.Qualified(),
		Order:       index.ByEnd,
		Descending:  true,
		Limit:       lastDownloadsPage,
	}
	for {
		page, err := in.Lister.List(ctx, q)
		if err != nil {
			return nil, err
		}
		for _, snap := range page.Transfers {
			if snap.State.Remembered() != nil {
				return snap, nil
			}
		}
		if page.Next == nil {
			return nil, nil
		}
		q.After = *page.Next
	}
}

// LastType returns the Content-Type of the last download with the same source and destination as
// spec, or "" if it is unknown.
func (in *Intake) LastType(ctx context.Context, spec *request.Spec) string {
	last, err := in.lastDownload(ctx, spec)
	if err != nil || last == nil || place.ShownLocation(last.State.Spec.Source.URL()) != place.ShownLocation(spec.Source.URL()) {
		return ""
	}
	return last.State.Response.ContentType()
}
