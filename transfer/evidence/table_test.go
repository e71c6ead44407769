package evidence

import (
	"testing"
	"time"

	"godwit/transfer/content"
)

var (
	then = time.Unix(1e9, 0)
	now  = then.Add(time.Hour)

	crcA = content.CRC64Checksum(1)
	crcB = content.CRC64Checksum(2)
	md5A = content.Checksum{Algorithm: "md5", Digits: "aa"}
	md5B = content.Checksum{Algorithm: "md5", Digits: "bb"}
	shaA = content.Checksum{Algorithm: "sha256", Digits: "aa"}
	shaB = content.Checksum{Algorithm: "sha256", Digits: "bb"}
)

// A trait adds one fact to a file.
type trait func(*File)

// file returns a file of three bytes on a server.
func file(traits ...trait) File {
	f := File{Size: 3}
	for _, add := range traits {
		add(&f)
	}
	return f
}

func local(f *File)       { f.Local = true }
func describable(f *File) { f.Describable = true }
func noRead(f *File)      { f.NoRead = true }
func undated(f *File)     { f.Undated = true }
func longer(f *File)      { f.Size++ }

func has(sum content.Checksum, origin Origin) trait { return func(f *File) { f.Add(sum, origin) } }

func lacks(sum content.Checksum) trait { return func(f *File) { f.Refuted = append(f.Refuted, sum) } }

func read(sums ...content.Checksum) trait {
	return func(f *File) {
		f.Read = true
		for _, sum := range sums {
			f.Add(sum, Computed)
		}
	}
}

func dated(modified time.Time) trait {
	return func(f *File) { f.Time = content.Version{ModTime: modified, Precision: time.Second} }
}

func TestJudge(t *testing.T) {
	var (
		unknown    = Step{}
		equal      = Step{Result: Equal}
		byTime     = Step{Result: EqualByTime}
		different  = Step{Result: Different}
		readSource = Step{Action: Read}
		readCopy   = Step{Action: Read, OnCopy: true}
		hashSource = Step{Action: Hash}
		hashCopy   = Step{Action: Hash, OnCopy: true}
		testSource = Step{Action: Read, Test: md5A}
		testCopy   = Step{Action: Read, OnCopy: true, Test: md5A}
		askCopy    = Step{Action: Describe, OnCopy: true}
	)
	zeros := content.TagChecksum("00000000000000000000000000000000")
	old := dated(then)
	for _, c := range []struct {
		name         string
		source, copy File
		withinStore  bool
		// want has the steps for Likely, Proof, Bytes and Digest.
		want [4]Step
	}{
		{"other size", file(), file(longer), false, [4]Step{different, different, different, different}},
		{"same size", file(), file(), false, [4]Step{readCopy, readCopy, readCopy, hashCopy}},
		{"same time", file(old), file(old), false, [4]Step{byTime, readCopy, readCopy, hashCopy}},
		{"time of the upload", file(old), file(old, undated), false, [4]Step{readCopy, readCopy, readCopy, hashCopy}},
		{"time beside a checksum", file(old), file(old, has(md5A, Tag)), false, [4]Step{testSource, testSource, readCopy, hashCopy}},
		{"time after a false tag", file(old, local, read(crcA), lacks(md5A)), file(old), false, [4]Step{byTime, readCopy, readCopy, hashCopy}},
		{"what was sent", file(has(crcA, Computed), noRead), file(), false, [4]Step{readCopy, readCopy, unknown, unknown}},
		{"write-only", file(has(crcA, Computed)), file(noRead), false, [4]Step{unknown, unknown, unknown, unknown}},
		{"bucket not asked", file(has(crcA, Computed)), file(describable), false, [4]Step{askCopy, askCopy, readCopy, hashCopy}},
		{"equal checksums", file(has(crcA, Computed)), file(has(crcA, Computed)), false, [4]Step{equal, equal, readCopy, hashCopy}},
		{"other checksums", file(has(crcA, Computed)), file(has(crcB, Computed)), false, [4]Step{different, different, readCopy, hashCopy}},
		{
			"checksums overrule tags", file(has(md5A, Tag), has(crcA, Computed)), file(has(md5A, Tag), has(crcB, Computed)), true,
			[4]Step{different, different, readCopy, hashCopy},
		},
		{"equal tags", file(has(md5A, Tag)), file(has(md5A, Tag)), false, [4]Step{equal, testSource, readCopy, hashCopy}},
		{"equal tags in one store", file(has(md5A, Tag)), file(has(md5A, Tag)), true, [4]Step{equal, equal, readCopy, hashCopy}},
		{"tags of zeros", file(has(zeros, Tag)), file(has(zeros, Tag)), true, [4]Step{readCopy, readCopy, readCopy, hashCopy}},
		{"other tags", file(has(md5B, Tag)), file(has(md5A, Tag)), false, [4]Step{testSource, testSource, readCopy, hashCopy}},
		{"listed tag", file(local), file(has(md5A, Tag), describable), false, [4]Step{testSource, testSource, readCopy, hashCopy}},
		{"listed tag of the source", file(has(md5A, Tag), describable), file(local), false, [4]Step{testCopy, testCopy, readCopy, hashCopy}},
		{"tag confirmed", file(local, read(crcA, md5A)), file(has(md5A, Tag)), false, [4]Step{equal, equal, readCopy, hashCopy}},
		{"tag refuted", file(local, read(crcA), lacks(md5A)), file(has(md5A, Tag)), false, [4]Step{readCopy, readCopy, readCopy, hashCopy}},
		{"checksum refuted", file(has(shaA, Computed)), file(read(crcA), lacks(shaA)), false, [4]Step{different, different, readSource, hashCopy}},
		{"stored by a writer", file(local), file(has(md5A, Stored)), false, [4]Step{testSource, readCopy, readCopy, hashCopy}},
		{"noted, same time", file(local, old), file(has(md5A, Noted), old), false, [4]Step{testSource, readCopy, readCopy, hashCopy}},
		{"noted, other time", file(local, old), file(has(md5A, Noted)), false, [4]Step{readCopy, readCopy, readCopy, hashCopy}},
		{"the decisive read", file(has(crcA, Computed)), file(has(md5A, Tag)), false, [4]Step{readCopy, readCopy, readCopy, hashCopy}},
		{"a read in vain", file(noRead), file(local), false, [4]Step{unknown, unknown, unknown, unknown}},
		{"copy read", file(), file(read(crcA, shaA)), false, [4]Step{readSource, readSource, readSource, hashSource}},
		{"both read", file(read(crcA, shaA)), file(read(crcA, shaA)), false, [4]Step{equal, equal, equal, equal}},
		{"both read, different", file(read(crcA, shaA)), file(read(crcB, shaB)), false, [4]Step{different, different, different, different}},
	} {
		for need, want := range c.want {
			q := Question{Need: Strength(need), Source: c.source, Copy: c.copy, Now: now, WithinStore: c.withinStore}
			if got := Judge(&q); got != want {
				t.Errorf("%s, strength %d: got %+v, want %+v", c.name, need, got, want)
			}
		}
	}
}

