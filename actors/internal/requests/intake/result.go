package intake

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"slices"
	"strings"
	"time"

	"godwit/actors/internal/requests/inspect"
	"godwit/actors/internal/sharding/index"
	"godwit/actors/record"
	"godwit/storage/backend"
	"godwit/transfer"
	"godwit/transfer/content"
	"godwit/transfer/current"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
	"godwit/transfer/place"
	"godwit/transfer/request"
	"godwit/transfer/syncid"
)

// A downloaded file outlives its transfer's record. The token stored with the file contains a hash of the request, so
// that an identical request can recognize the file later.

// hashSize is the length of a request hash in bytes.
const hashSize = 9

// newNonce returns the nonce for a new transfer, which contains a hash of its request. The hash is keyed because the
// URL may contain a password, and anyone who can read the downloaded file can also read the token stored with it.
func (in *Intake) newNonce(spec *request.Spec) string {
	if spec.RemoveSource { // a later request for this source refers to a different file
		return record.NewNonce() + in.markOf(spec)
	}
	return record.NewNonce() + hashRequest(in.ResultKeys()[0], spec) + in.markOf(spec)
}

// markOf returns a tag to append to the nonce of a sync's download to a local folder. The tag lets the sync recognize
// the partial file if a state store rollback loses the transfer's record. markOf returns "" for transfers that need no
// tag.
func (in *Intake) markOf(spec *request.Spec) string {
	_, ofSync := syncid.SyncOf(spec.ID)
	if !ofSync || in.ClusterID == "" || !spec.Destination.Scheme().IsLocal() {
		return ""
	}
	return "." + syncid.Mark(in.ClusterID, spec.ID)
}

func hashRequest(key []byte, spec *request.Spec) string {
	m := hmac.New(sha256.New, key)
	m.Write([]byte(spec.Identity()))
	return base64.RawURLEncoding.EncodeToString(m.Sum(nil)[:hashSize])
}

// requestHash extracts the request hash from a nonce or token. It returns "" if there is none.
func requestHash(token string) string {
	nonce, _, _ := strings.Cut(token, ".")
	return nonce[min(len(nonce), record.NonceSize):]
}

// hasLabelOf reports whether the token stored with a file shows that a request like spec wrote it.
func (in *Intake) hasLabelOf(token string, spec *request.Spec) bool {
	hash := requestHash(token)
	return hash != "" && slices.ContainsFunc(in.ResultKeys(), func(key []byte) bool { return hashRequest(key, spec) == hash })
}

// findResult marks the new transfer t as completed if the object at its destination was written by an earlier transfer
// with the same request. It leaves t unfinished if t is going to verify that object itself.
func (in *Intake) findResult(ctx context.Context, t *transfer.State, there backend.Info) bool {
	if !in.hasLabelOf(there.Token, &t.Spec) || !t.Spec.BodySource.IsZero() {
		return false
	}
	last, err := in.lastDownload(ctx, &t.Spec)
	if err != nil {
		return false
	}
	recorded := last != nil && last.State.Gen.Token == there.Token
	if recorded && last.State.HasWrongContent() {
		return false
	}
	var warning *errcode.Error // carried over to the new transfer
	if recorded && last.State.HasContentWarning() {
		warning = last.State.Warning()
	}
	var remembered *current.Remembered
	if recorded && t.Spec.OnlyReads() { // the record has more detail than the token
		remembered = rememberedOf(last)
	}
	byToken := remembered == nil && !t.Spec.Source.Scheme().IsStore()
	if remembered == nil && needsMoreThanToken(&t.Spec, there) {
		return false
	}
	if byToken && t.Spec.HasChecksum() {
		if !t.Spec.NameLater {
			t.ExpectResult(inspect.AsDestination(there))
		} else if !in.Inspector.HasChecksums(ctx, &t.Spec, there.ETag) { // t is already running
			return false
		}
	}
	if remembered == nil && t.KeepsEqual() {
		return true // the token proves only the size, and a large file takes too long to read here
	}
	if byToken {
		// The token stored with the file shows that an identical request wrote it, so accept the file without querying
		// the server. Callers that need to know whether the source has changed use [Ensurer.Ensure].
		t.FindResult(inspect.AsDestination(there), content.Response{}, content.Validator{})
		t.Gen.Warning = warning
		return true
	}
	c, err := in.Inspector.CompareWith(ctx, &t.Spec, inspect.AsDestination(there), remembered, current.Policy{Adopt: true, Strictness: current.ByContent})
	if err != nil || !c.Unchanged {
		return false
	}
	t.FindResult(inspect.AsDestination(there), c.Response, c.Source.Validator)
	t.Gen.Warning = warning
	return true
}

// needsMoreThanToken reports whether the token of a file cannot satisfy a request. It suffices for a repeated create call,
// but a request to make the destination current also has to know that neither file has changed.
func needsMoreThanToken(spec *request.Spec, there backend.Info) bool {
	if there.Rewritten {
		return spec.HasDerivedID() || spec.KeepIdentical
	}
	return spec.HasDerivedID() && !spec.Source.Scheme().IsStore() && !spec.HasChecksum()
}

