package syncactor_test

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"godwit/actors"
	"godwit/actors/systemtest"
	"godwit/internal/faulttest"
	"godwit/internal/seedtest"
	"godwit/internal/speedtest"
	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/backend/account/accounttest"
	"godwit/storage/backend/file"
	"godwit/storage/backend/s3/s3test"
	"godwit/storage/storagetest"
	"godwit/syncs"
	"godwit/syncs/plan"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// authorship says whether a file at the destination is the sync's own.
type authorship int

const (
	foreign authorship = iota
	own
	// either is a file that an unfinished run may have adopted.
	either
)

// modelOptions are the options of one command.
type modelOptions struct {
	delete         plan.DeleteMode
	exclude        string
	skip, checksum bool
}

// modelPatterns says what the patterns for --exclude match.
var modelPatterns = map[string]func(path string) bool{
	"":            func(string) bool { return false },
	"*.gz":        func(path string) bool { return strings.HasSuffix(path, ".gz") },
	"/logs/**.gz": func(path string) bool { return strings.HasPrefix(path, "logs/") && strings.HasSuffix(path, ".gz") },
	"[[:digit:]]": func(path string) bool { return slices.Contains(strings.Split(path, "/"), "7") },
}

// model returns the files that the destination has after a successful command, and those of them that
// may be missing.
func model(o modelOptions, source, destination files, owners map[string]authorship) (want files, optional map[string]bool) {
	want = files{}
	optional = map[string]bool{}
	excluded := modelPatterns[o.exclude]
	for path, content := range destination {
		_, inSource := source[path]
		extra := !inSource && !excluded(path)
		if !extra || o.delete == "" || (o.delete == plan.DeleteOwn && owners[path] != own) {
			want[path] = content
			optional[path] = extra && o.delete == plan.DeleteOwn && owners[path] == either
		}
	}
	for path, content := range source {
		if _, exists := destination[path]; !excluded(path) && !(exists && o.skip) {
			want[path] = content
		}
	}
	return want, optional
}

// TestSyncModel runs random commands on random trees, while nodes die and sources fail.
func TestSyncModel(t *testing.T) {
	t.Parallel()
	var commands, successes, restarts atomic.Int64
	cases := playCases(t, func(r *randomCase) {
		c := newModelCase(r)
		c.play()
		commands.Add(c.commands)
		successes.Add(c.successes)
		restarts.Add(int64(c.Lives - 1))
	})
	t.Logf("%d cases with %d commands, of which %d succeeded", cases, commands.Load(), successes.Load())
	if !t.Failed() && 3*successes.Load() < commands.Load() {
		t.Error("too few commands have succeeded to test anything")
	}
	if !t.Failed() && restarts.Load() < int64(cases/50) {
		t.Error("too few crashes to test anything")
	}
}

// A dying node writes a file, whose source changes within that second at the same size. A run that skips
// existing files follows, and then one that must replace the file.
func TestSyncModelWithStaleCopy(t *testing.T) {
	t.Parallel()
	playSeed(t, 4155718055, func(r *randomCase) { newModelCase(r).play() })
}

// A dying node writes a file to a server. The resumed run sees that file and finds its source gone, and the
// next run must delete the copy.
func TestSyncModelWithUnrecordedCopy(t *testing.T) {
	t.Parallel()
	for _, seed := range []uint64{1909, 6357, 6590, 16469} {
		playSeed(t, seed, func(r *randomCase) { newModelCase(r).play() })
	}
}

// The first run with --delete asks about foreign files, and fails a file that needs the deletion of an old copy. Once
// the user has acknowledged the foreign files, the next run must complete.
func TestSyncModelWithExtraFilesAndBlockedCopy(t *testing.T) {
	t.Parallel()
	playSeed(t, 1329, func(r *randomCase) { newModelCase(r).play() })
}

// playCases plays random cases, and returns their number.
func playCases(t *testing.T, play func(*randomCase)) int {
	cases := speedtest.Cases(t, 4, 100, speedtest.Sample(20_000))
	t.Run("cases", func(t *testing.T) {
		const groups = 4
		seeds := slices.Collect(seedtest.Seeds(cases))
		for group := range slices.Chunk(seeds, max(cases/groups, 1)) {
			t.Run(fmt.Sprint("from ", group[0]), func(t *testing.T) {
				t.Parallel()
				for _, seed := range group {
					playSeed(t, seed, play)
				}
			})
		}
	})
	return cases
}