func TestTimesCountOnlyOnRequest(t *testing.T) {
	q := Question{Source: file(dated(then)), Copy: file(dated(then))}
	if got := Judge(&q); got.Action != Read {
		t.Errorf("got %+v", got)
	}
}

func TestTimeShowsCopy(t *testing.T) {
	now := now.AddDate(25, 0, 0)
	for name, c := range map[string]struct {
		modified time.Time
		// set means that one file got its time after it was written.
		set, want bool
	}{
		"set":                      {then, true, true},
		"written in one tick":      {then, false, false},
		"recent":                   {now.Add(-time.Second), true, false},
		"1970":                     {time.Unix(0, 0), true, false},
		"1970 in the Nix store":    {time.Unix(1, 0), true, false},
		"1970 in another timezone": {time.Unix(-3600, 0), true, false},
		"1980 in a ZIP archive":    {time.Date(1980, 1, 1, 8, 0, 0, 0, time.UTC), true, false},
		"npm":                      {time.Unix(499162500, 0), true, false},
		"Cargo":                    {time.Unix(1153704088, 0), true, false},
		"Bazel, in India":          {time.Date(2009, 12, 31, 18, 30, 0, 0, time.UTC), true, false},
		"Python wheel":             {time.Date(2020, 2, 2, 0, 0, 0, 0, time.UTC), true, false},
	} {
		a := content.Version{ModTime: c.modified, Changed: c.modified, Precision: time.Nanosecond}
		b := a
		if c.set {
			b.Changed = now
		}
		if got := TimeShowsCopy(&a, &b, now); got != c.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}

func TestBudget(t *testing.T) {
	var (
		unknown    = Step{}
		readSource = Step{Action: Read}
		readCopy   = Step{Action: Read, OnCopy: true}
		testCopy   = Step{Action: Read, OnCopy: true, Test: md5A}
	)
	for _, c := range []struct {
		name         string
		source, copy File
		// want has the steps for ReadAnything, ReadSource and ReadLocal.
		want [3]Step
	}{
		{"two local files", file(local), file(local), [3]Step{readCopy, readCopy, readCopy}},
		{"source on a server", file(), file(local), [3]Step{readCopy, readCopy, unknown}},
		{"copy on a server", file(local), file(), [3]Step{readCopy, unknown, unknown}},
		{"recorded copy", file(), file(has(crcA, Computed)), [3]Step{readSource, readSource, unknown}},
		{"tag of the source", file(has(md5A, Tag)), file(local), [3]Step{testCopy, testCopy, testCopy}},
		{"tag refuted", file(has(md5A, Tag)), file(local, read(crcA), lacks(md5A)), [3]Step{readSource, unknown, unknown}},
	} {
		for budget, want := range c.want {
			q := Question{Need: Likely, Budget: Budget(budget), Source: c.source, Copy: c.copy}
			if got := Judge(&q); got != want {
				t.Errorf("%s, budget %d: got %+v, want %+v", c.name, budget, got, want)
			}
		}
	}
}
