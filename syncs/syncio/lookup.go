package syncio

import (
	"context"
	"errors"
	"iter"
	"path"
	"strings"
	"sync/atomic"

	"godwit/internal/abspath"
	"godwit/internal/network"
	"godwit/internal/panics"
	"godwit/storage/backend"
	"godwit/storage/backend/walk"
	"godwit/storage/filemove"
	"godwit/syncs/filetree"
	"godwit/syncs/plan"
	"godwit/transfer/errcode"
)

// Paths are looked up in chunks that grow from firstChunk to lastChunk. Small chunks let a run start quickly, and large
// ones avoid reading a big folder many times.
const (
	firstChunk = 256
	lastChunk  = 16384
)

// NamedSource yields the source files with the given sorted paths, without listing the source.
func (l *Lister) NamedSource(ctx context.Context, paths []string) iter.Seq[plan.File] {
	return func(yield func(plan.File) bool) {
		yield = l.guardWrites(l.policy.markSources(l.source, yield))
		for _, f := range l.statAll(ctx, l.source, paths) {
			if !yield(f) {
				return
			}
		}
	}
}

// statAll returns one item per path, or a single error that affects all of them. Paths that a listing would omit are
// marked as absent.
func (l *Lister) statAll(ctx context.Context, x *filetree.Tree, paths []string) []plan.File {
	files := make([]plan.File, len(paths))
	isPending := func(f *plan.File) bool { return f.Path == "" || (f.Err != nil && filetree.StopsRun(f.Err)) }
	var asked, refused atomic.Bool
	stat := func(ctx context.Context, i int) {
		name := paths[i]
		if !l.rules.Filter.SelectsPath(name) || x.HiddenPart(name) != "" || walk.Temporary(path.Base(name)) {
			files[i] = plan.File{Path: name, Absent: true}
			return
		}
		files[i] = lookUpPath(ctx, x, name)
		asked.Store(true)
	}
	// Send the first request alone, because sending a wrong password many times may lock the account. Send the rest in
	// parallel until one fails. A server may allow only one login, so a failure counts only if the request was sent
	// alone. See TestLookupsNeedOneLogin.
	inParallel := l.lookups > 1
	for i := 0; i < len(paths) && ctx.Err() == nil; i++ {
		if inParallel && asked.Load() {
			inParallel = false
			optional := network.Optional(ctx)
			panics.ForEach(ctx, l.lookups, paths[i:], func(n int, _ string) {
				if refused.Load() || ctx.Err() != nil {
					return
				}
				stat(optional, i+n)
				if isPending(&files[i+n]) {
					refused.Store(true)
				}
			})
		}
		if !isPending(&files[i]) {
			continue
		}
		stat(ctx, i)
		if files[i].Err != nil && isPending(&files[i]) {
			return []plan.File{{Err: files[i].Err}}
		}
	}
	if err := context.Cause(ctx); err != nil {
		return []plan.File{{Err: backend.AsError(err)}}
	}
	return files
}

// lookUpPath returns what a listing would show for a path.
func lookUpPath(ctx context.Context, x *filetree.Tree, name string) plan.File {
	if x.Follow && mayCrossLink(ctx, x, name) { // only a listing rejects symlinks that lead outside the folder
		for info, err := range x.ListOnly(ctx, []string{name}) {
			if err != nil {
				return plan.File{Path: name, Err: backend.AsError(err)}
			}
			if info.Path == name {
				return plan.File{Path: name, Version: x.Version(info)}
			}
		}
		return plan.File{Path: name, Absent: true}
	}
	switch info, err := x.Describe(ctx, name); {
	case errors.Is(err, backend.ErrFolder), err == nil && info.Dir:
		return plan.File{Path: name, Absent: true, NamesFolder: true}
	case backend.IsMissing(err):
		return plan.File{Path: name, Absent: true}
	case err != nil:
		return plan.File{Path: name, Err: backend.AsError(err)}
	default:
		return plan.File{Path: name, Version: x.Version(info)}
	}
}

