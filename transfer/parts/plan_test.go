package parts

import (
	"errors"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

// s3Limits and dirLimits return the limits that the two kinds of store report.
func s3Limits() Limits {
	return Limits{MinPart: 5 << 20, MaxPart: 5 << 30, PreferredPart: 5 << 20, MaxParts: 10_000}
}

func dirLimits() Limits {
	return Limits{MinPart: 1, MaxPart: 1 << 40, PreferredPart: 16 << 20, MaxParts: 10_000}
}

func TestMakePlan(t *testing.T) {
	const mib, gib = 1 << 20, 1 << 30
	for _, tc := range []struct {
		name         string
		size, wanted int64
		limits       Limits
		want         Plan
		count        int
		code         errcode.Code
	}{
		{name: "preferred", size: gib, limits: s3Limits(), want: Plan{Size: gib, PartSize: 5 * mib}, count: 205},
		{name: "empty", size: 0, limits: s3Limits(), want: Plan{Size: 0, PartSize: 5 * mib}, count: 0},
		{name: "one byte", size: 1, limits: s3Limits(), want: Plan{Size: 1, PartSize: 5 * mib}, count: 1},
		{name: "just fits", size: 50_000 * mib, limits: s3Limits(), want: Plan{Size: 50_000 * mib, PartSize: 5 * mib}, count: 10_000},
		{name: "raised", size: 50_000*mib + 1, limits: s3Limits(), want: Plan{Size: 50_000*mib + 1, PartSize: 6 * mib}, count: 8334},
		{name: "wanted too small", size: 160_000*mib + 1, wanted: 16 * mib, limits: s3Limits(), code: errcode.TooManyParts},
		{name: "wanted", size: gib, wanted: 100 * mib, limits: s3Limits(), want: Plan{Size: gib, PartSize: 100 * mib}, count: 11},
		{name: "one part is enough", size: 16 * mib, limits: dirLimits(), want: Plan{Size: 16 * mib, PartSize: 16 * mib}, count: 1},
		{name: "finer", size: 16*mib + 1, limits: dirLimits(), want: Plan{Size: 16*mib + 1, PartSize: 8 * mib}, count: 3},
		{name: "finer, nearly large", size: 4*gib - 1, limits: dirLimits(), want: Plan{Size: 4*gib - 1, PartSize: 8 * mib}, count: 512},
		{name: "large", size: 4 * gib, limits: dirLimits(), want: Plan{Size: 4 * gib, PartSize: 16 * mib}, count: 256},
		{name: "B58 under the minimum", size: gib, wanted: 5*mib - 1, limits: s3Limits(), code: errcode.PartSize},
		{name: "B58 over the maximum", size: gib, wanted: 5*gib + 1, limits: s3Limits(), code: errcode.PartSize},
		{name: "B58 negative", size: gib, wanted: -1, limits: dirLimits(), code: errcode.PartSize},
		{name: "B57 negative size", size: -2, limits: dirLimits(), code: errcode.SizeInvalid},
		{name: "larger than the store", size: 50_001 * gib, limits: s3Limits(), code: errcode.TooManyParts},
		{name: "unknown", size: content.UnknownSize, limits: s3Limits(), want: Plan{content.UnknownSize, 6 * mib, true}},
		{name: "unknown, wanted small", size: content.UnknownSize, wanted: 5 * mib, limits: s3Limits(), want: Plan{content.UnknownSize, 6 * mib, true}},
		{name: "unknown, wanted small, no minimum", size: content.UnknownSize, wanted: 5 * mib, limits: dirLimits(), want: Plan{content.UnknownSize, 5 * mib, true}},
	} {
		t.Run(tc.name, func(t *testing.T) {
			got, err := MakePlan(tc.size, tc.wanted, tc.limits)
			if tc.code != "" {
				if err == nil || err.Code != tc.code {
					t.Fatalf("got %v and error %v, want %s", got, err, tc.code)
				}
				return
			}
			if err != nil || got != tc.want || got.Count() != tc.count {
				t.Fatalf("got %+v with %d parts (%v), want %+v with %d", got, got.Count(), err, tc.want, tc.count)
			}
		})
	}
}

func TestTooManyPartsNamesTheMinimum(t *testing.T) {
	_, err := MakePlan(100_000_001, 5000, Limits{MinPart: 1, MaxPart: 1 << 30, PreferredPart: 1 << 20, MaxParts: 10_000})
	if !errors.Is(err, &errcode.Error{Code: errcode.TooManyParts}) {
		t.Fatalf("got %v", err)
	}
	if _, again := MakePlan(100_000_001, 10_001, Limits{MinPart: 1, MaxPart: 1 << 30, MaxParts: 10_000}); again != nil {
		t.Fatalf("the named minimum is refused: %v", again)
	}
	if want := "part size of at least 10001"; !strings.Contains(err.Message, want) {
		t.Fatalf("%q does not say %q", err.Message, want)
	}
}

// Every byte of the content is in exactly one part, no part is empty, and the number of parts is
// within the store's limit.
func TestPlanCoversContentOnce(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		limits := rapid.SampledFrom([]Limits{s3Limits(), dirLimits()}).Draw(t, "limits")
		size := rapid.OneOf(rapid.Int64Range(0, 1<<20), rapid.Int64Range(0, 40<<40)).Draw(t, "size")
		wanted := rapid.OneOf(rapid.Just(int64(0)), rapid.Int64Range(1<<20, 6<<30)).Draw(t, "wanted")
		plan, err := MakePlan(size, wanted, limits)
		if err != nil {
			if wanted == 0 {
				t.Fatalf("the planner's own choice was refused: %v", err)
			}
			return
		}
		if plan.Count() > limits.MaxParts || (wanted != 0 && plan.PartSize != wanted) {
			t.Fatalf("%d parts of %d bytes, wanted %d", plan.Count(), plan.PartSize, wanted)
		}
		checkCover(t, plan)
	})
}

