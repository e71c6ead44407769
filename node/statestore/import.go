package statestore

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"
	"google.golang.org/protobuf/proto"

	"godwit/actors"
	"godwit/actors/record"
	"godwit/internal/panics"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage"
	"godwit/syncs/pages"
)

// These errors mean that an import was rejected. Nothing was written.
var (
	ErrNotEmpty = errors.New("state store is not empty")
	ErrInUse    = errors.New("state store is in use")
)

// maxWrites is how many records are written at a time.
const maxWrites = 16

// ImportConfig specifies how a backup is restored.
type ImportConfig struct {
	// Replace removes the store's existing records first.
	Replace bool
	// LeaseExpiry is how long a lease is observed before its node counts as stopped. It must be
	// longer than the interval between renewals.
	LeaseExpiry time.Duration
	// Pages receives the sync pages. The default is the record store.
	Pages pages.Objects
}

// ImportRecords restores a backup into an empty store. It reads the backup twice, so that nothing is written before all
// of it is verified. No node can start on the store during the import. An interrupted import must be repeated with
// Replace.
//
// Each record gets a new write id, a higher epoch than it ever had, and no owner. As a result, the record's former
// owner is fenced off, and older API ETags no longer match. Tokens and bindings that were revoked in the replaced store
// are not restored.
func ImportRecords(ctx context.Context, records storage.RecordStore, r io.ReadSeeker, cfg ImportConfig) (Summary, error) {
	summary, cluster, teams, err := verifyCopy(r)
	if err != nil {
		return Summary{}, err
	}
	if _, err := r.Seek(0, io.SeekStart); err != nil {
		return Summary{}, fmt.Errorf("rewind backup: %w", err)
	}
	if cfg.Replace {
		err = checkIdle(ctx, records, cfg.LeaseExpiry)
	} else {
		err = checkEmpty(ctx, records)
	}
	if err != nil {
		return Summary{}, err
	}
	teams, summary.Access, err = teamsToImport(ctx, records, teams, summary.LeftOut)
	if err != nil {
		return Summary{}, err
	}
	version, err := lock(ctx, records, cluster, cfg.Replace)
	if err != nil {
		return Summary{}, err
	}
	if err := writeTeams(ctx, records, teams); err != nil {
		return Summary{}, err
	}
	if cfg.Pages == nil {
		cfg.Pages = records
	}
	if err := restore(ctx, records, cfg.Pages, r, uint64(max(time.Now().Unix(), 1))); err != nil {
		return Summary{}, err
	}
	if err := unlock(ctx, records, cluster, version); err != nil {
		return Summary{}, err
	}
	return summary, nil
}

// verifyCopy reads and verifies a whole backup. It returns the backup's summary, its cluster record, and its record of
// namespaces and tokens, which is nil if there is none.
func verifyCopy(r io.Reader) (Summary, *recordpb.Cluster, *recordpb.Teams, error) {
	var cluster *recordpb.Cluster
	var teams *recordpb.Teams
	seen := map[string]bool{}
	summary, err := readCopy(r, func(key string, body []byte) error {
		m, wrong := checkStored(key, body)
		if wrong != nil {
			return invalidCopy("record %s: %s", key, wrong.why)
		}
		if seen[key] {
			return invalidCopy("duplicate record %s", key)
		}
		seen[key] = true
		switch m := m.(type) {
		case *recordpb.Cluster:
			cluster = m
		case *recordpb.Teams:
			teams = m
		}
		return nil
	})
	switch {
	case err != nil:
		return summary, nil, nil, err
	case cluster == nil || cluster.GetId() != summary.ClusterID:
		return summary, nil, nil, invalidCopy("missing cluster record")
	case cluster.GetShards() != record.Shards:
		return summary, nil, nil, invalidCopy("backup has %d shards, expected %d", cluster.GetShards(), record.Shards)
	}
	return summary, cluster, teams, nil
}

// checkEmpty returns an error if the store has records other than probes.
func checkEmpty(ctx context.Context, records storage.RecordStore) error {
	return eachKey(ctx, records, "", func(page []string) error {
		for _, key := range page {
			if parseKey(key).kind != kindProbe {
				return fmt.Errorf("%w: found record %s", ErrNotEmpty, key)
			}
		}
		return nil
	})
}

// lock first writes the cluster record in a form that prevents nodes from starting. It then removes
// the other records if replace is set, and checks that none is left. The order matters, because
// nodes must not use a partly emptied store.
func lock(ctx context.Context, records storage.RecordStore, cluster *recordpb.Cluster, replace bool) (storage.Version, error) {
	locked := proto.CloneOf(cluster)
	locked.Restoring = true
	body, err := proto.Marshal(locked)
	if err != nil {
		return "", fmt.Errorf("encode record %s: %w", record.ClusterKey, err)
	}
	var version storage.Version
	if replace {
		if version, err = overwrite(ctx, records, record.ClusterKey, body); err == nil {
			err = wipe(ctx, records)
		}
	} else {
		version, err = create(ctx, records, record.ClusterKey, body)
	}
	if err != nil {
		return "", err
	}
	return version, eachKey(ctx, records, "", func(page []string) error {
		for _, key := range page {
			if !slices.Contains([]string{kindProbe, kindCluster, kindTeams}, parseKey(key).kind) {
				return fmt.Errorf("%w: another process wrote %s", ErrInUse, key)
			}
		}
		return nil
	})
}