// mayCrossLink reports whether a path may be, or lead through, a symlink. An FTP server cannot resolve the path of a
// file, so by default it is trusted, as by a download.
func mayCrossLink(ctx context.Context, x *filetree.Tree, name string) bool {
	if x.Local != nil {
		return abspath.Resolve(x.Name(name)) != x.RealPath+"/"+name
	}
	if !x.OmitBroken || !x.Scheme.SSH {
		return !x.OmitBroken
	}
	resolved, err := filemove.RealPath(ctx, filemove.File{Backend: x.Backend, At: x.At(name)})
	if err != nil || resolved == "" {
		return false // the lookup reports it
	}
	root, err := filemove.RealPath(ctx, filemove.File{Backend: x.Backend, At: x.Root})
	return err != nil || resolved != root+name+"/"
}

// LookUp returns source and destination sequences for planning. Instead of listing the destination, it looks up each
// source path there. Both sequences must be read by the same goroutine, which must then call stop.
func (l *Lister) LookUp(ctx context.Context, files iter.Seq[plan.File]) (source, destination iter.Seq[plan.File], stop func()) {
	next, stop := iter.Pull(files)
	var sources, destinations []plan.File
	size := firstChunk
	fill := func() bool {
		var chunk []plan.File
		for f, ok := next(); ok; f, ok = next() {
			if chunk = append(chunk, f); len(chunk) == size {
				break
			}
		}
		size = min(2*size, lastChunk)
		sources = append(sources, chunk...)
		destinations = append(destinations, l.counterparts(ctx, chunk)...)
		return len(chunk) > 0
	}
	drain := func(queue *[]plan.File) iter.Seq[plan.File] {
		return func(yield func(plan.File) bool) {
			for len(*queue) > 0 || fill() {
				ready := *queue
				*queue = nil
				for _, f := range ready {
					if !yield(f) {
						return
					}
				}
			}
		}
	}
	return drain(&sources), drain(&destinations), stop
}

// counterparts looks up the paths of the source files in chunk at the destination.
func (l *Lister) counterparts(ctx context.Context, chunk []plan.File) []plan.File {
	var paths []string
	var last string
	for _, f := range chunk {
		if f.Err != nil || f.Path <= last {
			continue
		}
		last = f.Path
		if l.rules.CheckPath(f.Path) == nil && (l.rules.Partial || !l.rules.Excludes(f.Path, &f.Version)) {
			paths = append(paths, f.Path)
		}
	}
	found := l.statAll(ctx, l.destination, paths)
	if !l.destination.Scheme.HasBuckets() {
		found = l.confirmByListing(ctx, found)
	}
	// The planner reads both listings in lockstep, so emit a placeholder. Otherwise it would keep waiting for the next
	// destination item while source items piled up in memory.
	if len(paths) == 0 && last != "" {
		found = append(found, plan.File{Path: last, Absent: true})
	}
	return found
}

// confirmByListing uses a listing to correct destination lookups that may be misleading: a server follows symlinks, may
// ignore case, and may describe a folder as a file. Only the folders of those items are read.
func (l *Lister) confirmByListing(ctx context.Context, files []plan.File) []plan.File {
	x := l.destination
	mayMislead := func(f *plan.File) bool {
		if f.Path == "" || l.rules.MayHide(f.Path) {
			return false
		}
		inRemoteFolder := x.Local == nil && strings.Contains(f.Path, "/")
		return !f.Absent || inRemoteFolder
	}
	var paths []string
	for _, f := range files {
		if mayMislead(&f) {
			paths = append(paths, f.Path)
		}
	}
	if len(paths) == 0 {
		return files
	}
	listed := map[string]backend.Info{}
	closed := map[string]*errcode.Error{}
	for info, err := range x.ListOnly(ctx, paths) {
		switch {
		case err == nil:
			listed[info.Path] = info
		case info.Path == "" && backend.IsMissing(err):
		case info.Path == "", filetree.StopsRun(backend.AsError(err)):
			return []plan.File{{Err: backend.AsError(err)}}
		default:
			closed[info.Path] = backend.AsError(err)
		}
		if info.Link {
			closed[info.Path+"/"] = inTheWay(l.rules, "a symlink where a parent folder is expected")
		}
	}
	for i, f := range files {
		switch info, found := listed[f.Path]; {
		case !mayMislead(&f):
		case !found:
			files[i] = plan.File{Path: f.Path, Absent: true}
		case f.Absent, f.Err != nil, info.Link, info.Special:
			files[i] = plan.File{Path: f.Path, Version: x.Version(info)}
		}
		for folder := range foldersOf(f.Path) {
			if err := closed[folder]; err != nil {
				files[i] = plan.File{Path: f.Path, Err: err}
			}
		}
	}
	return files
}
