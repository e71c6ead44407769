// Package syncio does the input and output of a sync, for every pair of backends. Package syncs
// makes the decisions, and package filecopy copies each small file.
//
// [Syncer.ListSource] and [Syncer.ListDestination] feed the plan. [Syncer.Apply] and
// [Syncer.Delete] execute the entries of one page. A large file is left to the caller.
//
// An error that concerns one file fails its entry. An error that would fail every file stops the
// page and leaves its entries pending; see [StopsRun].
package syncio

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"time"

	"godwit/storage/backend"
	"godwit/storage/filecopy"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/syncs"
)

// defaultConcurrency applies unless a scheme has a limit of its own.
const defaultConcurrency = 32

// Syncer connects the two ends of a sync for one run. It is safe for concurrent use.
type Syncer struct {
	// Backoff returns how long to wait after files have failed this many times in a row. If it is
	// nil, they are retried at once. It must be set before the Syncer is used.
	Backoff func(failures int) time.Duration
	// Emptied means that earlier runs of a move may have left nothing of the source. It must be set before
	// the Syncer is used.
	Emptied bool
	// Shown limits what a run that is bound to a preview may destroy. It must be set before the Syncer is used.
	Shown syncs.Shown

	backends            *backend.Resolver
	spec                *syncs.Spec
	rules               *syncs.Rules
	source, destination *end
	// backup is the backup folder, or the destination if backups have only a suffix. It is nil without backups.
	backup *end
	// archive is the archive folder, or nil.
	archive *end
	header  http.Header
	// systemMounts returns all mount points. Tests replace it.
	systemMounts func() []string
	// noServerCopy is set once the server has refused a server-side copy. unconditional is set once
	// the server has refused a conditional write. loggedIn is set once an entry has ended without
	// its login being refused.
	noServerCopy, unconditional, loggedIn atomic.Bool
	// hasCopied is set once a file has been copied, which shows that both ends have accepted their logins.
	hasCopied atomic.Bool
	// keepsSlashes is set once the destination has listed a key with an empty name.
	keepsSlashes atomic.Bool
	// resolved is set once the real paths on a server have shown no overlap, and probed once a marker has.
	resolved, probed bool
}

// end is one end of a sync: a folder together with its backend.
type end struct {
	// backend follows no symbolic link below a local folder, unless follow is set.
	backend backend.Backend
	lister  backend.Lister
	folder  backend.Location
	scheme  place.Scheme
	// local is the same as backend for a local folder, and nil otherwise. wholeLocal also reaches the
	// folder itself and the folders above it.
	local, wholeLocal backend.FileSystem
	// realPath is the path of a local folder without links, and without a final slash.
	realPath string
	// follow lists the targets of symbolic links in place of the links.
	follow bool
	// anyIndex accepts the index pages of an unknown web server.
	anyIndex bool
	// spelled has the folders whose spelling was checked, and prepared those that were created.
	spelled, prepared perFolder
	// writable has the folders that have passed [filecopy.CheckWritable].
	writable perFolder
	// clonesFolders gives new folders the owners and modes of their sources. cloned has those folders.
	clonesFolders bool
	cloned        perFolder
	// growing allows files to be appended to while they are read.
	growing bool
	// sortFirst reads the whole listing of a bucket before its first entry is used.
	sortFirst bool
	// connections is the user's limit on the connections of a listing, or 0.
	connections int
	// inPlace writes to a file server without a temporary file.
	inPlace bool
	// hidden reports whether a path belongs to the node itself. It is nil if no path in the folder
	// can belong to the node.
	hidden func(path string) bool
	// needsLink is [backend.Resolver.NeedsLink] for a local folder, and may be nil.
	needsLink func(path string) bool
}

