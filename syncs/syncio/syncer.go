package syncio

import (
	"cmp"
	"context"
	"iter"
	"net/http"
	"sync/atomic"
	"time"

	"godwit/storage/backend"
	"godwit/syncs/filetree"
	"godwit/syncs/internal/filework"
	"godwit/syncs/plan"
	"godwit/transfer/clock"
	"godwit/transfer/hostlimit"
	"godwit/transfer/place"
)

// Syncer connects a sync's source and destination for one run. It is safe for concurrent use.
type Syncer struct {
	// Backoff returns the delay after the given number of consecutive failures. If it is nil, files are retried
	// immediately. It must be set before the Syncer is used.
	Backoff func(failures int) time.Duration
	// Emptied is true if earlier runs of a move may have removed the entire source. It must be set before the Syncer is
	// used.
	Emptied bool
	// Previewed restricts the run to destroying only the files that a preview showed. It must be set before the Syncer
	// is used.
	Previewed plan.Previewed

	*pair
	pool *filework.Pool
	// backup is the backup folder, or the destination if backups have only a suffix. It is nil without backups.
	backup *side
	// archive is the archive folder, or nil.
	archive *side
	// systemMounts returns all mount points. Tests replace it.
	systemMounts func() []string
	learned      learned
	overlap      *OverlapCheck
}

// learned caches what a run has discovered about its servers.
type learned struct {
	// noServerCopy is set once the server rejects a server-side copy.
	noServerCopy atomic.Bool
	// hasCopied is set once a file is copied, which shows that both sides accepted their credentials.
	hasCopied atomic.Bool
	// delayed is set once a file has to be retried in a run that uses RetryFor; see [plan.Spec.AfterFailure].
	delayed atomic.Bool
	// keepsSlashes is set once the destination lists a key with an empty path element, such as "a//b".
	keepsSlashes atomic.Bool
	// oldUntil, if not nil, is a time on the source's clock that lies at least the --stable-for period in the past.
	oldUntil atomic.Pointer[time.Time]
}

// New returns the Syncer for a run of a normalized spec whose URLs passed the access rules. It sends no requests. It
// rejects overlapping local folders and removing files from the root folder. It sets rules.Now to the real clock.
func New(backends *backend.Resolver, spec *plan.Spec, rules *plan.Rules) (*Syncer, error) {
	if e := rules.Filter.Err(); e != nil {
		return nil, e
	}
	rules.Now = time.Now
	t := &spec.Template
	from := backend.LocationOf(t, t.Source)
	to := backend.LocationOf(t, t.Destination)
	// Unless both sides are remote, the template has network settings for only one of them. Use that side's first-byte
	// timeout for both.
	from.Network.FirstByteTimeout = cmp.Or(from.Network.FirstByteTimeout, t.Server().Network.FirstByteTimeout)
	to.Network.FirstByteTimeout = cmp.Or(to.Network.FirstByteTimeout, t.Server().Network.FirstByteTimeout)
	s := &Syncer{pair: &pair{spec: spec, rules: rules, policy: policyOf(rules), header: http.Header{}}, systemMounts: systemMounts}
	s.ReadClock = func() (time.Time, clock.Gaps) { return time.Now(), nil }
	for _, h := range t.ObjectHeaders {
		s.header.Add(h.Name, h.Value)
	}
	opts := filetree.Options{SortFirst: rules.SortFirst, Connections: t.Connections}
	sourceOpts := filetree.SourceOptions(rules)
	sourceOpts.Connections = t.Connections
	sourceOpts.Growing = t.MayGrow(t.Source.Place)
	var err error
	if s.source, err = newSide(backends, from, sourceOpts); err != nil {
		return nil, err
	}
	if s.destination, err = newSide(backends, to, opts); err != nil {
		return nil, err
	}
	if err := s.checkDestruction(); err != nil {
		return nil, err
	}
	s.source.Avoid(s.destination.Tree)
	s.destination.inPlace = t.Outgoing.InPlace
	s.pool = &filework.Pool{
		Trees:       []*filetree.Tree{s.source.Tree, s.destination.Tree},
		Connections: t.Connections,
		Unshared:    t.Outgoing.InPlace || t.HasRateLimit(),
	}
	to.Place = place.Of(spec.BackupDir)
	if to.URL() != "" {
		if s.backup, err = newSide(backends, to, filetree.Options{}); err != nil {
			return nil, err
		}
		s.backup.holdsBackups = true
	}
	if err := s.separateFolders(); err != nil {
		return s, err
	}
	if rules.BackupsInPlace {
		s.backup = s.destination
	}
	s.checkRenames()
	err = s.openArchive(backends)
	s.overlap = &OverlapCheck{pair: s.pair, backup: s.backup, archive: s.archive}
	s.overlap.Probe.SparesSource = rules.IsFeed()
	return s, err
}

// Concurrency returns the default number of files that are copied at a time. The user's limit only lowers it.
func (s *Syncer) Concurrency() int { return s.pool.Concurrency() }

// ListDestination is [Lister.ListDestination], for an audit of the copies.
func (s *Syncer) ListDestination(ctx context.Context, after string) iter.Seq[plan.File] {
	return s.Lister().ListDestination(ctx, after)
}

// VerifyContent reads a destination file and returns its CRC-64/NVME.
func (p *pair) VerifyContent(ctx context.Context, path string) (uint64, error) {
	f, err := p.destination.Open(ctx, path, true)
	if err != nil {
		return 0, backend.AsError(err)
	}
	read, err := f.Drain()
	if err != nil {
		return 0, backend.AsError(err)
	}
	return read.CRC64, nil
}

// SetHostRules makes [Syncer.Concurrency] respect the configured per-host limits. It must be called before the Syncer
// is used.
func (s *Syncer) SetHostRules(rules *hostlimit.Rules) { s.pool.Hosts = rules }