// Content whose size becomes known only at its end keeps its existing parts.
func TestGrownPlanCoversContentOnce(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		plan, err := MakePlan(content.UnknownSize, 0, s3Limits())
		if err != nil {
			t.Fatal(err)
		}
		parts := rapid.IntRange(0, 10_000).Draw(t, "parts")
		offset, size := plan.Part(parts + 1)
		ended := plan
		ended.Size = offset + rapid.Int64Range(0, size-1).Draw(t, "rest")
		checkCover(t, ended)
		for _, n := range []int{1, parts / 2, parts} {
			before, beforeSize := plan.Part(n)
			after, afterSize := ended.Part(n)
			if n <= parts && (before != after || beforeSize != afterSize) {
				t.Fatalf("part %d moved from %d+%d to %d+%d", n, before, beforeSize, after, afterSize)
			}
		}
	})
}

func checkCover(t *rapid.T, plan Plan) {
	t.Helper()
	var end int64
	for n := 1; n <= plan.Count(); n++ {
		offset, size := plan.Part(n)
		if offset != end || size <= 0 {
			t.Fatalf("part %d of %+v is %d+%d, but %d bytes lie before it", n, plan, offset, size, end)
		}
		end += size
	}
	if end != plan.Size {
		t.Fatalf("the parts of %+v end at %d", plan, end)
	}
	if offset, size := plan.Part(plan.Count() + 1); offset != plan.Size || size != 0 {
		t.Fatalf("there is a part after the last: %d+%d", offset, size)
	}
}

func TestUnknownPlanReachesTheLargestObject(t *testing.T) {
	plan, _ := MakePlan(content.UnknownSize, 0, s3Limits())
	if end := plan.End(10_000); end < 5<<40 {
		t.Fatalf("10,000 parts end at %d bytes", end)
	}
	for n := 1; n <= 10_000; n++ {
		if _, size := plan.Part(n); size > 5<<30 {
			t.Fatalf("part %d has %d bytes", n, size)
		}
	}
	if _, size := plan.Part(1001); size != 12<<20 {
		t.Fatalf("part 1001 has %d bytes, want twice the first", size)
	}
}
