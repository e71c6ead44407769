package statestore

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage/backend"
	"godwit/storage/backend/file"
	"godwit/storage/backend/s3"
	"godwit/storage/backend/s3/s3test"
	"godwit/storage/storagetest"
)

// wrongKeyOpener fails to open any secret.
type wrongKeyOpener struct{}

func (wrongKeyOpener) Open(string, []byte) ([]byte, error) { return nil, errors.New("another key") }

func check(t *testing.T, cfg CheckConfig) Report {
	t.Helper()
	report, err := CheckRecords(t.Context(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	return report
}

// find returns the findings about a subject.
func find(r Report, subject string) (out []Finding) {
	for _, f := range r.Findings {
		if f.Subject == subject {
			out = append(out, f)
		}
	}
	return out
}

func TestEveryKindOfDamage(t *testing.T) {
	w := newTestStore(t)
	w.lease("n1", false)
	w.put(kindTransfer, "good", &recordpb.Transfer{Id: "good", Phase: "QUEUED", Spec: &recordpb.Spec{Group: "q1", CompletionGroup: "g1"}})
	w.put(kindGroup, "q1", &recordpb.Group{Name: "q1"})
	w.put(kindCompletion, "g1", &recordpb.CompletionGroup{Id: "g1", Phase: "ENABLED", Members: []string{"good"}})
	w.raw("members/g1/good", []byte("good"))
	w.put(kindTask, "k1", &recordpb.Task{Id: "k1"})
	w.put(kindCompletion, "g2", &recordpb.CompletionGroup{Id: "g2", Phase: "TRIGGERED", Task: "k1"})
	if r := check(t, CheckConfig{Records: w.records}); r.Damaged() || len(r.Findings) > 0 || r.Records["transfers"] != 1 || r.Records["completionGroups"] != 2 {
		t.Fatalf("the check of a sound store reports %+v, want no findings, 1 transfer and 2 completion groups", r)
	}
	env := envelope([]byte("x"))
	env.Checksum++
	w.raw(recordKey(kindTransfer, "sum"), marshal(t, env))
	w.raw(recordKey(kindTransfer, "bytes"), []byte{0xff})
	env = envelope([]byte("x"))
	env.Format = 99
	w.raw(recordKey(kindTransfer, "newer"), marshal(t, env))
	env = envelope(nil)
	env.Owner = nil
	w.raw(recordKey(kindTask, "owner"), marshal(t, env))
	w.raw(recordKey(kindTask, "body"), marshal(t, envelope([]byte{0xff})))
	w.put(kindTransfer, "other", &recordpb.Transfer{Id: "another"})
	w.raw("shards/000/t/lost", marshal(t, envelope(marshal(t, &recordpb.Transfer{Id: "lost"}))))
	w.put(kindTransfer, "sealed", &recordpb.Transfer{Id: "sealed", Phase: "COMPLETED", Sealed: []byte("x")})
	w.put(kindTransfer, "alone", &recordpb.Transfer{Id: "alone", Phase: "QUEUED", Spec: &recordpb.Spec{Group: "none"}})
	w.put(kindTransfer, "ended", &recordpb.Transfer{Id: "ended", Phase: "FAILED", Spec: &recordpb.Spec{Group: "none"}})
	w.put(kindCompletion, "waits", &recordpb.CompletionGroup{Id: "waits", Phase: "ENABLED", Members: []string{"good", "gone"}})
	w.put(kindCompletion, "fired", &recordpb.CompletionGroup{Id: "fired", Phase: "TRIGGERED", Task: "gone"})
	w.raw("nodes/n2", []byte{0xff})
	w.raw("some/other", []byte("x"))
	r := check(t, CheckConfig{Records: w.records, Sealer: wrongKeyOpener{}})
	for subject, want := range map[string]string{
		recordKey(kindTransfer, "sum"): "checksum", recordKey(kindTransfer, "bytes"): "cannot decode record", recordKey(kindTask, "owner"): "owner",
		recordKey(kindTask, "body"): "cannot decode record body", recordKey(kindTransfer, "other"): `belongs to "another"`, "shards/000/t/lost": "in the wrong folder",
		recordKey(kindTransfer, "sealed"): "another key", recordKey(kindTransfer, "alone"): "transfer group is missing",
		recordKey(kindCompletion, "waits"): "group member is missing", recordKey(kindCompletion, "fired"): "completion task is missing", "nodes/n2": "corrupt or belongs to another node",
		recordKey(kindTransfer, "newer"): "format 99", "some/other": "record type is unknown",
	} {
		found := find(r, subject)
		severity := SeverityError
		if strings.Contains(want, "format") || strings.Contains(want, "type is unknown") {
			severity = SeverityWarning
		}
		if len(found) != 1 || !strings.Contains(found[0].Detail, want) || found[0].Severity != severity {
			t.Errorf("%s: %+v, want %q", subject, found, want)
		}
	}
	if len(r.Findings) != 13 || !r.Damaged() {
		t.Errorf("%d findings: %+v", len(r.Findings), r.Findings)
	}
}

// testObjects is a store with a folder for results and one for spooled sources.
type testObjects struct {
	store          backend.PendingLister
	scheme         string
	results, spool string
	// age sets the times of all objects two days back.
	age func()
}

func fileObjects(t *testing.T) *testObjects {
	root := t.TempDir()
	p := &testObjects{scheme: "file", results: root + "/results", spool: root + "/spool"}
	for _, folder := range []string{p.results, p.spool} {
		if err := os.Mkdir(folder, 0o700); err != nil {
			t.Fatal(err)
		}
	}
	store, err := file.New(file.Config{Roots: []string{p.results, p.spool}})
	if err != nil {
		t.Fatal(err)
	}
	p.store = store
	p.age = func() {
		old := time.Now().Add(-48 * time.Hour)
		err := filepath.Walk(root, func(path string, _ os.FileInfo, err error) error {
			return errors.Join(err, os.Chtimes(path, old, old))
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	return p
}

func s3Objects(t *testing.T) *testObjects {
	fake := s3test.NewFake(t)
	store, err := s3.New(s3.Config{
		Endpoint: fake.Endpoint, Keys: s3.Keys{ID: "k", Secret: "s"}, Pool: backend.NewBufferPool(64 << 20),
	})
	if err != nil {
		t.Fatal(err)
	}
	return &testObjects{store: store, scheme: "s3", results: "results", spool: "state/p-spool", age: func() {
		fake.SetClock(func() time.Time { return time.Now().Add(48 * time.Hour) })
	}}
}

// beginUpload begins an upload and stores a part.
func (p *testObjects) beginUpload(t *testing.T, name, token string) backend.Upload {
	t.Helper()
	up, err := p.store.Begin(t.Context(), storagetest.At(name), backend.BeginOptions{Token: token, Size: backend.UnknownSize})
	if err != nil {
		t.Fatal(err)
	}
	w, err := p.store.OpenPart(t.Context(), up, 1, 0, 1<<10)
	if err != nil {
		t.Fatal(err)
	}
	defer w.Discard()
	if _, err := w.ReadFrom(strings.NewReader("content")); err != nil {
		t.Fatal(err)
	}
	if _, err := w.Commit(t.Context()); err != nil {
		t.Fatal(err)
	}
	return up
}

// publish writes a complete object.
func (p *testObjects) publish(t *testing.T, name string) {
	t.Helper()
	up, err := p.store.Begin(t.Context(), storagetest.At(name), backend.BeginOptions{Token: "whole"})
	if err == nil {
		_, err = p.store.Complete(t.Context(), up, nil, backend.CompleteOptions{Token: "whole"})
	}
	if err != nil {
		t.Fatal(err)
	}
}

func (p *testObjects) has(t *testing.T, up backend.Upload) bool {
	t.Helper()
	_, err := p.store.LastModified(t.Context(), up)
	if err != nil && !errors.Is(err, backend.ErrNoUpload) {
		t.Fatal(err)
	}
	return err == nil
}

func (p *testObjects) config(w *testStore) CheckConfig {
	return CheckConfig{
		Records: w.records, Objects: map[string]backend.PendingLister{p.scheme: p.store},
		Spool: p.scheme + "://" + p.spool + "/", Places: []string{p.scheme + "://" + p.results + "/"},
	}
}

func download(id, phase, destination string, up backend.Upload) *recordpb.Transfer {
	return &recordpb.Transfer{
		Id: id, Phase: phase, Spec: &recordpb.Spec{Direction: "DOWNLOAD", Destination: destination},
		Generation: &recordpb.Generation{Upload: &recordpb.Upload{Name: up.Name, Id: up.ID}},
	}
}

// agedStore is a store whose clock is ahead of the times of its objects.
type agedStore struct {
	backend.PendingLister
	by time.Duration
}

func (o *agedStore) Clock(ctx context.Context, place string) (time.Time, error) {
	now, err := o.PendingLister.Clock(ctx, place)
	return now.Add(o.by), err
}

// undatedStore is a store that does not know when an upload was begun.
type undatedStore struct{ backend.PendingLister }

func (u undatedStore) ListPending(ctx context.Context, place string, visit func(backend.Pending) error) error {
	return u.PendingLister.ListPending(ctx, place, func(p backend.Pending) error {
		p.Changed = time.Time{}
		return visit(p)
	})
}

func (u undatedStore) LastModified(context.Context, backend.Upload) (time.Time, error) {
	return time.Time{}, nil
}

// TestUploadsWithoutADateAreLeftAlone checks that uploads of unknown age are not deleted, because
// they may be new.
func TestUploadsWithoutADateAreLeftAlone(t *testing.T) {
	p := s3Objects(t)
	w := newTestStore(t)
	up, err := p.store.Begin(t.Context(), storagetest.At(p.results+"/a"), backend.BeginOptions{Token: "new"})
	if err != nil {
		t.Fatal(err)
	}
	w.put(kindTransfer, "a", download("a", "COMPLETED", "s3://"+p.results+"/a", backend.Upload{}))
	cfg := p.config(w)
	cfg.Objects = map[string]backend.PendingLister{"s3": undatedStore{p.store}}
	cfg.Repair = true
	cfg.Unclaimed = true
	if r := check(t, cfg); len(r.Findings) > 0 || !p.has(t, up) {
		t.Errorf("the repair reports %+v, want no findings and the undated upload kept", r)
	}
}

// realObjects is a real S3 server, if there is one.
func realObjects(t *testing.T) *testObjects {
	server := s3test.StartVersity(t)
	server.Bucket(t, "results")
	server.Bucket(t, "state")
	store, err := s3.New(s3.Config{
		Endpoint: server.Endpoint, Keys: s3.Keys{ID: s3test.AccessKey, Secret: s3test.SecretKey}, Pool: backend.NewBufferPool(64 << 20),
	})
	if err != nil {
		t.Fatal(err)
	}
	aged := &agedStore{store, 0}
	return &testObjects{store: aged, scheme: "s3", results: "results", spool: "state/p-spool", age: func() { aged.by = 48 * time.Hour }}
}

func TestLeftovers(t *testing.T) {
	for name, open := range map[string]func(*testing.T) *testObjects{"files": fileObjects, "s3": s3Objects, "versitygw": realObjects} {
		t.Run(name, func(t *testing.T) { leftovers(t, open(t)) })
	}
}

// leftovers tests one candidate of each kind: an upload that a record names or may soon name, an
// upload of an ended transfer, an upload to an unknown destination, and a spooled source.
func leftovers(t *testing.T, p *testObjects) {
	w := newTestStore(t)
	resultName := func(name string) string { return p.results + "/" + name }
	url := func(name string) string { return p.scheme + "://" + resultName(name) }
	kept := map[string]backend.Upload{}
	for _, phase := range []string{"RUNNING", "PAUSED", "FAILED", "COMPLETING"} {
		kept[phase] = p.beginUpload(t, resultName("named."+phase+".iso"), "nonce.1")
		w.put(kindTransfer, phase, download(phase, phase, url("named."+phase+".iso"), kept[phase]))
	}
	// Begun, but not recorded yet.
	kept["begun"] = p.beginUpload(t, resultName("begun"), "nonce.1")
	w.put(kindTransfer, "begun", download("begun", "RUNNING", url("begun"), backend.Upload{}))
	maybe := download("maybe", "FAILED", url("maybe"), backend.Upload{})
	maybe.MaybeBegun = true
	kept["maybe"] = p.beginUpload(t, resultName("maybe"), "nonce.1")
	w.put(kindTransfer, "maybe", maybe)
	kept["garbage"] = p.beginUpload(t, resultName("garbage"), "nonce.1")
	garbage := download("garbage", "COMPLETED", url("garbage"), backend.Upload{})
	garbage.Garbage = []*recordpb.Upload{{Name: kept["garbage"].Name, Id: kept["garbage"].ID}}
	w.put(kindTransfer, "garbage", garbage)
	long := resultName(strings.Repeat("long.", 48))
	kept["long"] = p.beginUpload(t, long, "nonce.1")
	w.put(kindTransfer, "long", download("long", "QUEUED", p.scheme+"://"+long, backend.Upload{}))

	p.publish(t, resultName("ended"))
	orphan := p.beginUpload(t, resultName("ended"), "nonce.2")
	w.put(kindTransfer, "ended", download("ended", "COMPLETED", url("ended"), backend.Upload{}))
	stranger := p.beginUpload(t, resultName("stranger"), "nonce.1")

	p.publish(t, p.spool+"/wanted")
	p.publish(t, p.spool+"/unwanted")
	partial := p.beginUpload(t, p.spool+"/partial", "nonce.1")
	w.put(kindTransfer, "send", &recordpb.Transfer{
		Id: "send", Phase: "QUEUED", Spec: &recordpb.Spec{Direction: "UPLOAD", ShownSource: p.scheme + "://" + p.spool + "/wanted"},
	})

	cfg := p.config(w)
	cfg.Repair = true
	cfg.Unclaimed = true
	if r := check(t, cfg); len(r.Findings) > 0 {
		t.Fatalf("what is new is not left behind: %+v", r.Findings)
	}
	p.age()
	cfg.Repair = false
	cfg.Unclaimed = false
	if r := check(t, cfg); len(r.Findings) != 4 || r.Damaged() || !p.has(t, orphan) || !p.has(t, partial) {
		t.Errorf("looking: %+v", r.Findings)
	}
	unreadable := recordKey(kindTransfer, "unreadable")
	w.raw(unreadable, []byte{0xff})
	cfg.Repair = true
	cfg.Unclaimed = true
	check(t, cfg)
	if !p.has(t, orphan) || !p.has(t, stranger) {
		t.Error("something was deleted although a record that may name it cannot be read")
	}
	rec, _ := w.records.Get(t.Context(), unreadable)
	if err := w.records.Delete(t.Context(), unreadable, rec.Version); err != nil {
		t.Fatal(err)
	}
	cfg.Unclaimed = false
	check(t, cfg)
	if p.has(t, orphan) || p.has(t, partial) || !p.has(t, stranger) {
		t.Error("repairing deletes what is ours and nothing else")
	}
	cfg.Unclaimed = true
	check(t, cfg)
	if p.has(t, stranger) {
		t.Error("what is unclaimed was not deleted")
	}
	for what, up := range kept {
		if !p.has(t, up) {
			t.Errorf("the upload of %s was deleted", what)
		}
	}
	for name, there := range map[string]bool{resultName("ended"): true, p.spool + "/wanted": true, p.spool + "/unwanted": false} {
		if _, err := p.store.Stat(t.Context(), storagetest.At(name)); (err == nil) != there {
			t.Errorf("Stat(%s) after the repair: %v, want the object to exist: %t", name, err, there)
		}
	}
	if r := check(t, cfg); len(r.Findings) > 0 {
		t.Errorf("after repairing: %+v", r.Findings)
	}
}

// hookStore calls a function at the first read of a record after the stores were listed.
type hookStore struct {
	backend.PendingLister
	do func()
}

func (m *hookStore) ListPending(ctx context.Context, place string, visit func(backend.Pending) error) error {
	err := m.PendingLister.ListPending(ctx, place, visit)
	if m.do != nil {
		m.do()
		m.do = nil
	}
	return err
}

// TestANodeGoesOnMeanwhile checks that an upload is not deleted if a record begins to name it after
// the listing.
func TestANodeGoesOnMeanwhile(t *testing.T) {
	p := fileObjects(t)
	w := newTestStore(t)
	up := p.beginUpload(t, p.results+"/a", "nonce.1")
	p.age()
	cfg := p.config(w)
	cfg.Repair = true
	cfg.Unclaimed = true
	cfg.Objects["file"] = &hookStore{p.store, func() {
		w.put(kindTransfer, "a", download("a", "RUNNING", "file://"+p.results+"/a", up))
	}}
	check(t, cfg)
	if !p.has(t, up) {
		t.Error("the upload of a live transfer was deleted")
	}
	// An upload that changes after it was listed stays too.
	other := p.beginUpload(t, p.results+"/b", "nonce.1")
	p.age()
	cfg.Objects["file"] = &hookStore{p.store, func() { p.touch(t, other) }}
	check(t, cfg)
	if !p.has(t, other) {
		t.Error("an upload was deleted although it grows")
	}
}

func (p *testObjects) touch(t *testing.T, up backend.Upload) {
	t.Helper()
	now := time.Now()
	if err := os.Chtimes(filepath.Join(filepath.Dir(up.Name), up.ID), now, now); err != nil {
		t.Fatal(err)
	}
}

func TestRepairKeepsSpooledContentInUse(t *testing.T) {
	p := fileObjects(t)
	w := newTestStore(t)
	for _, name := range []string{"to-s3", "copy-%41", "unused-%41"} {
		p.publish(t, p.spool+"/"+name)
	}
	// An upload to S3 is recorded as a download from the spool.
	w.put(kindTransfer, "to-s3", &recordpb.Transfer{
		Id:    "to-s3",
		Phase: "PAUSED",
		Spec:  &recordpb.Spec{Direction: "DOWNLOAD", ShownSource: "file://" + p.spool + "/to-s3", Destination: "s3://results/a"},
	})
	w.put(kindTransfer, "copy", &recordpb.Transfer{
		Id:    "copy",
		Phase: "PAUSED",
		Spec:  &recordpb.Spec{Direction: "UPLOAD"},
		Spool: "file://" + p.spool + "/copy-%2541",
	})
	p.age()
	cfg := p.config(w)
	cfg.Repair = true
	check(t, cfg)
	for name, kept := range map[string]bool{"to-s3": true, "copy-%41": true, "unused-%41": false} {
		if _, err := os.Stat(filepath.Join(p.spool, name)); (err == nil) != kept {
			t.Errorf("%s: kept should be %t: %v", name, kept, err)
		}
	}
}
