package chaos

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	mathrand "math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/cespare/xxhash/v2"

	"godwit/chaos/history"
	"godwit/storage/backend/webtest"
	"godwit/syncs/plan"
)

// Files with special roles. They sort before all other files, so a run processes them first.
const (
	// fleetingFile is the name prefix of files that are removed from the source as soon as they are copied.
	fleetingFile = "0-fleeting-"
	// hotFile is rewritten by every change.
	hotFile = "1-hot"
	// largeFile is large enough to be copied as a separate transfer.
	largeFile = "2-large"
	// failingFile does not match its declared checksum. steadyFile matches and never changes; it is needed because a
	// sync rejects a checksum list that matches no file.
	failingFile = "3-failing"
	steadyFile  = "4-steady"
)

// minGrowth is the minimum number of files that a change adds.
const minGrowth = 2

// mixTree changes the source of a sync, and reads its destination. Only one goroutine may use it.
type mixTree struct {
	// id is the qualified name of the sync.
	id       string
	from, to mixEnd
	dice     *mathrand.Rand
	rec      *history.Recorder
	large    bool

	version int
	// files lists the regular source files, and gone lists recently removed ones.
	files, gone []string
	failing     bool
	// read caches the versions of the files found at the destination.
	read map[string]readFile
}

// readFile is a cached file version, valid while the stamp is unchanged.
type readFile struct {
	stamp   string
	version int
}

// content returns the content of the given version of a file. All versions have the same size, and the content is
// unique to the file and the sync.
func (t *mixTree) content(path string, version int) webtest.Content {
	seed := xxhash.Sum64String(t.id + "/" + path)
	size := 64 + int64(seed%2000)
	if path == largeFile {
		size += plan.LargeFile
	}
	return webtest.Content{Seed: seed, Generation: uint64(version), Size: size}
}

// checksums returns the checksums to declare.
func (t *mixTree) checksums() map[string]string {
	return map[string]string{
		steadyFile:  "sha256:" + t.content(steadyFile, 1).SHA256(),
		failingFile: "sha256:" + strings.Repeat("0", 64),
	}
}

// next returns a new change with the next version number.
func (t *mixTree) next() *history.Change {
	t.version++
	c := &history.Change{Sync: t.id, Version: t.version, Written: []string{hotFile}}
	if _, objects := t.to.store.(bucketResults); objects {
		c.Prefix = "results/" + t.to.prefix
	}
	return c
}

func (t *mixTree) newPath(kind string, number int) string {
	return fmt.Sprintf("d%d/e %d/%s%d-%d", t.dice.IntN(4), t.dice.IntN(2), kind, t.version, number)
}

// plant returns the initial change, which creates the given number of regular files.
func (t *mixTree) plant(files int) *history.Change {
	c := t.next()
	for i := range files {
		t.files = append(t.files, t.newPath("f", i))
	}
	c.Written = slices.Concat(c.Written, t.files, []string{steadyFile})
	if t.large {
		c.Written = append(c.Written, largeFile)
	}
	c.Removed = []string{failingFile}
	return c
}

// grow returns a change that removes, rewrites and adds a few files. Some added files reuse the paths of removed ones.
func (t *mixTree) grow() *history.Change {
	c := t.next()
	t.dice.Shuffle(len(t.files), func(i, j int) { t.files[i], t.files[j] = t.files[j], t.files[i] })
	n := minGrowth + t.dice.IntN(2)
	c.Written = append(c.Written, t.files[n:2*n]...)
	c.Removed = slices.Clone(t.files[:n])
	for i := range n {
		t.files[i] = t.newPath("f", i)
	}
	if len(t.gone) > 0 {
		t.files[0] = t.gone[0]
	}
	t.gone = slices.Clone(c.Removed)
	c.Written = append(c.Written, t.files[:n]...)
	if t.large && t.dice.IntN(3) == 0 {
		c.Written = append(c.Written, largeFile)
	}
	if t.dice.IntN(4) == 0 || c.Version == 2 {
		c.Foreign = []string{t.newPath("foreign", 0)}
	}
	if t.failing {
		c.Removed = append(c.Removed, failingFile)
		t.failing = false
	}
	return c
}

// newFiles returns some of the files added by the last call to grow.
func (t *mixTree) newFiles() []string { return t.files[:minGrowth] }

// addFailingFile adds failingFile to a change.
func (t *mixTree) addFailingFile(c *history.Change) {
	c.Failing = []string{failingFile}
	t.failing = true
}

// apply applies a change to the files. Each version deliberately has an earlier modification time than the previous
// one.
func (t *mixTree) apply(c *history.Change) error {
	e := history.Event{At: t.rec.Now(), Change: c}
	modified := time.Now().Add(-time.Duration(c.Version) * time.Hour)
	var err error
	for _, path := range slices.Concat(c.Failing, c.Written) {
		err = errors.Join(err, t.from.store.put(t.from.prefix+path, t.content(path, c.Version), modified))
	}
	for _, path := range c.Foreign {
		err = errors.Join(err, t.to.store.put(t.to.prefix+path, t.content(path, c.Version), modified))
	}
	for _, path := range c.Removed {
		if path == failingFile { // a file with a checksum must exist, but the sync does not select an empty one
			err = errors.Join(err, t.from.store.put(t.from.prefix+path, webtest.Content{}, modified))
			continue
		}
		err = errors.Join(err, t.from.store.remove(t.from.prefix+path))
	}
	e.End = t.rec.Now()
	t.rec.Add(e)
	return err
}

// versionOf reads a file at the destination and returns its version. It returns [history.Damaged] if the file is
// corrupt, and 0 if it does not exist.
func (t *mixTree) versionOf(path string) (int, error) {
	r, size, err := t.to.store.open(t.to.prefix + path)
	if errors.Is(err, fs.ErrNotExist) {
		return 0, nil
	}
	if err != nil {
		return 0, err
	}
	defer r.Close()
	version, wrong := verify(t.content(path, 0), r, size)
	if wrong != "" {
		return history.Damaged, nil
	}
	return version, nil
}

// destination returns the versions of all files at the destination. It rereads only the files that changed.
func (t *mixTree) destination() (map[string]int, error) {
	stamps, err := t.to.store.list(t.to.prefix)
	if err != nil {
		return nil, err
	}
	found := map[string]int{}
	for path, stamp := range stamps {
		if t.read[path].stamp != stamp {
			version, err := t.versionOf(path)
			if err != nil {
				return nil, err
			}
			t.read[path] = readFile{stamp, version}
		}
		found[path] = t.read[path].version
	}
	maps.DeleteFunc(found, func(_ string, version int) bool { return version == 0 })
	return found, nil
}