// New returns the Syncer for a run of a normalized spec, whose URLs have passed the access rules. New
// sends no request, and refuses local folders that overlap, and a root folder that would lose files. It gives
// the rules the real clock.
func New(backends *backend.Resolver, spec *syncs.Spec, rules *syncs.Rules) (*Syncer, error) {
	if e := rules.Filter.Err(); e != nil {
		return nil, e
	}
	rules.Now = time.Now
	t := &spec.Template
	from := backend.LocationOf(t, t.Source)
	to := backend.LocationOf(t, t.Destination)
	// A template has no network settings for the second end unless both are on servers.
	from.Network.FirstByteTimeout = cmp.Or(from.Network.FirstByteTimeout, t.Server().Network.FirstByteTimeout)
	to.Network.FirstByteTimeout = cmp.Or(to.Network.FirstByteTimeout, t.Server().Network.FirstByteTimeout)
	s := &Syncer{backends: backends, spec: spec, rules: rules, header: http.Header{}, systemMounts: systemMounts}
	for _, h := range t.ObjectHeaders {
		s.header.Add(h.Name, h.Value)
	}
	var err error
	if s.source, err = newEnd(backends, from, rules.Links == syncs.LinksFollow); err != nil {
		return nil, err
	}
	s.source.anyIndex = rules.AnyIndex
	s.source.growing = t.MayGrow(t.Source.Place)
	if s.destination, err = newEnd(backends, to, false); err != nil {
		return nil, err
	}
	if err := safeguard(syncs.Destruction{Root: s.destroysInRoot()}); err != nil {
		return nil, err
	}
	if (rules.RemoveSource && s.source.hasTwoMeanings()) || (spec.Delete != "" && s.destination.hasTwoMeanings()) {
		return nil, errLeavesName()
	}
	s.source.sortFirst = rules.SortFirst
	s.destination.sortFirst = rules.SortFirst
	s.source.connections = t.Connections
	s.destination.connections = t.Connections
	s.destination.inPlace = t.Outgoing.InPlace
	to.Place = place.Of(spec.BackupDir)
	if to.URL() != "" {
		if s.backup, err = newEnd(backends, to, false); err != nil {
			return nil, err
		}
	}
	if err := s.checkLocalFolders(s.backup); err != nil {
		return s, err
	}
	if rules.BackupsInPlace {
		s.backup = s.destination
	}
	s.checkRenames()
	return s, s.openArchive(backends)
}

func newEnd(backends *backend.Resolver, folder backend.Location, followLinks bool) (*end, error) {
	b, err := backends.Resolve(folder)
	if err != nil {
		return nil, err
	}
	lister, lists := b.(backend.Lister)
	if !lists {
		return nil, errcode.Errorf(errcode.URLScheme, "%s:// URLs cannot be listed", folder.Scheme().Name)
	}
	x := &end{backend: b, lister: lister, folder: folder, scheme: folder.Scheme(), follow: followLinks}
	x.hidden = hiddenIn(backends, folder.URL(), followLinks)
	if files, ok := b.(backend.FileSystem); ok {
		x.realPath = strings.TrimSuffix(realPath(x.name("")), "/")
		x.needsLink = backends.NeedsLink
		x.wholeLocal = files
		x.local = files
		if !followLinks {
			x.local = files.Below(folder)
		}
		x.backend = x.local
	}
	return x, nil
}

// at returns the location of a path.
func (x *end) at(path string) backend.Location {
	at := x.folder
	at.Place = at.Below(path)
	return at
}

// file returns a version of a path as the source of a copy.
func (x *end) file(path string, v *content.Version) filecopy.Source {
	return filecopy.Source{Backend: x.backend, At: x.at(path), Version: *v}
}

// name returns the name of a path in the store.
func (x *end) name(path string) string { return x.folder.Name() + path }

// token returns the token for a path in this run. The token marks the file that the run writes, and
// is part of the name of its temporary file. Paths that a destination treats as equal still get
// different tokens, so that they never share a temporary file.
func (s *Syncer) token(path string) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%s\x00%d\x00%d\x00%s", s.spec.Name, s.rules.Run, s.rules.Started.Unix(), path))
	return hex.EncodeToString(sum[:8])
}

// Concurrency returns the default number of files that are copied at a time. The user's limit only lowers it.
func (s *Syncer) Concurrency() int {
	return min(
		cmp.Or(s.source.scheme.Connections, defaultConcurrency),
		cmp.Or(s.destination.scheme.Connections, defaultConcurrency),
		cmp.Or(s.spec.Template.Connections, defaultConcurrency),
	)
}
