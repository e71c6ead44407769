package record

import (
	"context"
	"strings"
	"sync/atomic"
	"time"

	"google.golang.org/protobuf/proto"

	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage"
)

const (
	// formatTimeout is the timeout for a single read or update of the cluster record.
	formatTimeout = 3 * time.Second
	// formatMaxAge is the maximum age of the cached format version when a record is created. The cache must expire
	// because the cluster's format version can be lowered.
	formatMaxAge = time.Second
)

// Formats ensures that the format version in the cluster record is at least as new as that of every other record. This
// makes it possible to detect a node that is too old for some records without reading them all. Formats is safe for
// concurrent use.
type Formats struct {
	records storage.RecordStore
	changed func()
	known   atomic.Uint32
	// mutex serializes access to the cluster record. It also guards read, the time of the last read.
	mutex chan struct{}
	read  time.Time
}

// NewFormats returns a Formats for the given store. It calls changed whenever [Formats.Known] changes.
func NewFormats(records storage.RecordStore, changed func()) *Formats {
	return &Formats{records: records, changed: changed, mutex: make(chan struct{}, 1)}
}

// Known returns the cluster's record format version as last read or written. It returns 0 if every release supports all
// of the records.
func (f *Formats) Known() uint32 { return f.known.Load() }

// Refresh rereads the cluster's format.
func (f *Formats) Refresh(ctx context.Context) error { return f.raise(ctx, 0, 0) }

// cover ensures that the format version in the cluster record is at least as new as that of the given record, so that
// nodes too old to read the record can be detected. f may be nil.
func (f *Formats) cover(ctx context.Context, key string, body []byte, isNew bool) error {
	if f == nil {
		return nil
	}
	format := FormatNeeded(key, body)
	if format == 0 || (format <= f.Known() && !isNew) {
		return nil
	}
	if err := f.raise(ctx, format, formatMaxAge); err != nil {
		// Wrap err so that the caller does not mistake it for the result of writing the record itself.
		return &storage.Error{Kind: storage.ErrUnavailable, Op: "raise the record format", Name: ClusterKey, Err: err}
	}
	return nil
}

// found is called for each record that is read. It raises the cluster's format version if the record requires it, since
// an older release may have written the record without doing so. Errors are ignored because the next access tries
// again.
func (f *Formats) found(ctx context.Context, rec storage.Record) {
	_ = f.cover(ctx, rec.Key, rec.Body, false)
}

// raise ensures that the cluster record has at least the given format. It skips the read if the cached format is new
// enough and younger than maxAge.
func (f *Formats) raise(ctx context.Context, format uint32, maxAge time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, formatTimeout)
	defer cancel()
	select {
	case f.mutex <- struct{}{}:
		defer func() { <-f.mutex }()
	case <-ctx.Done():
		return ctx.Err()
	}
	if format <= f.Known() && time.Since(f.read) < maxAge {
		return nil
	}
	for {
		cluster, version, err := readCluster(ctx, f.records)
		if err != nil {
			return err
		}
		if cluster.GetFormat() < format {
			err = SetClusterFormat(ctx, f.records, cluster, version, format)
		}
		switch {
		case err == nil:
			f.read = time.Now()
			if f.known.Swap(cluster.GetFormat()) != cluster.GetFormat() {
				f.changed()
			}
			return nil
		case !isWriteConflict(err):
			return err
		}
	}
}

// SetClusterFormat changes the format of a cluster record that was read with the given version.
func SetClusterFormat(ctx context.Context, store storage.RecordStore, cluster *recordpb.Cluster, version storage.Version, format uint32) error {
	cluster.Format = format
	return writeCluster(ctx, store, cluster, version)
}

// FormatNeeded returns the format that a node must support to run in a cluster that contains the given record. It
// returns 0 if [OldestFormat] suffices, or if this version cannot read the record.
func FormatNeeded(key string, body []byte) uint32 {
	switch {
	case key == TeamsKey:
		if m, _ := DecodeTeams(body); len(m.GetNamespaces()) > 0 {
			return FormatSyncs
		}
	case strings.HasPrefix(key, "shards/"):
		// The format is the envelope's first field: one byte for the tag and one for the value.
		const formatTag = 1 << 3
		if len(body) > 1 && body[0] == formatTag {
			return restrictive(uint32(body[1]))
		}
	case strings.HasPrefix(key, WarmPrefix):
		var set recordpb.WarmSet
		if proto.Unmarshal(body, &set) == nil {
			return restrictive(set.GetMinFormat())
		}
	}
	return 0
}

// restrictive returns format if records in that format would exclude some older release from the cluster. It returns 0
// if every release can read them, or if this one cannot.
func restrictive(format uint32) uint32 {
	if format > OldestFormat && format <= NewestFormat {
		return format
	}
	return 0
}
