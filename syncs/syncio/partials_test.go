package syncio

import (
	"path"
	"strings"
	"testing"
)

func FuzzParsePartial(f *testing.F) {
	for _, seed := range []string{"a", "d.e/a.tar.gz", ".a", ".a.token.godwit-part", ".godwit-part", "a.b.c.d.e.godwit-part"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, file string) {
		folder, base := path.Split(file)
		if p, ok := parsePartial(file); ok && !strings.HasPrefix(base, ".") {
			t.Errorf("%q is taken for %+v", file, p)
		}
		name := "." + base + ".nonce.mark.1.godwit-part"
		if p, _ := parsePartial(folder + name); p != (Partial{Path: file, Mark: "mark", name: name}) {
			t.Errorf("the partial file of %q is %+v", file, p)
		}
	})
}
