package syncactor_test

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"godwit/actors/internal/base/entity/entitytest"
	"godwit/internal/speedtest"
	"godwit/syncs"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// fill writes files whose content is a text.
func (f *fixture) fill(folder, text string, names ...string) {
	f.Helper()
	for _, name := range names {
		if err := os.WriteFile(filepath.Join(folder, name), []byte(text), 0o644); err != nil {
			f.Fatal(err)
		}
	}
}

// wantTexts compares a folder with a sorted list of NAME=CONTENT.
func (f *fixture) wantTexts(folder string, want ...string) {
	f.Helper()
	var got []string
	files, _ := os.ReadDir(folder)
	for _, file := range files {
		text, _ := os.ReadFile(filepath.Join(folder, file.Name()))
		got = append(got, file.Name()+"="+string(text))
	}
	if !slices.Equal(got, want) {
		f.Errorf("the folder has %q, want %q", got, want)
	}
}

// previewAs ends a dry run of the fixture's settings under a name.
func (f *fixture) previewAs(name string) syncs.PreviewID {
	f.Helper()
	spec := f.settings
	spec.Name = name
	spec.DryRun = true
	number := f.mustSync(f.syncs.Create(f.Context(), &spec, true, true)).Requested().Number
	for f.mustSync(f.syncs.Get(f.Context(), name)).Previewing() {
		entitytest.Settle(time.Second)
	}
	return syncs.PreviewID{Sync: name, Run: number}
}

func (f *fixture) startBound(preview syncs.PreviewID) {
	f.Helper()
	spec := f.settings
	f.mustSync(f.syncs.CreateBound(f.Context(), &spec, true, preview))
}

func (f *fixture) wantNotPreviewed(files int64) {
	f.Helper()
	f.awaitRun(syncs.StatusIncomplete)
	failures, err := f.syncs.Failures(f.Context(), f.state())
	if err != nil || len(failures) != 1 || failures[0].Err.Code != errcode.NotPreviewed || failures[0].Count != files {
		f.Errorf("the failures are %+v, %v; want %d files that were not previewed", failures, err, files)
	}
}

func TestBoundRunReplacesOnlyWhatWasShown(t *testing.T) {
	for _, name := range []string{"s", "draft"} {
		inBubble(t, func(f *fixture) {
			f.start()
			f.fill(f.from, "new", "edited-source", "edited-target", "same", "shown", "was-free")
			f.fill(f.to, "older", "edited-source", "edited-target", "shown")
			f.fill(f.to, "new", "same")
			preview := f.previewAs(name)
			f.fill(f.from, "newest", "added", "edited-source", "late")
			f.fill(f.to, "own", "edited-target", "late", "same", "was-free")
			f.startBound(preview)
			f.wantNotPreviewed(5)
			f.wantTexts(f.to, "added=newest", "edited-source=older", "edited-target=own", "late=own", "same=own", "shown=new", "was-free=own")

			f.mustSync(f.syncs.RunBound(f.Context(), "s", f.previewAs("s")))
			f.awaitRun(syncs.StatusSucceeded)
			f.wantEqualFolders()
		})
	}
}

func TestBoundRunDeletesOnlyWhatWasShown(t *testing.T) {
	inBubble(t, func(f *fixture) {
		f.start()
		f.fill(f.from, "x", "kept")
		f.fill(f.to, "x", "edited", "shown")
		preview := f.previewAs("draft")
		f.fill(f.to, "own", "edited", "late")
		f.startBound(preview)
		f.wantNotPreviewed(2)
		f.wantTexts(f.to, "edited=own", "kept=x", "late=own")

		f.runSync(syncs.StatusSucceeded) // the binding has ended with its run
		f.wantEqualFolders()
		if err := f.syncs.Delete(f.Context(), "draft"); err != nil {
			f.Fatal(err)
		}
		f.wantNoTrace()
	})
}

func TestBoundMoveRemovesOnlyWhatWasShown(t *testing.T) {
	inBubble(t, func(f *fixture) {
		f.settings.Delete = ""
		f.settings.RemoveSource = true
		f.settings.IfExists = request.IfExistsFail
		f.start()
		f.fill(f.from, "x", "duplicate", "edited", "shown")
		f.fill(f.to, "x", "duplicate", "late-duplicate")
		preview := f.previewAs("draft")
		f.fill(f.from, "own", "edited", "late")
		f.fill(f.from, "x", "late-duplicate")
		f.startBound(preview)
		f.wantNotPreviewed(3)
		f.wantTexts(f.from, "edited=own", "late=own", "late-duplicate=x")
		f.wantTexts(f.to, "duplicate=x", "late-duplicate=x", "shown=x")
	})
}

