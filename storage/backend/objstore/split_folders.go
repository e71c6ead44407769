package objstore

import (
	"context"
	"iter"
	"strings"

	"godwit/storage/backend"
)

const (
	// sampleStep is the distance between the keys whose folders decide at which depth a listing is split.
	sampleStep = serialKeys / 5
	// maxSplitDepth bounds that depth.
	maxSplitDepth = 8
	// The search for folders gets freeRequests, and one more for each keysPerRequest keys that it divides.
	freeRequests   = 2 * maxSplitDepth
	keysPerRequest = 4000
	// pageKeys is the usual number of keys in a response.
	pageKeys = 1000
)

// keySample learns from the first keys of a listing how its folders are laid out.
type keySample struct {
	prefix string
	count  int
	// last is the path of the latest key, and marked that of the key that began the current step.
	last, marked string
	unsorted     bool
	// entered counts the keys by their result of newFolderDepth.
	entered [maxSplitDepth + 1]int64
	// depth is that of the folders that are small enough to split the listing, or 0.
	depth int
}

// add notes the next key.
func (s *keySample) add(name string) {
	path := strings.TrimPrefix(name, s.prefix)
	s.unsorted = s.unsorted || path < s.last
	if s.count == 0 {
		s.marked = path
	} else {
		s.entered[newFolderDepth(s.last, path)]++
	}
	if s.count%sampleStep == 0 {
		s.depth = max(s.depth, newFolderDepth(s.marked, path))
		s.marked = path
	}
	s.last = path
	s.count++
}

// keysPerFolder estimates the size of a folder at s.depth.
func (s *keySample) keysPerFolder() int64 {
	var folders int64
	for _, n := range s.entered[1 : s.depth+1] {
		folders += n
	}
	return serialKeys / max(folders, 1)
}

// newFolderDepth returns the depth of the outermost folder that has path but not previous, counting from 1. It
// returns 0 if there is none up to maxSplitDepth.
func newFolderDepth(previous, path string) int {
	end := 0
	for depth := 1; depth <= maxSplitDepth; depth++ {
		slash := strings.IndexByte(path[end:], '/')
		if slash < 0 {
			break
		}
		end += slash + 1
		if !strings.HasPrefix(previous, path[:end]) {
			return depth
		}
	}
	return 0
}

// folders returns the folders of a listing as its split points, or nil if the sample has no folders that divide it.
func (keys Keys) folders(q KeyQuery, sample *keySample) backend.SplitPoints {
	if sample.depth == 0 {
		return nil
	}
	return func(ctx context.Context, after string) iter.Seq2[string, int64] {
		return func(yield func(string, int64) bool) {
			search := folderSearch{
				keys:          keys,
				query:         q,
				after:         q.keyAt(after),
				keysPerFolder: sample.keysPerFolder(),
				yield:         yield,
			}
			search.visit(ctx, q.Prefix, sample.depth)
		}
	}
}

// folderSearch finds the folders at one depth with listings of common prefixes. It ends at the first error, and when
// it costs too many requests.
type folderSearch struct {
	keys  Keys
	query KeyQuery
	// after is the key at which the search begins.
	after         string
	keysPerFolder int64
	yield         func(path string, keys int64) bool
	// listings and entries count what was read, and divided the keys that were promised.
	listings, entries, divided int64
}

// visit yields the folders that are a number of levels below a prefix, and reports whether to continue.
func (s *folderSearch) visit(ctx context.Context, prefix string, levels int) bool {
	q := KeyQuery{Bucket: s.query.Bucket, Prefix: prefix, Delimiter: "/", Timeout: s.query.Timeout}
	if rest, inside := strings.CutPrefix(s.after, prefix); inside {
		q.After = s.after
		// Servers differ in whether they list the folder in which a listing begins.
		begun, _, nested := strings.Cut(rest, "/")
		if nested && levels > 1 && !s.visit(ctx, prefix+begun+"/", levels-1) {
			return false
		}
	}
	s.listings++
	for key, err := range s.keys(ctx, q) {
		s.entries++
		if err != nil || s.costsTooMuch() {
			return false
		}
		if key.Prefix && key.Name > s.after && !s.found(ctx, key.Name, levels-1) {
			return false
		}
	}
	return true
}

// found yields a folder, or those that are a number of levels below it.
func (s *folderSearch) found(ctx context.Context, folder string, levels int) bool {
	if levels > 0 {
		return s.visit(ctx, folder, levels)
	}
	s.divided += s.keysPerFolder
	return s.yield(strings.TrimPrefix(folder, s.query.Prefix), s.keysPerFolder)
}

func (s *folderSearch) costsTooMuch() bool {
	requests := s.listings + s.entries/pageKeys
	return requests > freeRequests+s.divided/keysPerRequest
}
