package evidence

import (
	"slices"

	"godwit/transfer/content"
)

// table lists the kinds of evidence, cheapest first. The first row that applies determines the step.
var table = []struct {
	// upTo is the highest Strength for which the row's evidence is sufficient.
	upTo Strength
	// apply tries this kind of evidence. It returns the result or the next action, or the zero Step if the evidence is
	// not available.
	apply func(*Question) Step
}{
	{Digest, compareSizes},
	{Proof, compareComputedSums},
	{Proof, compareWithContent},
	{Proof, readLocalFile},
	{Proof, describeFiles},
	{Proof, compareReportedSums},
	{Likely, compareTimes},
	{Proof, readOneFile},
	{Digest, readBothFiles},
}

// Judge returns the result for q, or the next action needed to reach one.
func Judge(q *Question) Step {
	for _, row := range table {
		if q.Need > row.upTo {
			continue
		}
		if step := row.apply(q); step != (Step{}) {
			return step
		}
	}
	return Step{}
}

func equalIf(equal bool) Step {
	if equal {
		return Step{Result: Equal}
	}
	return Step{Result: Different}
}

// files returns the two files being compared, with the copy first.
func (q *Question) files() [2]*File { return [2]*File{&q.Copy, &q.Source} }

func (q *Question) other(f *File) *File {
	if f == &q.Copy {
		return &q.Source
	}
	return &q.Copy
}

func (q *Question) do(action Action, f *File) Step { return Step{Action: action, OnCopy: f == &q.Copy} }

// mayRead reports whether a file can be read within the budget.
func (q *Question) mayRead(f *File) bool {
	switch {
	case f.NoRead:
		return false
	case f.Local, q.Budget == ReadAnything:
		return true
	}
	// If the copy does not match a checksum that the source reports, the files most likely differ. Downloading the
	// source to confirm this would cost as much as copying it, and the copy would then download it again. See "tag
	// refuted" in TestBudget.
	return q.Budget == ReadSource && f == &q.Source && len(q.Copy.Refuted) == 0
}

// sums returns the file's checksums that are acceptable for the question, most reliable first.
func (q *Question) sums(f *File) []Sum {
	return slices.DeleteFunc(slices.Clone(f.Sums), func(s Sum) bool {
		switch s.Origin {
		// Any writer can set a stored checksum, so it may not match the content. If it were accepted as proof, a move
		// could remove its source even though the copy differs. Accept it only at the Likely level or with
		// [Question.WithinStore]. See "stored by a writer" in TestJudge.
		case Stored:
			return q.Need > Likely && !q.WithinStore
		// An MD5 in user metadata goes stale if another program changes the content but keeps the metadata. A sync
		// would then treat the changed object as a copy and never repair it. Such a change updates the object's time,
		// so the MD5 counts only if both files have the same time, and never as proof. See "noted, other time" in
		// TestJudge.
		case Noted:
			return q.Need > Likely || !q.haveSameTime()
		}
		return false
	})
}

func (q *Question) haveSameTime() bool {
	return q.Source.Time.SameTime(&q.Copy.Time) && !q.Copy.Undated
}

// compareSizes returns Different if both sizes are known and differ. Equal sizes are inconclusive.
func compareSizes(q *Question) Step {
	if content.SizesDiffer(q.Source.Size, q.Copy.Size) {
		return Step{Result: Different}
	}
	return Step{}
}

// compareComputedSums returns a result if both files have a computed checksum in the same algorithm.
func compareComputedSums(q *Question) Step {
	for _, sum := range q.Source.Sums {
		if other, ok := q.Copy.computed(sum.Algorithm); ok && sum.Origin == Computed {
			return equalIf(sum.Checksum == other)
		}
	}
	return Step{}
}

// compareWithContent checks the content of a file that was already read against the other file's checksums. A match
// with any of them means that the files are equal. A mismatch means that they differ only if the checksum is known to
// have been computed from the content.
func compareWithContent(q *Question) Step {
	for _, f := range q.files() {
		for _, sum := range q.sums(q.other(f)) {
			if own, ok := f.computed(sum.Algorithm); ok && own == sum.Checksum {
				return Step{Result: Equal}
			}
			if sum.Origin == Computed && slices.Contains(f.Refuted, sum.Checksum) {
				return Step{Result: Different}
			}
		}
	}
	return Step{}
}