func playSeed(t *testing.T, seed uint64, play func(*randomCase)) {
	systemtest.InBubble(t, 1, func(b *systemtest.Bubble) {
		faulttest.AllowMisses(b.T)                       // one case need not have every fault, so the tests with many cases check their totals
		b.Cleanup(func() { systemtest.Pass(time.Hour) }) // a late dead letter starts a timer of the actor library
		play(&randomCase{Bubble: b, seed: seed, random: rand.New(rand.NewPCG(seed, 0)), stores: rand.New(rand.NewPCG(seed, 1))})
	})
}

// life is the time from the start of a node to its death.
type life struct {
	// steps counts the calls to stores and servers that are left; the last one is executed if lands is set.
	steps atomic.Int64
	lands bool
	died  chan struct{}
	// around, unless it is nil, makes the calls to servers.
	around func(ctx context.Context, do func() error) error
}

// next counts a step, and reports whether the step is executed and whether the node learns its result.
func (l *life) next() (executed, survives bool) {
	left := l.steps.Add(-1)
	if left == 0 {
		close(l.died)
	}
	return left > 0 || (left == 0 && l.lands), left > 0
}

// step calls do, unless the node is dead. A dead node waits until it is removed.
func (l *life) step(ctx context.Context, do func() error) (err error) {
	executed, survives := l.next()
	switch {
	case executed && l.around != nil:
		err = l.around(ctx, do)
	case executed:
		err = do()
	}
	if !survives {
		<-ctx.Done()
		return errcode.Errorf(errcode.Connect, "the node is dead")
	}
	return err
}

// randomCase has the choices and the history of one case.
type randomCase struct {
	*systemtest.Bubble
	seed   uint64
	random *rand.Rand
	stores *rand.Rand
	onlyS3 bool
	story  []string
}

// modelCase is one sync with its history.
type modelCase struct {
	*randomCase
	from, to modelPlace
	faults   *sourceFaults
	local    *file.Backend
	options  modelOptions
	owners   map[string]authorship
	// unfinished is set from a command that has not succeeded until the next success.
	unfinished          bool
	commands, successes int64
}

func newModelCase(b *randomCase) *modelCase {
	c := &modelCase{randomCase: b, faults: &sourceFaults{}, owners: map[string]authorship{}}
	var err error
	if c.local, err = file.New(file.Config{Buffers: backend.NewBufferPool(64 << 20)}); err != nil {
		b.Fatal(err)
	}
	fake := s3test.NewServer(b.T)
	place := func(kind, name string, faults *sourceFaults) modelPlace {
		switch kind {
		case "file":
			return localPlace{b.T, b.TempDir()}
		case "s3":
			return bucketPlace{b.T, fake, "bucket-" + name + "/", c.faults}
		case "az", "gs":
			return storePlace{accounttest.New(kind, "bucket-"+name), "bucket-" + name, c.faults}
		}
		p := &serverPlace{scheme: kind, host: name + ".example", faults: faults, nodes: map[string]*serverFile{}}
		p.etags = kind == "https" || kind == "webdav"
		p.keepsTimes = kind != "webdav"
		if name == "to" {
			p.hidesDots = kind == "webdav"
			p.ignoresCase = !p.hidesDots && c.chance(3)
		}
		return p
	}
	c.from = place(pick(c, "file", c.objectStore(), "sftp", "sftp", "https", "https"), "from", c.faults)
	c.to = place(pick(c, "file", c.objectStore(), "sftp", "sftp", "ftp", "webdav"), "to", &sourceFaults{})
	c.tell("from %s to %s %+v", c.from.url(), c.to.url(), c.ignoresCase())
	return c
}

func pick[T any](c interface{ below(int) int }, values ...T) T { return values[c.below(len(values))] }

