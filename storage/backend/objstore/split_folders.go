package objstore

import (
	"context"
	"iter"
	"strings"

	"godwit/storage/backend"
)

const (
	// sampleStep is the number of keys between samples. The samples are used to choose the folder depth at which to
	// split a listing.
	sampleStep = serialKeys / 5
	// maxSplitDepth is the maximum folder depth at which a listing is split.
	maxSplitDepth = 8
	// These constants limit the cost of searching for folders at which to split a listing. The search may make
	// freeRequests requests, plus one more for every keysPerRequest keys in the folders that it finds.
	freeRequests   = 2 * maxSplitDepth
	keysPerRequest = 4000
	// pageKeys is the usual number of keys in a response.
	pageKeys = 1000
)

// keySample infers the folder layout from the first keys of a listing.
type keySample struct {
	prefix string
	count  int
	// last is the path of the most recent key. marked is the path of the most recently sampled key; one key in every
	// sampleStep is sampled.
	last, marked string
	unsorted     bool
	// entered[d] is the number of different folders at depth d that the listing has entered so far; see newFolderDepth.
	entered [maxSplitDepth + 1]int64
	// depth is the nesting level at which folders are small enough to use as split points, or 0 if none was found.
	depth int
}

// add adds the next key to the sample.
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

// keysPerFolder estimates the number of keys in a folder at s.depth.
func (s *keySample) keysPerFolder() int64 {
	var folders int64
	for _, n := range s.entered[1 : s.depth+1] {
		folders += n
	}
	return serialKeys / max(folders, 1)
}

// newFolderDepth returns the 1-based depth of the outermost folder that contains path but not previous. It returns 0 if
// there is none within maxSplitDepth.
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

// folders returns split points based on the listing's folders, or nil if the sample contains no suitable folders.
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

// folderSearch finds the folders at a given depth by listing common prefixes. It stops at the first error, or when it
// exceeds its request budget.
type folderSearch struct {
	keys  Keys
	query KeyQuery
	// after is the key at which the search begins.
	after         string
	keysPerFolder int64
	yield         func(path string, keys int64) bool
	// listings and entries count the folder listings and entries read so far. divided is the estimated total number of
	// keys in the folders yielded so far.
	listings, entries, divided int64
}

// visit yields the folders that are the given number of levels below prefix, and reports whether to continue.
func (s *folderSearch) visit(ctx context.Context, prefix string, levels int) bool {
	q := KeyQuery{Bucket: s.query.Bucket, Prefix: prefix, Delimiter: "/", Timeout: s.query.Timeout}
	if rest, inside := strings.CutPrefix(s.after, prefix); inside {
		q.After = s.after
		// Not all servers list the folder that contains the start key, so visit it explicitly.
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

// found yields the subfolders that are the given number of levels below folder, or folder itself if levels is 0.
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