// readLocalFile checks a local file against an already known checksum of the other file, which requires no requests.
func readLocalFile(q *Question) Step {
	for _, f := range q.files() {
		if step := q.test(f); f.Local && step.Action != Done {
			return step
		}
	}
	return Step{}
}

func describeFiles(q *Question) Step {
	for _, f := range q.files() {
		if f.Describable {
			return q.do(Describe, f)
		}
	}
	return Step{}
}

// compareReportedSums treats the files as equal if their reported checksums match, even though neither is known to have
// been computed from the content. It compares only the most reliable pair with the same algorithm, so a less reliable
// pair cannot override a mismatch.
func compareReportedSums(q *Question) Step {
	// An ETag that looks like an MD5 need not be a hash of the content, so two servers can give the same ETag to
	// different objects. If equal ETags counted as proof, a move could remove a source that has no copy. Proof
	// therefore requires reading one file, unless the same store produced the copy and both ETags. See "equal tags" in
	// TestJudge.
	if q.Need > Likely && !q.WithinStore {
		return Step{}
	}
	others := q.sums(&q.Copy)
	for _, sum := range q.sums(&q.Source) {
		i := slices.IndexFunc(others, func(other Sum) bool { return other.Algorithm == sum.Algorithm })
		if i < 0 {
			continue
		}
		if sum.Checksum == others[i].Checksum {
			return Step{Result: Equal}
		}
		break
	}
	return Step{}
}

// readOneFile reads a file on a server to test it against a checksum of the other file. If either file could
// be read, it prefers a test against a computed checksum, because a mismatch then proves a difference. A
// mismatch with any other checksum proves nothing, and a second read would follow.
func readOneFile(q *Question) Step {
	ofSource := q.test(&q.Source)
	ofCopy := q.test(&q.Copy)
	switch {
	case ofSource.Action == Done:
		return ofCopy
	case ofCopy.Action != Done && q.Source.Sums[0].Origin == Computed && q.Copy.Sums[0].Origin != Computed:
		return ofCopy
	}
	return ofSource
}

// test returns a step that reads f and checks it against the other file's most reliable checksum. It returns the zero
// Step if that would not help.
func (q *Question) test(f *File) Step {
	sums := q.sums(q.other(f))
	if len(sums) == 0 || !q.mayRead(f) || slices.Contains(f.Refuted, sums[0].Checksum) {
		return Step{}
	}
	best := sums[0].Checksum
	_, compared := f.computed(best.Algorithm)
	_, hasCRC := f.computed(content.CRC64)
	// Skip the test if this file's checksum in that algorithm is already known. Also skip it if the file is remote and
	// its CRC-64 is known: reading the other file then costs the same and always gives a result.
	if compared || (hasCRC && !f.Local && q.mayRead(q.other(f))) {
		return Step{}
	}
	step := q.do(Read, f)
	if best.Algorithm != content.CRC64 {
		step.Test = best
	}
	return step
}

// compareTimes accepts equal sizes and modification times. It applies only if no checksum is reported for either file,
// because a checksum is better evidence.
func compareTimes(q *Question) Step {
	lacksSums := func(f *File) bool { return len(q.sums(f)) == 0 || (f.Local && f.Read) }
	unknown := lacksSums(&q.Source) && lacksSums(&q.Copy)
	timed := !q.Now.IsZero() && q.haveSameTime() && TimeShowsCopy(&q.Source.Time, &q.Copy.Time, q.Now)
	sameSize := q.Source.Size >= 0 && q.Source.Size == q.Copy.Size
	if unknown && timed && sameSize {
		return Step{Result: EqualByTime}
	}
	return Step{}
}

// readBothFiles is the last resort: it reads each file whose checksum is still needed and compares the checksums. If
// one of those files cannot be read, it reads neither, because no result would be possible.
func readBothFiles(q *Question) Step {
	algorithm := content.CRC64
	action := Read
	if q.Need == Digest {
		algorithm = "sha256"
		action = Hash
	}
	var unread []*File
	for _, f := range q.files() {
		needsBytes := q.Need >= Bytes && !f.Read
		if _, known := f.computed(algorithm); !known || needsBytes {
			unread = append(unread, f)
		}
	}
	switch {
	case slices.ContainsFunc(unread, func(f *File) bool { return !q.mayRead(f) }):
		return Step{}
	case len(unread) > 0:
		return q.do(action, unread[0])
	}
	ofSource, _ := q.Source.computed(algorithm)
	ofCopy, _ := q.Copy.computed(algorithm)
	return equalIf(ofSource == ofCopy)
}
