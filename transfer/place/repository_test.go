package place

import "testing"

var repoURLs = map[string]string{
	"HF://Org/name":                          "hf://Org/name/",
	"hf://models/o/n@v1.0/a%20b/c?#":         "hf://o/n@v1.0/a%20b/c%3F%23",
	"hf://datasets/o/n@refs/pr/10/d/":        "hf://datasets/o/n@refs%2Fpr%2F10/d/",
	"hf://datasets/o/n@refs/convert/parquet": "hf://datasets/o/n@refs%2Fconvert%2Fparquet/",
	"hf://o/n@feature%2Fx/a@b":               "hf://o/n@feature%2Fx/a@b",
	"hf://models/datasets/n/a":               "hf://models/datasets/n/a",
	"hf://gpt2":                              "",
	"hf://datasets/squad":                    "",
	"hf://dataset/o/n":                       "",
	"hf://buckets/o/n":                       "",
	"hf://o/n@/a":                            "",
	"hf://o/n@../a":                          "",
	"hf://o/n/%2E%2E/a":                      "",
	"hf://o/n//a":                            "",
	"hf://o/n/%0A":                           "",
	"hf://user:token@o/n":                    "",
}

func TestParseRepoPath(t *testing.T) {
	for raw, want := range repoURLs {
		if l, e := Parse(raw, "url"); l.URL() != want || (e == nil) != (want != "") || NamesFolder(raw) != NamesFolder(want) {
			t.Errorf("Parse(%q) = %q, %v, want %q", raw, l.URL(), e, want)
		}
	}
}

func FuzzParseRepoPath(f *testing.F) {
	for raw := range repoURLs {
		f.Add(raw)
	}
	f.Fuzz(func(t *testing.T, raw string) {
		if p, e := ParseRepoPath(raw, "url"); e == nil {
			if again, e := ParseRepoPath(p.String(), "url"); again != p {
				t.Errorf("%q is %+v, but %q is %+v, %v", raw, p, p, again, e)
			}
		}
	})
}
