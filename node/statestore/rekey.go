package statestore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"godwit/actors"
	"godwit/actors/record"
	"godwit/internal/panics"
	"godwit/internal/retry"
	"godwit/node/secret"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage"
)

// ErrOtherKey is wrapped by the error for a running node that does not encrypt with the first key.
var ErrOtherKey = errors.New("another key is still in use")

const (
	// maxPasses is the maximum number of times that RekeyRecords reads all records. The second pass normally finds
	// nothing to do.
	maxPasses = 5
	// leasePoll is the interval at which the leases are polled.
	leasePoll = 500 * time.Millisecond
)

// RekeyConfig specifies how records are re-encrypted.
type RekeyConfig struct {
	Sealer *secret.Sealer
	// KeyLost declares that the old key is gone for good. Nodes can then start with the keys of Sealer, even though
	// these cannot decrypt any existing secret.
	KeyLost bool
	// LeaseExpiry is as in [ImportConfig].
	LeaseExpiry time.Duration
}

// RekeyReport is the result of Rekey.
type RekeyReport struct {
	// Key is the ID of the key that secrets are now encrypted with.
	Key string `json:"key"`
	// Resealed counts the records that were written.
	Resealed int64 `json:"resealed"`
	// Findings has errors for the records that may still need another key, and warnings for the nodes that did not
	// respond.
	Findings []Finding `json:"findings"`
}

// Complete reports whether all secrets now use the current encryption key, so that older keys are no longer needed.
func (r RekeyReport) Complete() bool { return !Report{Findings: r.Findings}.Damaged() }

// RekeyRecords re-encrypts all secrets in a store with the first key. Nodes may keep running if they encrypt with that
// key too; see [record.Resealer]. It returns after a pass over all records finds nothing to do, so it can be repeated
// after an interruption.
func RekeyRecords(ctx context.Context, records storage.RecordStore, cfg RekeyConfig) (RekeyReport, error) {
	report := RekeyReport{Key: cfg.Sealer.SealingKey()}
	_, _, err := readCluster(ctx, records)
	if err == nil && !cfg.KeyLost {
		err = CheckKeys(ctx, records, cfg.Sealer)
	}
	if err != nil {
		return report, err
	}
	silent, err := awaitSealingKey(ctx, records, report.Key, cfg.LeaseExpiry)
	if err != nil {
		return report, err
	}
	if err := saveKeyHistory(ctx, records, cfg.Sealer, cfg.KeyLost); err != nil {
		return report, err
	}
	for range maxPasses {
		p := &resealPass{records: records, sealer: cfg.Sealer, findings: []Finding{}}
		err := p.run(ctx)
		report.Resealed += p.written.Load()
		if err != nil {
			return report, err
		}
		if p.outdated > 0 {
			continue
		}
		report.Findings = p.findings
		for _, node := range slices.Sorted(maps.Keys(silent)) {
			report.Findings = append(report.Findings, Finding{
				Severity: SeverityWarning,
				Subject:  actors.LeasePrefix + node,
				Detail:   "node " + node + " is not responding and is assumed to be stopped; install the new key file before restarting it",
			})
		}
		now, err := leasesWithOtherKey(ctx, records, report.Key)
		if err == nil {
			err = checkUnchanged(silent, now)
		}
		return report, err
	}
	return report, fmt.Errorf("%w: records are still being written with it", ErrOtherKey)
}

// resealPass is one re-encryption pass over all records.
type resealPass struct {
	records storage.RecordStore
	sealer  *secret.Sealer
	// outdated counts the records that used another key. written counts how many of them were rewritten.
	outdated int
	written  atomic.Int64
	findings []Finding
}

func (p *resealPass) run(ctx context.Context) error {
	writes, ctx := errgroup.WithContext(ctx)
	writes.SetLimit(maxWrites)
	wanted := func(key string) bool {
		return parseKey(key).kind != kindProbe || strings.HasPrefix(key, record.EndedPrefix)
	}
	err := eachRecord(ctx, p.records, "", wanted, func(one stored) error {
		d := p.reseal(one)
		if d == nil {
			return nil
		}
		p.outdated++
		writes.Go(panics.Func(ctx, func() error { return p.write(ctx, one.Record, d) }))
		return nil
	})
	return cmp.Or(writes.Wait(), err)
}

// reseal returns a record with its secrets re-encrypted, or nil if it need not be written.
func (p *resealPass) reseal(one stored) *record.Decoded {
	if parseKey(one.Key).kind == kindUnknown {
		p.findings = append(p.findings, Finding{Severity: SeverityError, Subject: one.Key, Detail: unknownKind})
		return nil
	}
	d, err := record.Decode(one.Key, one.Body)
	changed := false
	switch {
	case one.readErr != nil:
		err = one.readErr
	case d != nil:
		changed, err = d.Reseal(p.sealer)
	}
	// Report errors only for primary records. The others either have no secrets or are summaries that the nodes rewrite
	// themselves.
	if at := record.AddressOf(one.Key); err != nil && one.Key == at.Key() {
		p.findings = append(p.findings, unreadable(one.Key, err))
	}
	if !changed {
		return nil
	}
	return d
}

// write stores a re-encrypted record. If the record changed in the meantime, it is left to the next pass.
func (p *resealPass) write(ctx context.Context, old storage.Record, d *record.Decoded) error {
	body, err := d.EncodeInPlaceOf(old.Version)
	if err == nil {
		err = replace(ctx, p.records, old, body)
	}
	switch {
	case err == nil:
		p.written.Add(1)
	case !storage.IsLost(err) && storage.KindOf(err) != storage.ErrConflict:
		return fmt.Errorf("write record %s: %w", old.Key, err)
	}
	return nil
}

// awaitSealingKey waits until all running nodes encrypt with the given key. It returns any leases that still name a
// different key but were not renewed within expiry.
func awaitSealingKey(ctx context.Context, records storage.RecordStore, key string, expiry time.Duration) (map[string]*recordpb.Lease, error) {
	before, err := leasesWithOtherKey(ctx, records, key)
	now := before
	for began := time.Now(); err == nil && len(now) > 0; {
		if time.Since(began) >= expiry {
			return now, checkUnchanged(before, now)
		}
		if err := wakeLeases(ctx, records); err != nil && !errors.Is(err, ErrInUse) {
			return nil, err
		}
		if err := retry.Sleep(ctx, leasePoll); err != nil {
			return nil, err
		}
		now, err = leasesWithOtherKey(ctx, records, key)
	}
	return nil, err
}

// leasesWithOtherKey returns the unreleased leases whose encryption key is not key, by node name.
func leasesWithOtherKey(ctx context.Context, records storage.RecordStore, key string) (map[string]*recordpb.Lease, error) {
	leases := map[string]*recordpb.Lease{}
	err := eachLease(ctx, records, func(_ stored, lease *recordpb.Lease) {
		if !lease.GetReleased() && lease.GetSealingKey() != key {
			leases[lease.GetNode()] = lease
		}
	})
	return leases, err
}

// checkUnchanged returns an error if any lease with another key changed, which shows that its node is running.
func checkUnchanged(before, now map[string]*recordpb.Lease) error {
	var running []string
	for _, node := range slices.Sorted(maps.Keys(now)) {
		lease := now[node]
		if lease.GetIncarnation() != before[node].GetIncarnation() || lease.GetRenewals() != before[node].GetRenewals() {
			running = append(running, fmt.Sprintf("node %s encrypts with key %s", node, lease.GetSealingKey()))
		}
	}
	if len(running) > 0 {
		return fmt.Errorf("%w: %s", ErrOtherKey, strings.Join(running, "; "))
	}
	return nil
}