// wroteForOtherUser reports whether the last download to spec's destination read its source as a different user. The
// token stored with the file cannot show this, because it does not include the user.
func (in *Intake) wroteForOtherUser(ctx context.Context, spec *request.Spec) (bool, error) {
	key := spec.Source.UserKey()
	if key == "" {
		return false, nil
	}
	last, err := in.lastDownload(ctx, spec)
	return last != nil && place.OtherUser(last.State.Spec.Source.UserKey(), key), err
}

// Result is the outcome of [Intake.FindResult].
type Result struct {
	// Current is the completed transfer whose result is still up to date, or nil if the content must be copied.
	Current *record.View
	// SourceChanged is true if the transfer with this ID is unfinished and is either an upload whose source has changed
	// or a download from a different source.
	SourceChanged bool
}

// FindResult checks whether the destination of spec already holds the source's current content. The
// spec must come from request.Normalize.
//
// If adopt is set, the destination of a download may be accepted although no record describes it,
// according to [current.Policy]. It is then recorded as a skipped transfer with the id of spec, so that
// later calls can compare versions.
func (in *Intake) FindResult(ctx context.Context, spec request.Spec, adopt bool) (Result, error) {
	if e := in.Access.Of(spec.ID).Check(ctx, &spec); e != nil {
		return Result{}, e
	}
	if spec.Stream {
		return Result{}, nil // its content is not known
	}
	spec.Site = in.siteOf(ctx, &spec)
	if earlier := in.unfinishedDownload(ctx, &spec); earlier != nil {
		return Result{SourceChanged: !transfer.SameSource(*earlier, &spec)}, nil
	}
	if spec.Direction == request.Upload || spec.RemoveSource {
		return in.findRepeated(ctx, &spec)
	}
	found, err := in.findDownload(ctx, spec, adopt)
	notFound := found == nil && err == nil
	mayBeIdentical := spec.ComparesExisting() && !spec.HasDerivedID()
	if notFound && mayBeIdentical {
		found = in.findIdentical(ctx, &spec)
	}
	return Result{Current: found}, err
}

// findIdentical returns the transfer with spec's ID if it skipped an existing file that is still identical to the
// source. Such a transfer does not record file versions, so the files have to be compared again.
func (in *Intake) findIdentical(ctx context.Context, spec *request.Spec) *record.View {
	last, err := in.Router.Get(ctx, spec.ID)
	if err != nil || !last.State.Skipped || last.State.Spec.Destination.Place != spec.Destination.Place {
		return nil
	}
	if proof, _ := in.Stores.For(ctx).FindCopy(ctx, spec); proof == nil {
		return nil
	}
	return last
}

// FindIntact finds the completed download with spec's ID and destination, if the destination still holds its result and
// matches spec's checksums.
func (in *Intake) FindIntact(ctx context.Context, spec request.Spec) (Result, error) {
	if e := in.Access.Of(spec.ID).Check(ctx, &spec); e != nil {
		return Result{}, e
	}
	last, err := in.Router.Get(ctx, spec.ID)
	if err != nil {
		return Result{}, err
	}
	done := &last.State
	if done.Phase != transfer.PhaseCompleted || spec.Direction == request.Upload || done.Spec.Destination.Qualified() != spec.Destination.Qualified() {
		return Result{}, nil
	}
	spec.Site = done.Spec.Site
	spec.IfExists = request.IfExistsFail // skip would accept any content
	if err := in.Inspector.CheckResult(ctx, &spec, done, time.Time{}); errcode.Has(err, errcode.IDConflict) {
		return Result{}, nil
	} else if err != nil {
		return Result{}, err
	}
	return Result{Current: last}, nil
}

// findDownload returns the completed download that wrote spec's destination, if the file is still up to date.
func (in *Intake) findDownload(ctx context.Context, spec request.Spec, adopt bool) (*record.View, error) {
	there, exists := in.Inspector.Destination(ctx, &spec)
	if !exists {
		return nil, nil
	}
	last, err := in.lastDownload(ctx, &spec)
	if err != nil {
		return nil, err
	}
	policy := replacementPolicy(&spec, adopt)
	if last != nil {
		policy.Strictness = downloadStrictness(&spec, last.State.Spec.ID, adopt)
	}
	c, err := in.compareDownload(ctx, &spec, there, last, policy)
	if err != nil || !c.Unchanged {
		return nil, err
	}
	if last != nil {
		return last, nil
	}
	adopted, err := in.adopt(ctx, &spec, there, c)
	if errcode.Has(err, errcode.IDConflict) {
		return nil, nil
	}
	return adopted, err
}

// FindCurrent describes the file at the destination of a download that was about to replace it, if the source confirms
// that it is current. Otherwise it returns nil.
func (in *Intake) FindCurrent(ctx context.Context, spec *request.Spec) (*current.Destination, error) {
	there, exists := in.Inspector.Destination(ctx, spec)
	if !exists {
		return nil, nil
	}
	last, err := in.lastDownload(ctx, spec)
	if err != nil {
		return nil, err
	}
	if c, err := in.compareDownload(ctx, spec, there, last, replacementPolicy(spec, spec.IfNewer)); !c.Unchanged {
		return nil, err
	}
	return &there, nil
}