// objectStore returns the scheme of an object store. It has its own random numbers, so that a new store does not
// change the history of a seed.
func (c *randomCase) objectStore() string {
	if c.onlyS3 {
		return "s3"
	}
	schemes := append([]string{"s3"}, accounttest.Schemes...)
	return schemes[c.stores.IntN(len(schemes))]
}

func (c *randomCase) below(n int) int { return c.random.IntN(n) }

func (c *randomCase) chance(oneIn int) bool { return c.random.IntN(oneIn) == 0 }

func (c *modelCase) ignoresCase() bool {
	server, ok := c.to.(*serverPlace)
	return ok && server.ignoresCase
}

func (c *randomCase) tell(format string, args ...any) {
	c.story = append(c.story, fmt.Sprintf(format, args...))
}

func (c *randomCase) fail(format string, args ...any) {
	c.Fatalf("GODWIT_TEST_SEED=%d: %s\n%s", c.seed, fmt.Sprintf(format, args...), strings.Join(c.story, "\n"))
}

func (c *modelCase) play() {
	c.chooseOptions()
	for range 2 + c.random.IntN(5) {
		c.from.put(c.path(), c.content())
	}
	const rounds = 5
	for round := 1; round <= rounds; round++ {
		for range c.random.IntN(5) {
			c.changeSource()
		}
		if c.chance(3) {
			c.changeDestination()
		}
		if c.chance(5) {
			c.chooseOptions()
		}
		c.command(round == rounds)
		systemtest.Pass(pick(c, 0, 0, 3*time.Second, 2*time.Minute))
	}
}

func (c *modelCase) chooseOptions() {
	c.options = modelOptions{
		delete:   pick(c, "", plan.DeleteOwn, plan.DeleteOwn, plan.DeleteAll),
		exclude:  pick(c, "", "", "*.gz", "/logs/**.gz", "[[:digit:]]"),
		skip:     c.chance(10),
		checksum: c.chance(10),
	}
}

// path returns a path. Few of its names are used both for files and for folders.
func (c *modelCase) path() string {
	folder := pick(c, "", "", "", "logs/", "logs/7/", "d ü/", "a.d/.git/")
	if c.chance(12) {
		return folder + pick(c, "logs", "a/b")
	}
	return folder + pick(c, "a", "a b", "x.gz", "y.gz", ".hidden", "Photo", "7.txt", "é%41#?", "+&=")
}

// content returns a text that often has the size of another one.
func (c *modelCase) content() string {
	return fmt.Sprintf("%08x", c.random.Uint32()) + pick(c, "", "", "+")
}

// existing returns one of the files of a place, or another path if there is none.
func (c *modelCase) existing(p modelPlace) string {
	if all := slices.Sorted(maps.Keys(p.files())); len(all) > 0 {
		return pick(c, all...)
	}
	return c.path()
}

func (c *modelCase) changeSource() {
	all := c.from.files()
	path := c.existing(c.from)
	switch c.random.IntN(7) {
	case 0, 1:
		c.from.put(c.path(), c.content())
	case 2, 3:
		c.from.put(path, c.content())
	case 4, 5:
		c.from.remove(path)
	default: // the case of a file or a folder changes
		top, _, _ := strings.Cut(path, "/")
		for _, old := range slices.Sorted(maps.Keys(all)) {
			if old == top || strings.HasPrefix(old, top+"/") {
				c.from.remove(old)
				c.from.put(strings.ToUpper(top)+old[len(top):], all[old])
			}
		}
	}
}

func (c *modelCase) changeDestination() {
	// A change within the second of a copy can only be found on servers that tell their time.
	systemtest.Pass(2 * time.Second)
	before := c.to.files()
	switch c.random.IntN(3) {
	case 0:
		c.to.put(c.path(), c.content())
	case 1:
		c.to.put(c.existing(c.to), c.content())
	default:
		c.to.remove(c.existing(c.to))
	}
	for path, content := range c.to.files() {
		if content != before[path] {
			c.owners[path] = foreign
			if c.unfinished {
				c.owners[path] = either
			}
		}
	}
	systemtest.Pass(2 * time.Second)
}