// slowRun returns when a run that replaces 2,500 files has copied a few.
func (f *fixture) slowRun(start func()) {
	f.Helper()
	f.settings.Template.RateLimit = 100 << 10
	f.write(f.from, "f", 2500, 1000)
	f.write(f.to, "f", 2500, 1)
	f.start()
	start()
	entitytest.Settle(2 * time.Second)
	if run := f.state().Active(); run == nil || run.Counts.Pending.Files < 2000 {
		f.Fatalf("the run is %+v", run)
	}
}

// wantOwn checks that one file has kept its content, and that the run has replaced all others.
func (f *fixture) wantOwn(name string) {
	f.Helper()
	f.wantNotPreviewed(1)
	if text, _ := os.ReadFile(filepath.Join(f.to, name)); string(text) != "own" {
		f.Errorf("%s was replaced", name)
	}
}

func TestBindingOutlastsItsPreviewAndItsNode_Long(t *testing.T) {
	speedtest.Long(t)
	inBubble(t, func(f *fixture) {
		f.slowRun(func() { f.startBound(f.previewAs("draft")) })
		if err := f.syncs.Delete(f.Context(), "draft"); err != nil {
			f.Fatal(err)
		}
		f.fill(f.to, "own", "f999") // after the listing
		f.host.Kill()
		f.start()
		f.wantOwn("f999")
	})
}

func TestBindingCoversTheRunThatItResumes_Long(t *testing.T) {
	speedtest.Long(t)
	inBubble(t, func(f *fixture) {
		f.slowRun(func() { f.mustSync(f.startSync()) })
		f.mustSync(f.syncs.Pause(f.Context(), "s"))
		preview := f.previewAs("s")
		f.fill(f.to, "own", "f999")
		f.mustSync(f.syncs.RunBound(f.Context(), "s", preview))
		f.wantOwn("f999")
	})
}

func TestUnusablePreviewStartsNoRun(t *testing.T) {
	inBubble(t, func(f *fixture) {
		f.start()
		replaced := f.previewAs("twice")
		f.previewAs("twice")
		spec := f.settings
		f.settings.Template.Source = place.EndAt("file://" + f.TempDir() + "/")
		for _, preview := range []syncs.PreviewID{replaced, {Sync: "missing", Run: 1}, f.previewAs("elsewhere")} {
			if _, err := f.syncs.CreateBound(f.Context(), &spec, true, preview); !errcode.Has(err, errcode.State) {
				f.Errorf("the preview %v: %v", preview, err)
			}
		}
		if _, err := f.syncs.Get(f.Context(), "s"); !errcode.Has(err, errcode.SyncNotFound) {
			f.Errorf("the sync was created: %v", err)
		}
	})
}

func TestApprovalOfOnlyTheDeletions(t *testing.T) {
	inBubble(t, func(f *fixture) {
		f.settings.MaxDelete.Files = new(int64(0))
		f.start()
		f.fill(f.from, "x", "both")
		f.fill(f.to, "x", "extra")
		held := f.runSync(syncs.StatusHeld)
		f.fill(f.to, "own", "both")
		f.mustSync(f.syncs.ApproveOnly(f.Context(), "s", held.Number))
		f.awaitRun(syncs.StatusSucceeded)
		f.wantTexts(f.to, "both=own")
	})
}

func TestBoundMoveRenamesNoWholeFolder(t *testing.T) {
	inBubble(t, func(f *fixture) {
		f.settings.Delete = ""
		f.settings.RemoveSource = true
		f.settings.RemoveSourceDirs = true
		f.settings.EmptyDirs = new(true)
		if !f.settings.RenamesFolders() {
			f.Fatal("these settings rename no folders")
		}
		f.start()
		folder := filepath.Join(f.from, "folder")
		if err := os.Mkdir(folder, 0o755); err != nil {
			f.Fatal(err)
		}
		f.fill(folder, "x", "shown")
		preview := f.previewAs("draft")
		f.fill(folder, "own", "late")
		f.startBound(preview)
		f.wantNotPreviewed(1)
		f.wantTexts(folder, "late=own")
	})
}
