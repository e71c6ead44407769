package hostlimit

import (
	"math"
	"strings"
	"testing"

	"godwit/transfer/place"
)

func TestMostSpecificPatternWins(t *testing.T) {
	rules, err := NewRules(Limits{RequestRate: 100}, map[string]Limits{
		"WWW.example.org.":     {4, 10},
		"www.example.org:8080": {Connections: 5},
		"*.example.org":        {2, 20},
		"*.eu.example.org":     {Connections: 3},
		"*.example.org:8080":   {Connections: 6},
		"bücher.example":       {Connections: 7},
		"[0::1]":               {Connections: 8},
		"s3://lake/":           {Connections: 2048},
	})
	if err != nil {
		t.Fatal(err)
	}
	for url, want := range map[string]Limits{
		"https://www.example.org/f":       {4, 10},
		"sftp://me@www.example.org:222/f": {4, 10},
		"http://www.example.org:8080/f":   {5, 10},
		"http://a.b.example.org/f":        {2, 20},
		"http://a.example.org:8080/f":     {6, 20},
		"http://a.eu.example.org:8080/f":  {3, 20},
		"http://example.org/f":            {0, 100},
		"http://badexample.org/f":         {0, 100},
		"http://xn--bcher-kva.example/f":  {7, 100},
		"http://[::1]/f":                  {8, 100},
		"http://[::1]:81/f":               {8, 100},
		"s3://lake/f":                     {2048, 100},
		"gs://lake/f":                     {0, 100},
		"http://lake/f":                   {0, 100},
		"s3://www.example.org/f":          {0, 100},
		"file:///f":                       {},
	} {
		if got := rules.For(KeyOf(place.Of(url))); got != want {
			t.Errorf("the limits of %s are %v, want %v", url, got, want)
		}
	}
}

func TestInvalidRules(t *testing.T) {
	one := Limits{Connections: 1}
	for _, c := range []struct {
		pattern string
		limits  Limits
		want    string
	}{
		{"", one, "invalid host: expected"},
		{"*", one, "invalid host: expected"},
		{"*.", one, "invalid host: expected"},
		{"*example.org", one, "invalid host: expected"},
		{"*.0.0.1", one, "invalid host: expected"},
		{"example.org/path", one, "invalid host: expected"},
		{"https://me:secret@example.org/?secret", one, `"...@example.org/": invalid host: expected`},
		{"s3://", one, "invalid host: expected"},
		{"s3://lake*", one, "invalid host: expected"},
		{"s3://lake/raw", one, "use s3://lake"},
		{"example.org:443", one, "default port 443"},
		{"Taken.example", one, "duplicate entry for taken.example"},
		{"example.org", Limits{}, "request-rate is required"},
		{"example.org", Limits{Connections: -1}, "got -1"},
		{"example.org", Limits{RequestRate: math.NaN()}, "got NaN"},
		{"example.org", Limits{RequestRate: math.Inf(1)}, "got +Inf"},
	} {
		_, err := NewRules(Limits{}, map[string]Limits{"taken.example": one, c.pattern: c.limits})
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%q with %v: got the error %v, want one with %q", c.pattern, c.limits, err, c.want)
		}
	}
}

func TestLower(t *testing.T) {
	for _, c := range []struct{ a, b, want Limits }{
		{Limits{4, 0}, Limits{0, 2}, Limits{4, 2}},
		{Limits{4, 1}, Limits{3, 2}, Limits{3, 1}},
	} {
		if got := c.a.Lower(c.b); got != c.want {
			t.Errorf("%v.Lower(%v) = %v, want %v", c.a, c.b, got, c.want)
		}
	}
}

// Every pattern that is accepted matches a host.
func FuzzPattern(f *testing.F) {
	for _, pattern := range []string{"example.org", "*.Example.org:81", "[::1]:81", "s3://lake", "0x7f.1", "*."} {
		f.Add(pattern)
	}
	f.Fuzz(func(t *testing.T, pattern string) {
		want := Limits{Connections: 1}
		rules, err := NewRules(Limits{}, map[string]Limits{pattern: want})
		if err != nil {
			return
		}
		for canonical := range rules.patterns {
			host := Key(strings.Replace(canonical, "*", "a", 1))
			if got := rules.For(host); got != want {
				t.Errorf("the pattern %q gives %s the limits %v, want %v", pattern, host, got, want)
			}
		}
	})
}