// chooseFaults lets the source fail in one way, or not at all.
func (c *modelCase) chooseFaults(none bool) {
	f := c.faults
	path := c.existing(c.from)
	f.set(func() {
		f.failures = 0
		f.refused = ""
		f.unmounts = false
		f.unmounted = false
		switch kind := c.random.IntN(12); {
		case none:
		case kind < 2:
			f.unlistable = path[:strings.LastIndexByte(path, '/')+1]
			f.failures = pick(c, 1, 4, 1000)
		case kind == 2:
			f.refused = path
		case kind == 3:
			_, onServer := c.from.(*serverPlace)
			f.unmounts = onServer && !c.unfinished
		}
		c.tell("faults: %d of %q, refused %q, unmounts %t", f.failures, f.unlistable, f.refused, f.unmounts)
	})
}

// command runs one command, and compares its result with the model. The last one has no faults.
func (c *modelCase) command(last bool) {
	source := c.from.files()
	before := c.to.files()
	dry := !last && c.chance(8)
	steps := int64(1 << 60)
	if !last && c.chance(3) {
		steps = 1 + c.random.Int64N(90)
	}
	c.tell("\nat %s with %+v, dry %t, death at step %d\nsource      %q\ndestination %q\nowners %v", time.Now().Format("15:04:05.0"), c.options, dry, steps, source, before, c.owners)
	c.chooseFaults(last)
	run := c.execute(dry, steps)
	after := c.to.files()
	c.tell("result      %q\n%s %s %v %v %v", after, run.Status, run.Reason, run.Err, run.Counts, run.FolderErrors)
	c.commands++

	want, optional := model(c.options, source, before, c.owners)
	if dry {
		want = before
		optional = nil
	}
	for path := range before {
		if _, exists := after[path]; !exists && want[path] != "" && !optional[path] {
			c.fail("%q was deleted", path)
		}
	}
	for path, content := range after {
		if content != before[path] && content != want[path] {
			c.fail("%q was written with %q", path, content)
		}
		c.updateOwner(path, content != before[path], content == source[path] && !dry, run.Status)
	}
	switch succeeded := run.Status == syncs.StatusSucceeded; {
	case dry:
	case succeeded:
		maps.DeleteFunc(want, func(path, _ string) bool { return optional[path] && after[path] == "" })
		maps.DeleteFunc(after, func(path, _ string) bool { return want[path] == "" && c.hides(path) && c.owners[path] != own })
		if !maps.Equal(after, want) {
			c.fail("the command has succeeded, but the destination should have %q", want)
		}
		c.successes++
		c.unfinished = false
	case last && !c.hasClash(want) && !c.hasClash(source) && !c.mayHaveLeftFolder(before, source):
		// A clash excuses a failure only if both files must stay, or if the source has both names. Even
		// a folder of excluded files keeps its spelling at the destination.
		c.fail("the command has failed without a fault")
	default:
		c.unfinished = true
	}
}

// mayHaveLeftFolder reports whether an unfinished run may have emptied a folder without removing it,
// and the source now spells that folder differently. No later run removes it.
func (c *modelCase) mayHaveLeftFolder(destination, source files) bool {
	all := files{}
	maps.Copy(all, destination)
	maps.Copy(all, source)
	return c.unfinished && c.ignoresCase() && c.hasClash(all)
}

// hides reports whether listings of the destination omit a path.
func (c *modelCase) hides(path string) bool {
	server, ok := c.to.(*serverPlace)
	return ok && server.hidesDots && strings.Contains("/"+path, "/.")
}

// updateOwner notes whose file a path is after a command.
func (c *modelCase) updateOwner(path string, written, equal bool, status syncs.Status) {
	switch adoptable := equal && !modelPatterns[c.options.exclude](path); {
	case written && status == "" && (c.hides(path) || c.options.skip || c.unfinished):
		// Without proof that the dead node has written the file, it is kept. A resumed run may write
		// another size than it has planned.
		c.owners[path] = either
	case written, adoptable && status == syncs.StatusSucceeded && !c.options.skip:
		c.owners[path] = own
	case adoptable && c.owners[path] == foreign:
		c.owners[path] = either
	}
}

