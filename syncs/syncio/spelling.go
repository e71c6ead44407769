package syncio

import (
	"context"
	"path"
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"godwit/storage/backend"
	"godwit/syncs/filter"
	"godwit/syncs/plan"
	"godwit/transfer/errcode"
)

// checkSpelling returns an error if the destination file has a differently spelled name that the destination treats as
// equal, as on file systems that ignore case or Unicode normalization.
func (p *pair) checkSpelling(ctx context.Context, path string) error {
	x := p.destination
	if x.Scheme.HasBuckets() || !x.mayHaveAlias(ctx, path) {
		return nil
	}
	exact, other, err := x.spellings(ctx, path)
	if err != nil || exact || (!other && p.rules.MayHide(path)) {
		return err
	}
	return errOtherSpelling("name")
}

// isWantedAsAlias reports whether a file about to be deleted may be the copy of a source file with a different
// spelling. [pair.checkSpelling] cannot rule that out for a file that listings omit.
func (d *deleter) isWantedAsAlias(ctx context.Context, path string) (bool, error) {
	x := d.destination
	if x.Scheme.HasBuckets() || !d.rules.MayHide(path) {
		return false, nil
	}
	// Test whether the destination ignores case by flipping the case of the last letter. The source's spelling is not a
	// reliable test, because a case-sensitive destination may also have a file with that name.
	if v, err := x.Stat(ctx, flipLastLetter(path)); err != nil || v == nil {
		return false, err
	}
	if listed, _, err := x.spellings(ctx, path); err != nil || listed {
		return false, err
	}
	_, wanted, err := d.source.spellings(ctx, path)
	return wanted, err
}

// spellings reports whether the listing has a file with exactly this path, and whether it has one with a different
// spelling.
func (x *side) spellings(ctx context.Context, file string) (exact, other bool, err error) {
	folded := filter.Fold(file)
	opts := x.ListOptions()
	opts.Skip = func(path string) bool {
		if strings.HasSuffix(path, "/") {
			return !strings.HasPrefix(folded, filter.Fold(path))
		}
		return filter.Fold(path) != folded
	}
	for info, err := range x.Lister.List(ctx, x.Root, opts) {
		if err != nil {
			return false, false, err
		}
		exact = exact || info.Path == file
		other = other || info.Path != file
	}
	return exact, other, nil
}

// lockSpellings waits until no other spelling of path is being written to a file server. On many servers a rename
// overwrites, so "A" and "a" could both find their name free, and one would replace the other.
func (x *side) lockSpellings(path string) (unlock func()) {
	if !x.Scheme.ServesFiles() {
		return func() {}
	}
	folded := filter.Fold(path)
	done := make(chan struct{})
	for {
		other, taken := x.writing.LoadOrStore(folded, done)
		if !taken {
			break
		}
		<-other.(chan struct{}) // that write stops when the run does, at the latest
	}
	return func() {
		x.writing.Delete(folded)
		close(done)
	}
}

func errOtherSpelling(what string) error {
	return plan.InTheWay(errcode.NameCollision, "name conflicts with a destination "+what+" that differs only in case or Unicode normalization")
}

// checkFolderSpelling returns an error if the destination would put a new file into a folder with a different spelling.
// The next listing would then show the file under a path that does not exist at the source.
func (p *preparer) checkFolderSpelling(ctx context.Context, e *plan.Entry) error {
	x := p.destination
	if x.Scheme.HasBuckets() || e.Destination != nil {
		return nil
	}
	// Check from the innermost folder outward, so that concurrent copies check different folders in parallel. Starting
	// at the root, they would all wait for one round trip per level.
	for _, folder := range slices.Backward(slices.Collect(foldersOf(e.Path))) {
		if err := x.spelled.do(ctx, folder, func() error { return x.checkFolder(ctx, folder) }); err != nil {
			return err
		}
	}
	return nil
}

// checkFolder checks the spelling of the last element of a folder's path.
func (x *side) checkFolder(ctx context.Context, folder string) error {
	if err := x.createFirstSpelling(ctx, folder); err != nil {
		return err
	}
	parent, name := path.Split(strings.TrimSuffix(folder, "/"))
	ignored := slices.ContainsFunc(otherSpellings(name), func(other string) bool { return x.hasUnlikelyFolder(ctx, parent+other) })
	if !ignored || !x.HasFolder(ctx, parent+name) {
		return nil
	}
	folded := filter.Fold(name + "/")
	opts := backend.ListOptions{Skip: func(entry string) bool { return filter.Fold(entry) != folded }}
	var collision error
	for info, err := range x.Lister.List(ctx, x.At(parent), opts) {
		switch {
		case err != nil:
			return err
		case info.Path == name+"/":
			return nil
		}
		collision = errOtherSpelling("folder")
	}
	return collision
}

// createFirstSpelling creates a folder on the server if it was checked earlier with different case, using that earlier
// spelling. Otherwise, files in "Docs" and "docs" that are copied concurrently would both pass the conflict check,
// since neither folder exists yet.
func (x *side) createFirstSpelling(ctx context.Context, folder string) error {
	creator, ok := x.Backend.(backend.FolderCreator)
	if !ok || x.Local != nil || x.clonesFolders { // these folders need the modes of their sources
		return nil
	}
	parent, name := path.Split(strings.TrimSuffix(folder, "/"))
	first, _ := x.firstSpellings.LoadOrStore(parent+filter.Fold(name), folder)
	if first == folder {
		return nil
	}
	return creator.CreateFolders(ctx, x.At(first.(string)))
}

// hasUnlikelyFolder is like HasFolder, but is optimized for a path that probably does not exist. Over SFTP it tries a
// stat first, because a failed listing is retried with exclusive use of a session, which delays other files.
func (x *side) hasUnlikelyFolder(ctx context.Context, path string) bool {
	if x.Scheme.SSH {
		if _, err := x.Describe(ctx, path); backend.IsMissing(err) {
			return false
		}
	}
	return x.HasFolder(ctx, path)
}

// otherSpellings returns variants of name in a different case and in a different normalization form, if they exist.
func otherSpellings(name string) (others []string) {
	for _, forms := range [][]string{
		{strings.ToUpper(name), strings.ToLower(name)},
		{norm.NFC.String(name), norm.NFD.String(name)},
	} {
		if i := slices.IndexFunc(forms, func(form string) bool { return form != name }); i >= 0 {
			others = append(others, forms[i])
		}
	}
	return others
}

// mayHaveAlias reports whether the destination may resolve a different spelling of path.
func (x *side) mayHaveAlias(ctx context.Context, path string) bool {
	if strings.ContainsFunc(path, func(r rune) bool { return r > unicode.MaxASCII }) {
		return true
	}
	return slices.ContainsFunc(otherSpellings(path), func(other string) bool {
		v, err := x.Stat(ctx, other)
		return err != nil || v != nil
	})
}

// flipLastLetter changes the case of the last letter of a path.
func flipLastLetter(path string) string {
	runes := []rune(path)
	for i, r := range slices.Backward(runes) {
		if unicode.IsUpper(r) {
			runes[i] = unicode.ToLower(r)
		} else {
			runes[i] = unicode.ToUpper(r)
		}
		if runes[i] != r {
			break
		}
	}
	return string(runes)
}
