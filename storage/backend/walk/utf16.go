package walk

import (
	"context"
	"iter"
	"strings"

	"godwit/storage/backend"
)

// firstDisputed is the lowest code point whose sort order differs between UTF-8 and UTF-16. In UTF-16, characters above
// U+FFFF sort before it.
const firstDisputed = '\uE000'

// FromUTF16 returns the keys in byte order, for servers that may sort by UTF-16 code units. The two orders differ only
// within groups of keys that share a prefix followed by a character at or above firstDisputed, so only one such group
// at a time is buffered and sorted. The listing always starts from the beginning, because the server would skip the
// wrong keys if given a start key.
func (k Keys) FromUTF16() Keys {
	return func(ctx context.Context, _ string) iter.Seq2[backend.Info, error] {
		return func(yield func(backend.Info, error) bool) {
			g := &keyGroup{yield: yield}
			defer g.discard()
			for entry, err := range k(ctx, "") {
				if !g.check(err) || !g.add(entry) {
					return
				}
			}
			g.flush()
		}
	}
}

// keyGroup buffers keys that share a prefix followed by a character at or above firstDisputed. Its methods report
// whether the listing should continue.
type keyGroup struct {
	yield  func(backend.Info, error) bool
	prefix string
	// held buffers the current group of keys. It is nil between groups.
	held *sorter
}

func (g *keyGroup) add(entry backend.Info) bool {
	if !strings.HasPrefix(entry.Path, g.prefix) && !g.flush() {
		return false
	}
	if g.held == nil {
		i := strings.IndexFunc(entry.Path, func(r rune) bool { return r >= firstDisputed })
		if i < 0 {
			return g.yield(entry, nil)
		}
		g.prefix = entry.Path[:i]
		g.held = &sorter{limit: sortMemory}
	}
	return g.check(g.held.add(item{Info: entry}))
}

func (g *keyGroup) flush() bool {
	if g.held == nil {
		return true
	}
	defer g.discard()
	if !g.check(g.held.finish()) {
		return false
	}
	for entry, err := range g.held.sorted() {
		if !g.check(err) || !g.yield(entry.Info, nil) {
			return false
		}
	}
	return true
}

// check yields err if it is not nil, and reports whether the listing should continue.
func (g *keyGroup) check(err error) bool {
	if err != nil {
		g.yield(backend.Info{}, err)
	}
	return err == nil
}

func (g *keyGroup) discard() {
	if g.held != nil {
		g.held.close()
		g.held = nil
	}
}
