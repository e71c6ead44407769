package statestore

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"godwit/actors/record"
	"godwit/actors/record/upgrade"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage"
	"godwit/syncs/pages"
)

// ErrNoStore is wrapped by the error for a store that has no cluster state, or whose cluster record is unreadable.
var ErrNoStore = errors.New("store contains no cluster state")

// maxIndexChanges is how many times an export rereads a sync whose index keeps changing.
const maxIndexChanges = 10

// ExportRecords writes a backup of all records except node leases. Nodes may keep running: each record is read
// atomically, at some time during the export. Damaged records and those that the store fails to serve are omitted, and
// listed in the summary. The backup also includes sync pages, which are read from objects.
//
// Each record is read before the records that it refers to. The order is warm sets, completion groups, transfers,
// groups, tasks. A completion group that has fired is therefore exported with its task.
func ExportRecords(ctx context.Context, records storage.RecordStore, objects pages.Objects, version string, w io.Writer) (Summary, error) {
	rec, cluster, err := readCluster(ctx, records)
	if err != nil {
		return Summary{}, err
	}
	header := Header{
		Format:    copyFormat,
		ClusterID: cluster.GetId(),
		Time:      time.Now().UTC().Truncate(time.Second),
		Version:   version,
	}
	c, err := newCopyWriter(w, header)
	if err != nil {
		return Summary{}, err
	}
	if err := c.record(rec.Key, rec.Body); err != nil {
		return Summary{}, err
	}
	for _, pass := range [][]string{{kindWarm, kindLink}, {kindCompletion}, {kindSync, kindBatch}, {kindTransfer}, {kindGroup}, {kindTask, kindMember, kindRemote, kindTeams, kindUnknown}} {
		wanted := func(key string) bool { return slices.Contains(pass, parseKey(key).kind) }
		err := eachRecord(ctx, records, "", wanted, func(one stored) error {
			if one.readErr != nil || isDamaged(one.Record) {
				c.trailer.LeftOut = append(c.trailer.LeftOut, one.Key)
				return nil
			}
			if parseKey(one.Key).kind == kindSync {
				return c.sync(ctx, records, objects, one.Record)
			}
			return c.record(one.Key, one.Body)
		})
		if err != nil {
			return Summary{}, err
		}
	}
	if err := c.close(); err != nil {
		return Summary{}, err
	}
	return Summary{Header: header, Trailer: c.trailer}, nil
}

// sync exports a sync's index pages, followed by its record. The index must be in the backup: without it, a restored
// feed would deliver everything again, and a mirror would keep files that were deleted from its source. If a run
// replaces the index during the export, sync repeats with the new record.
func (c *copyWriter) sync(ctx context.Context, records storage.RecordStore, objects pages.Objects, rec storage.Record) error {
	written := map[string]bool{}
	isNew := func(key string) bool { return !written[key] }
	write := func(key string, body []byte) error {
		written[key] = true
		return c.record(key, body)
	}
	for range maxIndexChanges {
		s := syncOf(rec)
		if s == nil {
			return c.record(rec.Key, rec.Body)
		}
		if err := pages.Open(objects, pagePrefix(s)).Each(ctx, isNew, write); err != nil {
			return fmt.Errorf("read index of %s: %w", rec.Key, err)
		}
		now, err := readOne(ctx, records, rec.Key)
		if err != nil || now == nil { // the sync may have been removed
			return err
		}
		later := syncOf(now.Record)
		if later == nil || slices.Equal(pages.TableOf(s.GetIndex()), pages.TableOf(later.GetIndex())) {
			return c.record(rec.Key, rec.Body)
		}
		rec = now.Record
	}
	if !upgrade.MayDeliverOnce(syncOf(rec)) { // a mirror rebuilds missing pages
		return c.record(rec.Key, rec.Body)
	}
	return fmt.Errorf("index of %s keeps changing; pause the sync and export again", rec.Key)
}

// syncOf decodes a sync record. It returns nil if this version cannot read it.
func syncOf(rec storage.Record) *recordpb.Sync {
	m, _ := checkStored(rec.Key, rec.Body)
	s, _ := m.(*recordpb.Sync)
	return s
}

// isDamaged reports whether an import would reject the record. Records from a newer version are exported unchanged.
func isDamaged(rec storage.Record) bool {
	_, wrong := checkStored(rec.Key, rec.Body)
	return wrong != nil && !wrong.newer
}

func readCluster(ctx context.Context, records storage.RecordStore) (storage.Record, *recordpb.Cluster, error) {
	rec, err := records.Get(ctx, record.ClusterKey)
	if storage.KindOf(err) == storage.ErrNotFound {
		return rec, nil, fmt.Errorf("%w: record %q is missing", ErrNoStore, record.ClusterKey)
	}
	if err != nil {
		return rec, nil, fmt.Errorf("read record %s: %w", record.ClusterKey, err)
	}
	m, wrong := checkStored(record.ClusterKey, rec.Body)
	if wrong != nil {
		return rec, nil, fmt.Errorf("%w: record %q: %s", ErrNoStore, record.ClusterKey, wrong.why)
	}
	cluster := m.(*recordpb.Cluster)
	if cluster.GetRestoring() {
		return rec, nil, fmt.Errorf("%w: a restore is in progress or was interrupted", ErrNoStore)
	}
	return rec, cluster, nil
}
