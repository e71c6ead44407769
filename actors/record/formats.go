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
	// formatTimeout bounds one use of the cluster record.
	formatTimeout = 3 * time.Second
	// formatMaxAge is how old the known format may be when a record is created, because the format may
	// have been lowered since.
	formatMaxAge = time.Second
)

// Formats keeps the format in the cluster record at least as new as that of any other record, so
// that a node which cannot run all records is recognized without reading them. It is safe for
// concurrent use.
type Formats struct {
	records storage.RecordStore
	changed func()
	known   atomic.Uint32
	// mutex is held while the cluster record is used. It guards read, the time of the last read.
	mutex chan struct{}
	read  time.Time
}

// NewFormats returns the Formats of a store. It calls changed when [Formats.Known] has changed.
func NewFormats(records storage.RecordStore, changed func()) *Formats {
	return &Formats{records: records, changed: changed, mutex: make(chan struct{}, 1)}
}

// Known returns the format of the cluster as last read or written, 0 if every version can run the
// records.
func (f *Formats) Known() uint32 { return f.known.Load() }

// Refresh reads the format of the cluster.
func (f *Formats) Refresh(ctx context.Context) error { return f.raise(ctx, 0, 0) }

// cover raises the format of the cluster for a record. f may be nil.
func (f *Formats) cover(ctx context.Context, key string, body []byte, isNew bool) error {
	if f == nil {
		return nil
	}
	format := FormatNeeded(key, body)
	if format == 0 || (format <= f.Known() && !isNew) {
		return nil
	}
	if err := f.raise(ctx, format, formatMaxAge); err != nil {
		// The kind of err could be mistaken for the outcome of the record's own write.
		return &storage.Error{Kind: storage.ErrUnavailable, Op: "raise the record format", Name: ClusterKey, Err: err}
	}
	return nil
}

// found is like cover for a record that was read, which an earlier version may have written. After an
// error, the next use of such a record tries again.
func (f *Formats) found(ctx context.Context, rec storage.Record) {
	_ = f.cover(ctx, rec.Key, rec.Body, false)
}

// raise reads the cluster record unless it is known to have had the format within maxAge, and writes
// the format if the record has an older one.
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

// FormatNeeded returns the format that a node must know to run a cluster with a record. It returns 0
// if [OldestFormat] suffices, and for a record that this version cannot read.
func FormatNeeded(key string, body []byte) uint32 {
	switch {
	case key == TeamsKey:
		if m, _ := DecodeTeams(body); len(m.GetNamespaces()) > 0 {
			return FormatSyncs
		}
	case strings.HasPrefix(key, "shards/"):
		// The first field of an envelope, which has one byte for its tag and one for the format.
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

// restrictive returns format if this version knows it and some earlier version does not, and otherwise 0.
func restrictive(format uint32) uint32 {
	if format > OldestFormat && format <= NewestFormat {
		return format
	}
	return 0
}
