//go:build integration

package chaos

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"godwit/storage/backend/webtest"
)

// contentSize is the size of the origins' content. It is only slightly more than one part, because
// the content is generated and verified many times.
const contentSize = 18<<20 + 12345

// originCase is a misbehaving origin and the expected outcome.
type originCase struct {
	name     string
	behavior webtest.Behavior
	// arm prepares the origin further.
	arm  func(o *webtest.Origin)
	args []string
	// code is the expected error code, "" if the content must arrive.
	code string
}

func originCases() []originCase {
	type b = webtest.Behavior
	few := []string{"--retries", "1"}
	cut := b{CutAt: contentSize / 2, CutTimes: 1}
	cases := []originCase{
		{name: "correct"},
		{name: "without ranges", behavior: b{Ranges: webtest.RangesOff}},
		{name: "without length", behavior: b{Ranges: webtest.RangesOff, Length: webtest.LengthNone}},
		{name: "ended by close", behavior: b{Ranges: webtest.RangesOff, Length: webtest.LengthClose}},
		{name: "ranges without length", behavior: b{Length: webtest.LengthNone}},
		{name: "weak tag", behavior: b{ETag: webtest.ETagWeak}},
		{name: "old date only", behavior: b{ETag: webtest.ETagNone}},
		{name: "recent date only", behavior: b{ETag: webtest.ETagNone, Modified: webtest.ModifiedRecent}},
		{name: "no validator", behavior: b{ETag: webtest.ETagNone, Modified: webtest.ModifiedNone}},
		{name: "206 unasked", behavior: b{Ranges: webtest.RangesAlways}},
		{name: "short ranges", behavior: b{Ranges: webtest.RangesShort}},
		{name: "unknown total", behavior: b{Ranges: webtest.RangesUnknownTotal}},
		{name: "wrong start", behavior: b{Ranges: webtest.RangesWrongStart}},
		{name: "wrong total", behavior: b{Ranges: webtest.RangesWrongTotal}},
		{name: "206 without Content-Range", behavior: b{Ranges: webtest.RangesNoHeader}},
		{name: "206 with star", behavior: b{Ranges: webtest.RangesUnsatisfied}},
		{name: "multipart", behavior: b{Ranges: webtest.RangesMultipart}},
		{name: "416 to all", behavior: b{Ranges: webtest.RangesRefused}},
		{name: "br", behavior: b{Encoding: "br"}, code: "source.encoded"},
		{name: "announces more", behavior: b{Ranges: webtest.RangesOff, Length: webtest.LengthLong}, args: few, code: "net.reset"},
		{name: "429 twice", behavior: b{Status: 429, StatusTimes: 2, RetryAfter: "1"}},
		{name: "503 three times", behavior: b{Status: 503, StatusTimes: 3}},
		{name: "503 for ever", behavior: b{Status: 503, StatusTimes: webtest.Always}, args: []string{"--retries", "1"}, code: "http.unavailable"},
		{name: "404", behavior: b{Status: 404, StatusTimes: webtest.Always}, code: "http.status"},
		{name: "204", behavior: b{Status: 204, StatusTimes: webtest.Always}, code: "http.status"},
		{name: "304", behavior: b{Status: 304, StatusTimes: webtest.Always}, code: "http.status"},
		{name: "large header", behavior: b{HeaderBytes: 12 << 20}, code: "http.protocol"},
		{name: "103 ten thousand times", behavior: b{Informational: 10000}},
		{name: "one at a time", behavior: b{MaxActive: 1, Rate: 12 << 20}, args: []string{"--retries", "5"}},
		{name: "change half-way", behavior: cut, arm: func(o *webtest.Origin) { o.When(contentSize/2, o.Change) }},
		{
			name: "change half-way without ranges", behavior: b{Ranges: webtest.RangesOff, CutAt: contentSize / 2, CutTimes: 1},
			arm: func(o *webtest.Origin) { o.When(contentSize/2, o.Change) },
		},
		{
			name: "change without a tag", behavior: b{ETag: webtest.ETagNone, CutAt: contentSize / 2, CutTimes: 1},
			arm: func(o *webtest.Origin) { o.When(contentSize/2, o.Change) },
		},
		{name: "longer half-way", behavior: cut, arm: func(o *webtest.Origin) {
			o.When(contentSize/2, func() { o.Resize(contentSize + 4096) })
		}},
		{name: "shorter half-way", behavior: cut, arm: func(o *webtest.Origin) { o.When(contentSize/2, func() { o.Resize(4096) }) }},
		{name: "changes for ever", behavior: b{CutAt: contentSize / 2, CutTimes: webtest.Always}, arm: changeAlways, code: "source.changed"},
		{name: "asked with POST", behavior: b{Rate: 16 << 20}, args: []string{"-X", "POST"}},
		{name: "stops answering ranges", arm: func(o *webtest.Origin) {
			o.When(contentSize/2, func() { o.Set(func(b *webtest.Behavior) { b.Ranges = webtest.RangesOff }) })
		}},
	}
	random := rand.New(rand.NewPCG(4711, 1))
	cuts := 5 // each mode of cut, with and without ranges
	if everything {
		cuts = 12
	}
	for i := range cuts {
		at := random.Int64N(contentSize)
		mode := webtest.CutMode(i % 2)
		cases = append(cases, originCase{
			name:     fmt.Sprintf("cut %d at %d", mode, at),
			behavior: b{CutAt: at, CutTimes: 1 + i%3, Cut: mode, Ranges: webtest.RangeMode(i / 3 % 2)},
		})
	}
	return cases
}

