package filemove

import (
	"context"
	"fmt"
	"hash/crc32"
	"strings"
	"time"
	"unicode/utf8"

	"godwit/internal/retry"
	"godwit/storage/backend"
	"godwit/transfer/backoff"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

const (
	// maxName is the length in bytes of the longest name that most file systems accept.
	maxName = 255
	// maxNames is how many names are tried for a file that must not replace another.
	maxNames = 100
	// [AwaitRemoval] polls with exponential backoff from firstPause to lastPause.
	firstPause = 100 * time.Millisecond
	lastPause  = 1600 * time.Millisecond
	// The wait for a concurrent move allows baseTimeout for the removal, plus the time to read the file at minReadRate
	// bytes per second, up to maxTimeout.
	baseTimeout = 3 * time.Second
	maxTimeout  = 5 * time.Minute
	minReadRate = 4 << 20
)

// tagOf returns eight hexadecimal digits that identify a file version. It uses only persisted fields, so that every
// node computes the same tag.
func tagOf(v *content.Version) string {
	text := fmt.Appendf(nil, "%d %d %s", v.Size, v.ModTime.Unix(), v.ETag)
	return fmt.Sprintf("%08x", crc32.ChecksumIEEE(text))
}

// asideName returns the temporary name under which a version is compared and removed. Each version has its own name, so
// that a delayed request from a node that no longer owns the move cannot remove a later version. The name has no
// leading dot, because some servers do not list such files.
func asideName(name string, v *content.Version) string {
	return name + ".godwit-" + tagOf(v) + place.AsideSuffix
}

// IsAside reports whether an interrupted removal left a file version under its temporary name.
func IsAside(ctx context.Context, f File, v *content.Version) (bool, error) {
	if _, renames := f.Backend.(backend.Renamer); !renames {
		return false, nil
	}
	now, err := f.sibling(asideName(f.name(), v)).stat(ctx, v.Kind)
	return now != nil, unlessRefusal(err)
}

// Original returns the original path of a file that was set aside under a temporary name, and reports whether path is
// such a file.
func Original(path string) (string, bool) {
	original, _, ok := place.ParseAside(path)
	return original, ok
}

// candidate returns the nth alternative for a name: "report.csv", "report~TAG.csv", "report~TAG-2.csv" and so on. The
// extension is kept so that the same patterns still match the file.
func candidate(name, tag string, n int) string {
	if n == 0 {
		return name
	}
	mark := "~" + tag
	if n > 1 {
		mark += fmt.Sprintf("-%d", n)
	}
	stem := name
	if dot := strings.IndexByte(name[1:], '.') + 1; dot > 0 && len(name)-dot < maxName/2 {
		stem = name[:dot]
		mark += name[dot:]
	}
	for len(stem)+len(mark) > maxName {
		_, last := utf8.DecodeLastRuneInString(stem)
		stem = stem[:len(stem)-last]
	}
	return stem + mark
}

// AwaitRemoval waits for a concurrent move to verify and remove a file that it may have set aside. It returns as soon
// as the file cannot be found.
func AwaitRemoval(ctx context.Context, aside File) {
	start := time.Now()
	for attempt := 1; ; attempt++ {
		now, _ := aside.stat(ctx, content.Regular)
		if now == nil || time.Since(start) >= asideTimeout(now.Size) {
			return
		}
		if retry.Sleep(ctx, backoff.Delay(firstPause, lastPause, attempt)) != nil {
			return
		}
	}
}

// asideTimeout returns how long to wait for a concurrent move of a file of this size.
func asideTimeout(size int64) time.Duration {
	seconds := min(size/minReadRate, int64(maxTimeout/time.Second))
	return min(baseTimeout+time.Duration(seconds)*time.Second, maxTimeout)
}

// Restore renames a file that was set aside back to its original name, or to a name like "report~1a2b3c4d.csv" if that
// is taken. It returns the base name, or "" if the file is gone.
func Restore(ctx context.Context, aside File) (name string, err error) {
	if name, err = restore(ctx, aside, maxNames); name != "" || err != nil {
		return name, err
	}
	// Another call may have restored the file as "report~1a2b3c4d.csv" after the caller listed the folder. Search for
	// all such names, because reporting the file as gone would let the run succeed while the file is still in the
	// source. See TestRestoreFindsAFileUnderALaterSpareName.
	original, tag, _ := place.ParseAside(aside.name())
	spare := map[string]bool{}
	for n := 1; n < maxNames; n++ {
		spare[candidate(original, tag, n)] = true
	}
	name, _, err = aside.parent().find(ctx, spare)
	return name, err
}

// restore renames a file that was set aside to the first free name from candidate, trying up to names alternatives. It
// fails with dest.exists if all are taken, and returns "" if the file is gone.
func restore(ctx context.Context, aside File, names int) (name string, err error) {
	original, tag, ok := place.ParseAside(aside.name())
	renamer, renames := aside.Backend.(backend.Renamer)
	if !ok || !renames {
		return "", errcode.Errorf(errcode.NotRemoved, "failed to restore the original name of %q; rename it manually", aside.name())
	}
	for n := range names {
		name = candidate(original, tag, n)
		err = renamer.Rename(ctx, aside.At, aside.sibling(name).At)
		if !errcode.Has(err, errcode.DestExists) {
			break
		}
	}
	if err == nil {
		return name, nil
	}
	if isTemporary(err) || errcode.Has(err, errcode.DestExists) {
		return "", err
	}
	if now, err := aside.entry(ctx); err == nil && now == nil {
		return "", nil
	}
	return "", refusal(fmt.Sprintf("failed to restore the source, which is now named %q", aside.name()), err)
}