// hasClash reports whether the destination cannot have all the paths at the same time.
func (c *modelCase) hasClash(all files) bool {
	spelled := map[string]string{}
	for path := range all {
		for end := range len(path) + 1 {
			if end < len(path) && path[end] != '/' {
				continue
			}
			key := path[:end]
			name := path[:min(end+1, len(path))]
			if c.ignoresCase() {
				key = strings.ToLower(key)
			}
			spelled[key] = cmp.Or(spelled[key], name)
			if spelled[key] != name {
				return true
			}
		}
	}
	return false
}

// execute starts a node as a command does, and returns the run that the command waits for. Its status is
// empty if the node has died.
func (c *modelCase) execute(dry bool, steps int64) syncs.Run {
	l := &life{lands: c.chance(2), died: make(chan struct{})}
	l.steps.Store(1 << 60)
	sys := c.start(l)
	defer sys.Abandon()
	l.steps.Store(steps)
	ctx, cancel := context.WithTimeout(c.Context(), time.Hour)
	defer cancel()
	go func() {
		select {
		case <-l.died:
			cancel()
		case <-ctx.Done():
		}
	}()
	state, err := sys.Syncs().Create(ctx, c.settings(dry), true, true)
	var number int64
	if err == nil {
		number = state.Requested().Number
	}
	acknowledgments := 0
	for approved := false; err == nil; state, err = sys.Syncs().Get(ctx, "s") {
		run := state.Numbered(number)
		switch {
		case !dry && strings.Contains(run.Reason, "'godwit sync ack s'"): // the user keeps the foreign files
			// An acknowledgment that precedes the run's notifications has no effect, so it may take several.
			acknowledgments++
			if acknowledgments > 10 {
				c.fail("the sync keeps asking: %s", run.Reason)
			}
			if _, err = sys.Syncs().Acknowledge(ctx, "s", 0); err == nil {
				state, err = sys.Syncs().Create(ctx, c.settings(dry), true, true)
			}
			if err == nil {
				number = state.Requested().Number
			}
		case run.Status == syncs.StatusHeld && !approved && !c.faults.unmounts:
			approved = true
			if state, err = sys.Syncs().Approve(ctx, "s", number); err == nil {
				number = state.Requested().Number
			}
		case run.Status.Ended():
			return *run
		}
		systemtest.Pass(300 * time.Millisecond)
	}
	if l.steps.Load() > 0 {
		c.fail("the command has ended with %v", err)
	}
	return syncs.Run{}
}

// start starts a node whose calls to the state store and to servers count as steps of its life.
func (c *modelCase) start(l *life) *actors.System {
	backends := &backend.Resolver{}
	backends.Register(c.local.Bind, "file")
	from := c.from.backend(l)
	to := c.to.backend(l)
	backends.Register(func(at backend.Location, _ backend.Guard) (backend.Backend, error) {
		if strings.HasPrefix(at.URL(), c.from.url()) {
			return from, nil
		}
		return to, nil
	}, "s3", "az", "gs", "sftp", "ftp", "https", "webdav")
	c.Config = func(cfg *actors.Config) {
		cfg.Backends = backends
		cfg.OnDemand = true
		systemtest.RareRenewals(cfg)
	}
	c.Hook = func(storagetest.Call) storagetest.Fault {
		if executed, survives := l.next(); !survives {
			return storagetest.Fault{Kind: storage.ErrUnknown, Executed: executed}
		}
		return storagetest.Fault{}
	}
	return c.Node()
}

func (c *modelCase) settings(dry bool) *plan.Spec {
	spec := plan.Spec{Name: "s", Delete: c.options.delete, DryRun: dry}
	spec.Template = request.Spec{Source: place.EndAt(c.from.url()), Destination: place.EndAt(c.to.url()), Retries: 2}
	if c.options.exclude != "" {
		spec.Filter.Exclude = []string{c.options.exclude}
	}
	if c.options.skip {
		spec.IfExists = request.IfExistsSkip
	}
	if c.options.checksum {
		spec.Compare = plan.CompareChecksum
	}
	spec, invalid := plan.Normalize(spec)
	if invalid != nil {
		c.Fatalf("Normalize of the drawn sync: %v", invalid)
	}
	return &spec
}
