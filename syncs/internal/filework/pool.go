// Package filework processes files concurrently for sync, check and rm. It limits the number of connections,
// shares them between small files, and retries failed files in rounds.
//
// A per-file error fails only that file. An error that would fail every file stops [Pool.Run].
package filework

import (
	"cmp"
	"context"
	"slices"
	"sync/atomic"

	"godwit/syncs/filetree"
	"godwit/transfer/hostlimit"
)

// defaultConcurrency is the default number of files to process at a time when all folders are local.
const defaultConcurrency = 32

// probeName is the name of a nonexistent file, which IsOutage looks up to test whether a server responds.
const probeName = ".godwit-probe-absent"

// Pool processes the files of one or two trees. It is safe for concurrent use once its fields are set.
type Pool struct {
	// Trees holds the locations involved. The last is the destination, if there is one.
	Trees []*filetree.Tree
	// Connections is the user's connection limit, or 0 if none was set.
	Connections int
	// Hosts holds the configured per-host limits. It may be nil.
	Hosts *hostlimit.Rules
	// Unshared gives each small file its own connection.
	Unshared bool
	// LoggedIn is set once the servers accept the credentials. Until then, only one file is attempted at a time.
	LoggedIn atomic.Bool

	// packs is true if many tiny files may share each connection. It is set by [Pool.PrepareUploads] and
	// [Pool.PrepareDownloads].
	packs atomic.Bool
}

// Concurrency returns the default number of files that may use connections at the same time. The user's connection
// limit can lower this number, but raises only FTP's low default.
func (p *Pool) Concurrency() int {
	limit := defaultConcurrency
	if slices.ContainsFunc(p.Trees, func(tree *filetree.Tree) bool { return tree.Scheme.OverNetwork() }) {
		limit = hostlimit.BucketConnections
	}
	for _, tree := range p.Trees {
		if tree.Scheme.HasHost() {
			stated := p.Hosts.For(hostlimit.KeyOf(tree.Root.Place))
			usual := hostlimit.ServerConnections
			if tree == p.Trees[0] && tree.Scheme.OverHTTP() && tree.Scheme.TLS { // small reads may share connections
				usual = hostlimit.ServerStreams
			}
			most := cmp.Or(tree.Scheme.Connections, max(stated.Connections, usual))
			if tree.Scheme.FewLogins {
				asked := max(tree.Root.LoginConnections(), tree.Root.HostLimits.Connections)
				most = max(min(asked, usual), stated.Connections)
			}
			limit = min(limit, most) // the host limiter enforces lower limits
		}
	}
	return min(limit, cmp.Or(p.Connections, limit))
}

// IsOutage reports whether files fail because a server is unavailable, as opposed to a problem
// with those files.
func (p *Pool) IsOutage(ctx context.Context) bool {
	return slices.ContainsFunc(p.Trees, func(tree *filetree.Tree) bool {
		_, err := tree.Stat(ctx, probeName)
		return err != nil && !filetree.IsRefused(err)
	})
}