// unlock completes an import by writing the real cluster record, which allows nodes to start again. It fails if a node
// has started during the import, which can happen if the node read the cluster record just before the import locked it.
func unlock(ctx context.Context, records storage.RecordStore, cluster *recordpb.Cluster, version storage.Version) error {
	err := eachKey(ctx, records, actors.LeasePrefix, func(page []string) error {
		if len(page) > 0 {
			return fmt.Errorf("%w: node %s started during the import", ErrInUse, parseKey(page[0]).id)
		}
		return nil
	})
	if err != nil {
		return err
	}
	body, err := proto.Marshal(cluster)
	if err != nil {
		return fmt.Errorf("encode record %s: %w", record.ClusterKey, err)
	}
	if err := replace(ctx, records, storage.Record{Key: record.ClusterKey, Version: version}, body); err != nil {
		return fmt.Errorf("mark restore as complete: %w", err)
	}
	return nil
}

// restore writes a backup's pages, and all records except the cluster and teams records.
func restore(ctx context.Context, records storage.RecordStore, objects pages.Objects, r io.Reader, epoch uint64) error {
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(maxWrites)
	_, err := readCopy(r, func(key string, body []byte) error {
		isPage := strings.HasPrefix(key, pages.Root)
		switch parseKey(key).kind {
		case kindCluster, kindTeams, kindLease:
			return nil
		case kindProbe:
			if !isPage {
				return nil
			}
		}
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		g.Go(panics.Func(ctx, func() error {
			if isPage {
				return pages.Backup{key: body}.Restore(ctx, objects)
			}
			renewed, err := resetEnvelope(key, body, epoch)
			if err == nil {
				_, err = create(ctx, records, key, renewed)
			}
			return err
		}))
		return nil
	})
	return cmp.Or(g.Wait(), err)
}

// resetEnvelope prepares a shard's record from a backup for import. It raises the record's epoch and marks it as
// released, so that any node can take it over. The content is unchanged, except for syncs.
func resetEnvelope(key string, body []byte, epoch uint64) ([]byte, error) {
	switch parseKey(key).kind {
	case kindWarm, kindLink, kindMember, kindRemote, kindUnknown:
		return body, nil
	}
	env, wrong := openEnvelope(body)
	if wrong != nil {
		return nil, invalidCopy("record %s: %s", key, wrong.why)
	}
	if parseKey(key).kind == kindSync {
		if err := record.RestoreSync(env); err != nil {
			return nil, invalidCopy("record %s: %s", key, err)
		}
	}
	env.WriteId = make([]byte, 16)
	_, _ = rand.Read(env.WriteId) // never fails, see crypto/rand
	env.Epoch = max(env.GetEpoch()+1, epoch)
	env.Sequence++
	env.Owner.Released = true
	out, err := proto.Marshal(env)
	if err != nil {
		return nil, fmt.Errorf("encode record %s: %w", key, err)
	}
	return out, nil
}

// maxTries is the maximum number of attempts for a write with an unknown outcome.
const maxTries = 3

// create writes a record that must not exist.
func create(ctx context.Context, records storage.RecordStore, key string, body []byte) (storage.Version, error) {
	for n := 1; ; n++ {
		version, err := records.Create(ctx, key, body)
		if err != nil {
			version, err = storage.Settle(ctx, records, key, body, "", err)
		}
		switch kind := storage.KindOf(err); {
		case err == nil:
			return version, nil
		case kind == storage.ErrExists:
			return "", fmt.Errorf("%w: another process wrote %s", ErrInUse, key)
		case kind == storage.ErrCorrupt && n < maxTries: // listings omit records with a damaged key
			if err := record.Discard(ctx, records, key); err != nil {
				return "", fmt.Errorf("remove record %s: %w", key, err)
			}
		case n == maxTries || !slices.Contains([]storage.Kind{storage.ErrConflict, storage.ErrUnknown, storage.ErrUnavailable}, kind):
			return "", fmt.Errorf("write record %s: %w", key, err)
		}
	}
}

// overwrite writes a record whether it is missing, intact or damaged.
func overwrite(ctx context.Context, records storage.RecordStore, key string, body []byte) (storage.Version, error) {
	for n := 1; ; n++ {
		rec, err := records.Get(ctx, key)
		switch storage.KindOf(err) {
		case storage.ErrNotFound:
			return create(ctx, records, key, body)
		case storage.ErrCorrupt:
			if err := record.Discard(ctx, records, key); err != nil {
				return "", fmt.Errorf("remove record %s: %w", key, err)
			}
			return create(ctx, records, key, body)
		}
		var version storage.Version
		if err == nil {
			if version, err = records.CompareAndSwap(ctx, key, body, rec.Version); err != nil {
				version, err = storage.Settle(ctx, records, key, body, rec.Version, err)
			}
		}
		switch kind := storage.KindOf(err); {
		case err == nil:
			return version, nil
		case n == maxTries || kind == storage.ErrDenied || kind == storage.ErrCorrupt:
			return "", fmt.Errorf("write record %s: %w", key, err)
		}
	}
}
