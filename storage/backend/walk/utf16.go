package walk

import (
	"context"
	"iter"
	"strings"

	"godwit/storage/backend"
)

// firstDisputed is the first character whose rank differs between UTF-8 and UTF-16, which sorts the characters
// above U+FFFF before it.
const firstDisputed = '\uE000'

// FromUTF16 returns in byte order the keys of a server that may sort by UTF-16 code units. In both orders, the keys
// that share the text before their first disputed character are adjacent, so only such a group is held and sorted.
// The server is always asked for all keys, because it would skip the wrong ones.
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

// keyGroup holds keys that have a disputed character after one prefix. Its methods report whether the listing continues.
type keyGroup struct {
	yield  func(backend.Info, error) bool
	prefix string
	// held is nil between groups.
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

// check ends the listing with an error, unless that is nil.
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