// replacementPolicy returns the policy for a download that replaces its file unless that is current.
func replacementPolicy(spec *request.Spec, ifNewer bool) current.Policy {
	return current.Policy{Adopt: ifNewer, Overwrite: !ifNewer && spec.IfExists == request.IfExistsOverwrite}
}

// compareDownload compares the file at spec's destination with the source. last is the download that wrote the file, as
// far as the records show, or nil.
func (in *Intake) compareDownload(
	ctx context.Context, spec *request.Spec, there current.Destination, last *record.View, policy current.Policy,
) (inspect.Comparison, error) {
	if !spec.BodySource.IsZero() {
		return inspect.Comparison{}, nil
	}
	if last == nil {
		return in.Inspector.CompareWith(ctx, spec, there, nil, policy)
	}
	done := &last.State
	switch {
	case !transfer.SameRequest(&done.Spec, spec), done.HasContentWarning(), policy.Overwrite && changesHeaders(spec, done):
		return inspect.Comparison{Different: true}, nil
	}
	remembered := rememberedOf(last)
	if !spec.HasChecksum() && transfer.CompareRequests(&done.Spec, spec) != place.SameFile {
		remembered.Validator = content.Validator{} // export?day=1 and export?day=2 may have the same size, date and ETag
	}
	return in.Inspector.CompareWith(ctx, spec, there, remembered, policy)
}

// changesHeaders reports whether spec may store its object with different headers than the download done did.
func changesHeaders(spec *request.Spec, done *transfer.State) bool {
	if done.Skipped || !spec.Destination.Scheme().HasBuckets() {
		return len(spec.ObjectHeaders) > 0
	}
	return done.Spec.NoMetadata != spec.NoMetadata || !slices.Equal(done.Spec.ObjectHeaders, spec.ObjectHeaders)
}

// rememberedOf returns the recorded metadata of a download found by lastDownload.
func rememberedOf(last *record.View) *current.Remembered {
	remembered := last.State.Remembered()
	remembered.Requested = backend.Identify(last.State.Spec.Source.URL())
	// Adopted normally means that the file already existed and its origin is unknown. With IfExistsFail, however,
	// findResult recognized the file by its token, so it is known to come from this source.
	remembered.Adopted = remembered.Adopted && last.State.Spec.IfExists != request.IfExistsFail
	return remembered
}

// downloadStrictness returns how much evidence is needed that the file written by the earlier download lastID is still
// up to date, so that spec does not have to download it again.
func downloadStrictness(spec *request.Spec, lastID string, adopt bool) current.Strictness {
	switch derived := spec.HasDerivedID(); {
	case adopt, !spec.OnlyReads():
		return current.ByVersion
	case derived && spec.IfExists == request.IfExistsFail:
		return current.ByContent
	case !derived && spec.ID == lastID:
		return current.Lenient
	}
	return current.ByVersion
}

// KeptFile returns the state of a completed download from the same URL list as spec, or nil if there is none. It
// prefers downloads from the same host.
func (in *Intake) KeptFile(ctx context.Context, spec *request.Spec) *transfer.State {
	// The index cannot filter by URL list, so search only the newest downloads.
	q := index.Query{Namespace: namespace.Of(spec.ID), Statuses: []string{transfer.PhaseCompleted.Status()}, Order: index.ByEnd, Descending: true, Limit: 100}
	isOfList := func(s *record.View) bool { return spec.ListID != "" && s.State.Spec.ListID == spec.ListID }
	for _, search := range []string{"//" + spec.Source.Host() + "/", ""} {
		q.Search = search
		page, err := in.Lister.List(ctx, q)
		if err != nil {
			return nil
		}
		if i := slices.IndexFunc(page.Transfers, isOfList); i >= 0 {
			return new(page.Transfers[i].State)
		}
	}
	return nil
}

// firstPage is the page size used by [Intake.first]. It is small because the first result almost always matches.
const firstPage = 4

// first returns the first transfer in the results of q that satisfies matches, or nil.
func (in *Intake) first(ctx context.Context, q index.Query, matches func(*transfer.State) bool) (*record.View, error) {
	q.Limit = firstPage
	var found *record.View
	err := index.Visit(ctx, in.Lister.List, q, func(view *record.View) bool {
		if matches(&view.State) {
			found = view
		}
		return found == nil
	})
	return found, err
}

// LastType returns the Content-Type of the last download with the same source and destination as
// spec, or "" if it is unknown.
func (in *Intake) LastType(ctx context.Context, spec *request.Spec) string {
	last, err := in.lastDownload(ctx, spec)
	if err != nil || last == nil || place.RedactLocation(last.State.Spec.Source.URL()) != place.RedactLocation(spec.Source.URL()) {
		return ""
	}
	return last.State.Response.ContentType()
}
