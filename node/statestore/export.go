package statestore

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"godwit/actors/record"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage"
	"godwit/syncs/pages"
)

// ErrNoStore is wrapped by the errors for a place without state, or whose cluster record cannot be
// read.
var ErrNoStore = errors.New("store contains no cluster state")

// maxIndexChanges is how often an export begins again with a sync whose index has changed.
const maxIndexChanges = 10

// ExportRecords writes a copy of all records except the leases of nodes. Nodes may keep running: each
// record is read atomically, at some time during the export. Damaged and unserved records are omitted,
// and named in the summary. The copy also has the pages of syncs, which are read from objects.
//
// Each record is read before the records that it refers to. The order is warm sets, completion
// groups, transfers, groups, tasks. A group that has fired is therefore exported with its task.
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

// sync writes the pages of a sync, and then its record. Without its index, a feed would deliver everything again, and
// a mirror would keep files that have left its source. A run that ends meanwhile removes pages, so the record is then read again.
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
	if !record.MayDeliverOnce(syncOf(rec)) { // a mirror rebuilds the pages that are missing
		return c.record(rec.Key, rec.Body)
	}
	return fmt.Errorf("index of %s keeps changing; pause the sync and export again", rec.Key)
}

// syncOf returns nil for a record that this version cannot read.
func syncOf(rec storage.Record) *recordpb.Sync {
	m, _ := checkStored(rec.Key, rec.Body)
	s, _ := m.(*recordpb.Sync)
	return s
}

// isDamaged reports whether an import would refuse the record. Records of a newer version are
// exported unchanged.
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
