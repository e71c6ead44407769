package plan

import (
	"fmt"
	"iter"
	"maps"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"godwit/internal/seedtest"
	"godwit/syncs/filter"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

var epoch = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

type file struct {
	content string
	at      time.Time
}

func (f file) version() content.Version {
	return content.Version{Size: int64(len(f.content)), ModTime: f.at}
}

// world executes plans against an in-memory source and destination.
type world struct {
	source, destination map[string]file
	index               [][]Entry
	rules               Rules
	limit               MaxDelete
	// damage, if set, corrupts the source listing.
	damage func([]File) []File
	// restartEvery is the number of pages after which the plan is interrupted; 0 means never.
	restartEvery int
}

func newWorld() *world {
	return &world{source: map[string]file{}, destination: map[string]file{}, rules: Rules{Folders: true, Started: epoch.Add(time.Hour)}}
}

func list(files map[string]file, after string) (all []File) {
	for _, path := range slices.Sorted(maps.Keys(files)) {
		if path > after {
			all = append(all, File{Path: path, Version: files[path].version()})
		}
	}
	return all
}

func pagesOf(index [][]Entry) iter.Seq2[[]Entry, error] {
	return func(yield func([]Entry, error) bool) {
		_ = slices.ContainsFunc(index, func(page []Entry) bool { return !yield(page, nil) })
	}
}

func (w *world) plan(t *testing.T) (pages []*Page) {
	for from, interrupted := (Cursor{}), true; interrupted; {
		interrupted = false
		source := list(w.source, from.After)
		if w.damage != nil {
			source = w.damage(source)
		}
		in := Input{Source: slices.Values(source), Destination: slices.Values(list(w.destination, from.After)), Index: pagesOf(w.index), From: from}
		in.Due = func() bool { return w.restartEvery > 0 }
		for page, err := range Pages(&w.rules, in) {
			if err != nil {
				t.Fatal(err)
			}
			pages = append(pages, page)
			from = page.Next
			if interrupted = w.restartEvery > 0 && len(page.Entries) > 0 && len(pages)%w.restartEvery == 0; interrupted {
				break
			}
		}
	}
	return pages
}

func (w *world) execute(e *Entry) {
	if e.Action == Verify && w.source[e.Path].content != w.destination[e.Path].content {
		w.rules.Differs(e)
	}
	if e.Action == Copy {
		w.destination[e.Path] = w.source[e.Path]
	}
	if e.Action == Copy || e.Action == Verify {
		e.Succeed(e.Outcome, w.rules.InSync(*e.Source, w.destination[e.Path].version()))
	}
}

// run executes a run and returns its counts, its deletion result and whether its listings were complete.
func (w *world) run(t *testing.T) (counts Counts, decision DeletionResult, complete bool) {
	w.rules.Run++
	pages := w.plan(t)
	complete = true
	w.index = nil
	for _, page := range pages {
		complete = complete && len(page.FolderErrors) == 0
		for i := range page.Entries {
			w.execute(&page.Entries[i])
			counts.Count(&page.Entries[i], w.rules.Run)
		}
		if len(page.Entries) > 0 {
			w.index = append(w.index, page.Entries)
		}
	}
	decision, _ = Deletions(w.limit, counts, pages[len(pages)-1].Next.Listed, complete)
	for _, page := range w.index {
		for i := range page {
			if e := &page[i]; e.Action == Delete && decision == Proceed {
				delete(w.destination, e.Path)
				e.Succeed(Deleted, nil)
			}
		}
	}
	return counts, decision, complete
}

func (w *world) outcomes() string {
	var words []string
	for _, e := range slices.Concat(w.index...) {
		words = append(words, e.Path+":"+e.OutcomeIn(w.rules.Run).String())
	}
	return strings.Join(words, " ")
}

func TestOutcomes(t *testing.T) {
	w := newWorld()
	step := func(want string) {
		t.Helper()
		w.run(t)
		if w.outcomes() != want {
			t.Fatalf("run %d:\n got %s\nwant %s", w.rules.Run, w.outcomes(), want)
		}
	}
	old := file{"one", epoch}
	w.source = map[string]file{"../up": old, "a": old, "a.txt": old, "a/b": old, "same": old, "touched": old, "wrong": old}
	w.destination = map[string]file{"foreign": old, "same": old, "touched": {"one", epoch.Add(time.Second)}, "wrong": {"two", epoch.Add(time.Second)}}
	w.rules.Delete = DeleteOwn
	step("../up:failed a:new a.txt:new a/b:failed same:adopted touched:adopted wrong:changed")

	delete(w.source, "same")
	w.source["a"] = file{"two", epoch.Add(-time.Hour)}
	delete(w.destination, "a.txt")
	w.destination["wrong"] = file{"six", epoch.Add(time.Minute)}
	step("../up:failed a:changed a.txt:repaired a/b:failed same:deleted touched:unchanged wrong:repaired")
	if _, kept := w.destination["same"]; !kept {
		t.Fatal("a run with failures has deleted a file")
	}

	delete(w.source, "../up")
	delete(w.source, "a/b")
	delete(w.source, "touched")
	w.destination["touched"] = file{"theirs", epoch}
	step("a:unchanged a.txt:unchanged same:deleted touched:skipped wrong:unchanged")
	if got := slices.Sorted(maps.Keys(w.destination)); !slices.Equal(got, []string{"a", "a.txt", "foreign", "touched", "wrong"}) {
		t.Errorf("the destination has %v", got)
	}

	w.source["a"] = file{"three", epoch}
	w.rules.IfExists = request.IfExistsSkip
	step("a:skipped a.txt:unchanged wrong:unchanged")
	w.rules.IfExists = request.IfExistsFail
	step("a:failed a.txt:unchanged wrong:unchanged")
	w.rules.IfExists = ""
	w.rules.Filter.MaxSize = 3
	step("a:ignored a.txt:unchanged wrong:unchanged")
}

func TestRecentSourceIsComparedAgain(t *testing.T) {
	w := newWorld()
	w.source["a"] = file{"one", w.rules.Started}
	w.run(t)
	w.source["a"] = file{"two", w.rules.Started}
	w.rules.Started = w.rules.Started.Add(time.Hour)
	w.run(t)
	if w.destination["a"].content != "two" {
		t.Error("a change with the same size and time was missed")
	}
	if page := w.plan(t)[0]; page.Counts.Pending.Files != 0 {
		t.Error("a stable file is compared again")
	}
}

func TestCoarseListingNeedsStat(t *testing.T) {
	rules := Rules{Run: 2, Started: epoch.Add(time.Hour)}
	exact := content.Version{Size: 3, ETag: `"v1"`}
	local := file{"one", epoch}.version()
	last := &Entry{Path: "a", Synced: rules.InSync(exact, local), Outcome: New, Run: 1}
	for _, tc := range []struct {
		stat content.Version
		want Action
	}{{exact, NoAction}, {content.Version{Size: 4, ETag: `"v2"`}, Copy}, {content.Version{Size: -1}, Verify}} {
		e, _ := rules.Decide("a", &content.Version{Size: 3, ModTime: epoch, Precision: time.Minute}, &local, last)
		if e.Action != Stat {
			t.Fatalf("action %d", e.Action)
		}
		e.Source = &tc.stat
		rules.DecideExactly(&e)
		if e.Action != tc.want {
			t.Errorf("%+v: action %d, want %d", tc.stat, e.Action, tc.want)
		}
	}
}

func TestChangeRewritesOnlyItsPage(t *testing.T) {
	w := newWorld()
	for i := range 4500 {
		w.source[fmt.Sprintf("%05d", i)] = file{"x", epoch}
	}
	w.run(t)
	before := w.index
	w.source["01500 inserted"] = file{"x", epoch}
	w.run(t)
	for i := range before {
		if same := len(w.index) == len(before) && reflect.DeepEqual(before[i], w.index[i]); same != (i != 1) {
			t.Errorf("page %d of %d is the same: %v", i, len(w.index), same)
		}
	}
}

func TestDeletionLimits(t *testing.T) {
	for _, tc := range []struct {
		limit               MaxDelete
		deletable, from, of int64
		want                DeletionResult
	}{
		{MaxDelete{}, 100, 1, 101, Proceed},
		{MaxDelete{}, 101, 1, 1009, Held},
		{MaxDelete{}, 101, 1, 1010, Proceed},
		{MaxDelete{}, 1, 0, 1, Held},
		{MaxDelete{Off: true}, 500, 0, 500, Proceed},
		{MaxDelete{Files: new(int64(0))}, 1, 9, 10, Held},
		{MaxDelete{Files: new(int64(500))}, 500, 1, 501, Proceed},
		{MaxDelete{Percent: new(5.0)}, 1, 9, 10, Held},
	} {
		if got, why := Deletions(tc.limit, Counts{Deletable: Amount{Files: tc.deletable}}, Listed{tc.from, tc.of}, true); got != tc.want {
			t.Errorf("%+v: verdict %d (%s)", tc, got, why)
		}
	}
}

// randomDamage returns a function that injects a folder error, a permanent error, duplicates or misordered
// paths into a listing.
func randomDamage(r *rand.Rand) func([]File) []File {
	failure := errcode.Errorf(errcode.ListFailed, "refused")
	kind := r.IntN(4)
	return func(files []File) []File {
		if len(files) < 2 {
			return files
		}
		i := r.IntN(len(files) - 1)
		folder := files[i].Path[:2]
		switch kind {
		case 0:
			rest := slices.DeleteFunc(slices.Clone(files[i:]), func(f File) bool { return strings.HasPrefix(f.Path, folder) })
			return slices.Concat(files[:i], []File{{Path: folder, Err: failure}}, rest)
		case 1:
			return append(files[:i], File{Err: failure})
		case 2:
			return slices.Concat(files[:i+1], files)
		}
		files[i], files[i+1] = files[i+1], files[i]
		return files
	}
}

// TestRandomRuns checks that a sync deletes only its own files, and only if they are missing from the source.
// It also checks that both sides are equal after a run with complete listings.
func TestRandomRuns(t *testing.T) {
	for seed := range seedtest.Seeds(200) {
		r := rand.New(rand.NewPCG(seed, 0))
		w := newWorld()
		w.rules.Delete = DeleteOwn
		w.limit.Off = true
		w.destination["b/foreign"] = file{"theirs", epoch}
		for run := range 8 {
			for n := range 12 {
				path := fmt.Sprintf("%c/%d", 'a'+r.IntN(3), r.IntN(6))
				w.source[path] = file{fmt.Sprint(r.IntN(20)), epoch.Add(-time.Duration(run*100+n) * time.Second)}
				if r.IntN(3) == 0 {
					delete(w.source, path)
				}
			}
			w.damage = nil
			w.restartEvery = 0
			if r.IntN(2) == 0 && run < 7 {
				w.damage = randomDamage(r)
			} else {
				w.restartEvery = r.IntN(3)
			}
			before := maps.Clone(w.destination)
			_, _, complete := w.run(t)
			for path := range before {
				_, wanted := w.source[path]
				if _, there := w.destination[path]; !there && (wanted || !complete || path == "b/foreign") {
					t.Fatalf("seed %d, run %d: %s was deleted", seed, run, path)
				}
			}
			want := maps.Clone(w.source)
			want["b/foreign"] = before["b/foreign"]
			if complete && !maps.EqualFunc(want, w.destination, func(a, b file) bool { return a.content == b.content }) {
				t.Fatalf("seed %d, run %d: the destination has %v, want %v", seed, run, w.destination, want)
			}
		}
	}
}

func TestFilteredFilesAreNotDeleted(t *testing.T) {
	w := newWorld()
	w.rules.Delete = DeleteAll
	w.rules.Filter.MaxSize = 3
	w.source["a"] = file{"one", epoch}
	w.destination = map[string]file{"large": {"three", epoch}, "small": {"two", epoch}}
	w.run(t)
	if w.outcomes() != "a:new small:deleted" {
		t.Errorf(`the run has the outcomes %q, want "a:new small:deleted"`, w.outcomes())
	}
}

func TestMaxAgeUsesSourceTime(t *testing.T) {
	recent := filter.Filter{MaxAge: time.Hour}
	rules := Rules{Filter: recent.Compile(), Delete: DeleteOwn, Run: 2, Started: epoch}
	uploaded := file{"one", epoch}.version()
	last := &Entry{Path: "a", Synced: &Synced{Source: file{"one", epoch.Add(-2 * time.Hour)}.version(), Destination: uploaded}}
	if e, _ := rules.Decide("a", nil, &uploaded, last); e.Action == Delete {
		t.Error("a file that its age excludes is deleted")
	}
}

// The node crashes after writing a file, and the source changes within the same second.
func TestUnrecordedCopyIsNotAdoptedByTime(t *testing.T) {
	w := newWorld()
	w.source["a"] = file{"one", epoch}
	w.index = [][]Entry{w.plan(t)[0].Entries}
	w.destination["a"] = w.source["a"]
	w.source["a"] = file{"two", epoch}
	w.run(t)
	if w.destination["a"].content != "two" {
		t.Errorf(`after a run with the outcomes %q the destination has %q, want "two"`, w.outcomes(), w.destination["a"].content)
	}
}

// In each case "d/f" is missing from the source listing but may still exist.
func TestUnlistedSourceKeepsCopy(t *testing.T) {
	for name, c := range map[string]struct {
		source []File
		hidden func(string) bool
		want   int64
	}{
		"the file is gone":     {want: 1},
		"unreadable folder":    {source: []File{{Path: "d/", Err: errcode.Errorf(errcode.ListDenied, "denied")}}},
		"hidden path":          {hidden: func(path string) bool { return path == "d/f" }},
		"folder became a link": {source: []File{{Path: "d", Version: content.Version{Kind: content.Link}}}},
	} {
		in := Input{
			Source:      slices.Values(c.source),
			Destination: slices.Values(list(map[string]file{"d/f": {"one", epoch}}, "")),
			Index:       pagesOf(nil),
			Hidden:      c.hidden,
		}
		for page, err := range Pages(&Rules{Delete: DeleteAll}, in) {
			if err != nil {
				t.Fatalf("%s: the plan fails: %v", name, err)
			}
			if got := page.Counts.Deletable.Files; got != c.want {
				t.Errorf("%s: the plan deletes %d files; want %d", name, got, c.want)
			}
		}
	}
}

func TestFixedPackageDateIsComparedAgain(t *testing.T) {
	for year, want := range map[int]Action{1985: Verify, 2020: NoAction} {
		rules := Rules{SourceScheme: place.SchemeNamed("sftp"), Run: 2, Started: epoch}
		v := file{"one", time.Date(year, 10, 26, 8, 15, 0, 0, time.UTC)}.version()
		last := &Entry{Path: "a", Synced: rules.InSync(v, v), Outcome: New, Run: 1}
		if e, _ := rules.Decide("a", &v, &v, last); e.Action != want {
			t.Errorf("a file of %d with an unchanged version gets the action %d; want %d", year, e.Action, want)
		}
	}
}

func TestUndatedFileIsComparedAgain(t *testing.T) {
	now := time.Date(2026, 5, 4, 3, 2, 1, 0, time.UTC)
	firstOfFAT := time.Date(1980, 1, 1, 0, 0, 6, 0, time.UTC)
	newYear := time.Date(2010, 1, 1, 0, 0, 0, 0, time.UTC)
	shot := now.AddDate(-2, 0, 0)
	for name, c := range map[string]struct {
		modified, changed time.Time
		want              Action
	}{
		"a card of 1980":            {firstOfFAT, firstOfFAT, Verify},
		"a card of 2010":            {newYear, newYear, Verify},
		"a card with dates":         {shot, shot, NoAction},
		"a package on a local disk": {firstOfFAT, shot, NoAction},
	} {
		rules := Rules{SourceScheme: place.SchemeNamed("file"), Run: 2, Started: now}
		v := file{"one", c.modified}.version()
		v.Changed = c.changed
		last := &Entry{Path: "a", Synced: rules.InSync(v, v), Outcome: New, Run: 1}
		if e, _ := rules.Decide("a", &v, &v, last); e.Action != c.want {
			t.Errorf("%s: the action is %d; want %d", name, e.Action, c.want)
		}
	}
}

func TestSourceWithOnlySymlinkIsEmpty(t *testing.T) {
	w := newWorld()
	w.rules.Delete = DeleteAll
	w.destination["a"] = file{"one", epoch}
	w.damage = func([]File) []File { return []File{{Path: "link", Version: content.Version{Kind: content.Link}}} }
	if _, decision, _ := w.run(t); decision != Held {
		t.Errorf("verdict %d", decision)
	}
}

func TestUnreadableDestinationFolderFailsOnlyIfNeeded(t *testing.T) {
	denied := errcode.Errorf(errcode.ListDenied, "denied")
	in := Input{
		Source: slices.Values(list(map[string]file{"b/1": {}, "b/2": {}, "c": {}}, "")),
		Destination: slices.Values([]File{
			{Path: "a/", Err: denied},
			{Path: "b/", Err: denied},
			{Path: "indexed/", Err: denied},
			{Path: "z/", Err: denied},
		}),
		Index: pagesOf([][]Entry{{{Path: "indexed/f", Synced: &Synced{}}}}),
	}
	for page, err := range Pages(&Rules{Delete: DeleteOwn}, in) {
		if err != nil {
			t.Fatal(err)
		}
		want := []FolderError{{"b/", true, denied}, {"indexed/", true, denied}}
		if found := page.Next.Findings; !slices.Equal(page.FolderErrors, want) || found.UnreadFolders != 2 || found.FirstUnread != "a/" {
			t.Errorf("folder errors %v, findings %+v", page.FolderErrors, found)
		}
	}
}

func TestPathsPerSyncAreLimited(t *testing.T) {
	p := planner{index: &index{}, at: Cursor{Paths: MaxPaths}}
	if err := p.err(); err != nil {
		t.Errorf("at the limit: %v", err)
	}
	p.at.Paths++
	if err := p.err(); !errcode.Has(err, errcode.TooLarge) {
		t.Errorf("above the limit: %v, want %s", err, errcode.TooLarge)
	}
}
