package statestore

import (
	"context"
	"errors"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"godwit/actors/record"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/backend/file"
	"godwit/transfer"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// Leftovers are uploads, partial files and spooled sources that no record refers to. A transfer is recorded before it
// starts an upload, and the upload is recorded soon after, so anything unreferenced that has not changed for a day is
// known to be unused. To avoid races, the records are read after the stores are listed.

// claims holds the uploads, sources and destinations that transfer records refer to. It is used to tell files that are
// still in use from leftovers.
type claims struct {
	// uploads is keyed by claimKey, and sources by the redacted URL without escapes; see [place.Literal].
	uploads, sources map[string]bool
	// open is the set of destinations whose transfers may have an upload that is not recorded yet. ended is the set of
	// all other transfer destinations.
	open, ended map[string]bool
	// unreadable counts the unreadable transfer records.
	unreadable int
}

// claimKey returns a map key that identifies an upload, whether it was found in a record or in a listing. For a local
// partial file, the destination path is omitted, because the file name alone is unique and the path may contain
// symlinks. For an S3 upload, the ID prefix that indicates missing checksums is removed.
func claimKey(scheme, name, id string) string {
	if place.SchemeNamed(scheme).IsLocal() {
		name = ""
	}
	if _, unmarked, marked := strings.Cut(id, ":"); marked && place.SchemeNamed(scheme).S3 {
		id = unmarked
	}
	return scheme + "\x00" + name + "\x00" + id
}

// readClaims reads the records of all transfers.
func readClaims(ctx context.Context, records storage.RecordStore) (*claims, error) {
	c := &claims{
		uploads: map[string]bool{},
		sources: map[string]bool{},
		open:    map[string]bool{},
		ended:   map[string]bool{},
	}
	transfers := func(key string) bool { return parseKey(key).kind == kindTransfer }
	return c, eachRecord(ctx, records, shardsPrefix, transfers, func(one stored) error {
		m, wrong := checkStored(one.Key, one.Body)
		if one.readErr != nil || wrong != nil {
			c.unreadable++
			return nil
		}
		c.add(m.(*recordpb.Transfer))
		return nil
	})
}

func (c *claims) add(t *recordpb.Transfer) {
	// Record the source of every transfer, not only of uploads. A transfer to S3 is stored as a download, but may still
	// read from a spool file.
	c.sources[t.GetSpec().GetShownSource()] = true
	if t.GetSpec().GetDirection() == string(request.Upload) {
		c.sources[place.Literal(place.RedactLocation(t.GetSpool()))] = true
		return
	}
	destination := record.DecodeName(t.GetSpec().GetDestination())
	scheme, name, _ := strings.Cut(destination, "://")
	for _, up := range append(t.GetGarbage(), t.GetGeneration().GetUpload()) {
		if up.GetId() != "" {
			c.uploads[claimKey(scheme, record.DecodeName(up.GetName()), record.DecodeName(up.GetId()))] = true
		}
	}
	phase := transfer.Phase(t.GetPhase())
	into := c.open
	// Treat a failed transfer as unfinished if it may have started an upload, because a retry would look for that
	// upload.
	mayHaveUpload := phase == transfer.PhaseFailed && t.GetMaybeBegun()
	if phase.Terminal() && !mayHaveUpload {
		into = c.ended
	}
	into[destination] = true
	if place.SchemeNamed(scheme).IsLocal() {
		into[scheme+"://"+file.CutName(name)] = true
		if folder, err := filepath.EvalSymlinks(filepath.Dir(name)); err == nil {
			into[scheme+"://"+file.CutName(filepath.Join(folder, filepath.Base(name)))] = true
		}
	}
}

// uploadStatus classifies whether an upload is in use.
type uploadStatus int

const (
	// uploadInUse means that a record refers to the upload, or soon may.
	uploadInUse uploadStatus = iota
	// uploadOrphaned means that all transfers to the upload's destination are finished.
	uploadOrphaned
	// uploadUnclaimed means that no record refers to the upload's destination.
	uploadUnclaimed
)

func (c *claims) classify(scheme string, p backend.Pending) uploadStatus {
	is := func(set map[string]bool) bool {
		return slices.ContainsFunc(p.Names, func(name string) bool { return set[scheme+"://"+name] })
	}
	switch {
	case c.uploads[claimKey(scheme, p.Upload.Name, p.Upload.ID)], is(c.open):
		return uploadInUse
	case is(c.ended):
		return uploadOrphaned
	}
	return uploadUnclaimed
}

// candidate is an object or upload that may be orphaned because it has not changed for a long time.
type candidate struct {
	scheme    string
	pending   *backend.Pending
	published *backend.Published
	// spooled is set if the candidate is in the spool, the folder that holds temporary copies of upload sources.
	spooled bool
}

func (s *candidate) url() string {
	if s.published != nil {
		return s.scheme + "://" + s.published.Name
	}
	if place.SchemeNamed(s.scheme).IsLocal() {
		return s.scheme + "://" + filepath.Join(filepath.Dir(s.pending.Upload.Name), s.pending.Upload.ID)
	}
	return s.scheme + "://" + s.pending.Upload.Name + "?uploadId=" + s.pending.Upload.ID
}

func (s *candidate) size() int64 {
	if s.published != nil {
		return s.published.Size
	}
	return s.pending.Size
}

// checkLeftovers lists old objects and uploads, reads the records again, and reports or deletes
// those that are not in use.
func (c *checker) checkLeftovers(ctx context.Context) error {
	candidates, err := c.candidates(ctx)
	if err != nil || len(candidates) == 0 {
		return err
	}
	claims, err := readClaims(ctx, c.Records)
	if err != nil {
		return err
	}
	if claims.unreadable > 0 && c.Repair {
		c.addFinding(SeverityWarning, shardsPrefix, "skipping deletion: %d transfer records are unreadable and may still reference files", claims.unreadable)
	}
	for _, s := range candidates {
		why, deletable := c.explain(s, claims)
		if why == "" {
			continue
		}
		if s.pending != nil && place.SchemeNamed(s.scheme).IsLocal() && file.IsFromEarlierBoot(s.pending.Upload) {
			why += "; left alone because a power cut may have damaged it on FAT: " +
				"run fsck on the disk, then delete the file and its .godwit-journal"
			deletable = false
		}
		f := Finding{Severity: SeverityWarning, Subject: s.url(), Detail: why, Size: s.size()}
		mayRepair := c.Repair && claims.unreadable == 0
		if mayRepair && deletable {
			if f.Removed, err = c.remove(ctx, s); err != nil {
				f.Detail += "; failed to delete: " + err.Error()
			}
		}
		c.report.Findings = append(c.report.Findings, f)
	}
	return nil
}

// explain returns why a candidate is a leftover, and whether it may be deleted. The reason is "" if
// the candidate is in use.
func (c *checker) explain(s candidate, claims *claims) (why string, deletable bool) {
	switch {
	case s.published != nil && claims.sources[place.RedactLocation(s.url())]:
		return "", false
	case s.published != nil:
		return "orphaned temporary upload data", true
	case s.spooled:
		return "incomplete temporary upload data", true
	}
	switch claims.classify(s.scheme, *s.pending) {
	case uploadOrphaned:
		return "leftover upload from a finished transfer", true
	case uploadUnclaimed:
		return "upload to an unknown destination; it may belong to another installation", c.Unclaimed
	}
	return "", false
}

// remove deletes a candidate if it is still unchanged.
func (c *checker) remove(ctx context.Context, s candidate) (bool, error) {
	store := c.Objects[s.scheme]
	if s.published != nil {
		at := backend.At(place.BelowURL(s.scheme+"://", s.published.Name))
		info, err := store.Stat(ctx, at)
		changed := err == nil && info.ModTime.After(s.published.Changed.Add(time.Second))
		if changed || errors.Is(err, storage.ErrNotFound) {
			return false, nil
		}
		if err == nil {
			err = store.Remove(ctx, at)
		}
		return err == nil, err
	}
	old, err := c.isOld(ctx, s.scheme, *s.pending)
	if err != nil || !old {
		return false, err
	}
	err = store.Abort(ctx, s.pending.Upload)
	return err == nil, err
}

// candidates lists all old objects and uploads. A location that cannot be listed is reported as a finding.
func (c *checker) candidates(ctx context.Context) ([]candidate, error) {
	var out []candidate
	for _, place := range c.allPlaces() {
		found, err := c.candidatesIn(ctx, place)
		if ctx.Err() != nil {
			return nil, context.Cause(ctx)
		}
		if err != nil {
			c.addFinding(SeverityWarning, place, "failed to list: %s", err)
		}
		out = append(out, found...)
	}
	return out, nil
}

func (c *checker) candidatesIn(ctx context.Context, at string) ([]candidate, error) {
	scheme := place.SchemeOf(at).Name
	folder := place.NameInStore(at)
	store := c.Objects[scheme]
	if store == nil {
		return nil, nil
	}
	now, err := store.Clock(ctx, folder)
	if err != nil {
		return nil, err
	}
	var out []candidate
	spooled := at == c.Spool
	if spooled {
		err = store.ListPublished(ctx, folder, func(p backend.Published) error {
			if now.Sub(p.Changed) >= minAge {
				out = append(out, candidate{scheme: scheme, published: &p, spooled: true})
			}
			return nil
		})
	}
	if err != nil {
		return out, err
	}
	return out, store.ListPending(ctx, folder, func(p backend.Pending) error {
		inSpool := c.Spool != "" && strings.HasPrefix(p.Upload.Name, place.NameInStore(c.Spool))
		if now.Sub(p.Changed) < minAge || inSpool != spooled {
			return nil
		}
		old, err := c.isOld(ctx, scheme, p)
		if old {
			out = append(out, candidate{scheme: scheme, pending: &p, spooled: spooled})
		}
		return err
	})
}

// isOld reports whether an upload exists and has been unchanged for a long time.
func (c *checker) isOld(ctx context.Context, scheme string, p backend.Pending) (bool, error) {
	store := c.Objects[scheme]
	now, err := store.Clock(ctx, p.Upload.Name)
	if err != nil {
		return false, err
	}
	touched, err := store.LastModified(ctx, p.Upload)
	if errors.Is(err, backend.ErrNoUpload) {
		return false, nil
	}
	if touched.Before(p.Changed) {
		touched = p.Changed
	}
	if touched.IsZero() {
		return false, err // some servers do not report when an upload started
	}
	return now.Sub(touched) >= minAge, err
}

// allPlaces returns the configured locations and the buckets that records refer to, without duplicates or nested
// locations.
func (c *checker) allPlaces() []string {
	places := slices.Clone(c.Places)
	for bucket := range c.buckets {
		places = append(places, "s3://"+bucket+"/")
	}
	slices.Sort(places)
	var out []string
	for _, place := range places {
		if n := len(out); n == 0 || !strings.HasPrefix(place, out[n-1]) {
			out = append(out, place)
		}
	}
	if c.Spool != "" && !slices.Contains(out, c.Spool) {
		out = append(out, c.Spool)
	}
	return out
}