// changeAlways begins a new generation whenever half of the content was served.
func changeAlways(o *webtest.Origin) {
	for n := int64(1); n < 100; n++ {
		o.When(n*(contentSize/2), o.Change)
	}
}

// TestOrigins downloads from misbehaving origins, to a file and to S3. Either the complete content
// arrives or the command reports the cause; in both cases nothing else is left.
func TestOrigins(t *testing.T) {
	t.Parallel()
	for i, c := range originCases() {
		for kind, make := range destinations {
			if kind == "s3" && !chosen(i) {
				continue
			}
			t.Run(c.name+"/"+kind, func(t *testing.T) {
				t.Parallel()
				o := webtest.New(t, webtest.Options{Size: contentSize, Seed: 3, Behavior: c.behavior})
				if c.arm != nil {
					c.arm(o)
				}
				dest := make(t)
				got := fetch(t, dest, o.URL("/f"), c.args...)
				judge(t, got, c.code)
				switch {
				case c.code != "":
					dest.empty(t)
					return
				}
				// Responses that began before a change continue with the old content. Either
				// version may arrive, but never a mixture.
				first := webtest.Content{Seed: 3, Generation: 1, Size: contentSize}
				dest.holds(t, first, o.Content())
			})
		}
	}
}

// fetch runs `godwit get` on a data folder of its own.
func fetch(t *testing.T, dest destination, source string, args ...string) result {
	t.Helper()
	return godwit(t, dest.env, slices.Concat([]string{
		"get", source, dest.url, "--data-dir", t.TempDir(),
		"--no-progress", "-o", "json", "--log-level", "warn",
	}, args)...)
}

// judge checks that a command failed with the wanted code, or succeeded if want is "".
func judge(t *testing.T, got result, want string) {
	t.Helper()
	exit := 0
	switch want {
	case "":
	case "checksum.mismatch":
		exit = 9
	case "dest.exists":
		exit = 5
	case "store.denied", "egress.denied":
		exit = 3
	default:
		exit = 1
	}
	if code, _ := got.failure(); got.code != exit || code != want {
		t.Errorf("exit %d %q, want %d %q\n%s", got.code, code, exit, want, got.stderr)
	}
}
