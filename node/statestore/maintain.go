package statestore

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"godwit/node/config"
	"godwit/node/secret"
	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/backend/file"
	"godwit/storage/backend/s3"
	"godwit/storage/state/recordlog"
	"godwit/transfer/place"
)

// leaseWatch is how long leases are watched before a state store counts as unused. It is longer
// than the 15 s after which other nodes consider a lease expired, and after which an idle command notices a woken lease.
const leaseWatch = 18 * time.Second

// withRecords opens the configured state store, calls use, and closes it. A local store must already exist unless make
// is set.
func withRecords(cfg config.Config, make bool, use func(config.Config, config.StateStore, storage.RecordStore) error) error {
	// Clear the listen addresses so that they are not validated. They are unused here, and the configuration file may
	// lack related settings, such as advertise, that the node gets from flags.
	cfg.APIAddr = ""
	cfg.RemoteAddr = ""
	cfg.GossipAddr = ""
	cfg, err := cfg.Validate()
	if err != nil {
		return err
	}
	at, err := config.ParseStateStore(cfg.StateStore)
	if err != nil {
		return err
	}
	if _, err := os.Stat(at.Dir); at.Dir != "" && !make && err != nil {
		return &config.Error{Key: "state-store", Message: "cannot open store", Err: err}
	}
	records, err := at.OpenRecords()
	if err != nil {
		return OpenError(err)
	}
	if err = use(cfg, at, WithClient(records)); storage.KindOf(err) != "" {
		err = backend.StoreError(err)
	}
	if closer, ok := records.(io.Closer); ok {
		err = errors.Join(err, closer.Close())
	}
	return err
}

// OpenError converts an error from opening a store, and distinguishes a failed store from a
// misconfigured store.
func OpenError(err error) error {
	if storage.KindOf(err) != "" {
		return backend.StoreError(err)
	}
	return &config.Error{Key: "state-store", Message: "cannot open store", Err: err}
}

// Export writes a backup of the configured state store; see [ExportRecords].
func Export(ctx context.Context, cfg config.Config, w io.Writer) (out Summary, err error) {
	err = withRecords(cfg, false, func(cfg config.Config, at config.StateStore, records storage.RecordStore) error {
		out, err = ExportRecords(ctx, records, at.Pages(records), cfg.Version, w)
		out.Store = at.Redacted()
		return err
	})
	return out, err
}

// Import restores a backup into the configured state store; see [ImportRecords]. It probes the store first.
func Import(ctx context.Context, cfg config.Config, r io.ReadSeeker, replace bool) (out Summary, err error) {
	err = withRecords(cfg, true, func(cfg config.Config, at config.StateStore, records storage.RecordStore) error {
		if err := CheckReliable(ctx, records); err != nil {
			return err
		}
		out, err = ImportRecords(ctx, records, r, ImportConfig{Replace: replace, LeaseExpiry: leaseWatch, Pages: at.Pages(records)})
		if err != nil {
			return err
		}
		out.Store = at.Redacted()
		if sealer, _ := sealerIfAny(cfg); sealer != nil { // an import needs no key
			err := CheckKeys(ctx, records, sealer)
			out.WrongKeys = err != nil && storage.KindOf(err) == ""
		}
		return nil
	})
	return out, err
}

// Rekey re-encrypts all secrets in the configured state store with the first key; see [RekeyRecords].
func Rekey(ctx context.Context, cfg config.Config, keyLost bool) (out RekeyReport, err error) {
	err = withRecords(cfg, false, func(cfg config.Config, _ config.StateStore, records storage.RecordStore) error {
		sealer, err := sealerIfAny(cfg)
		if err != nil {
			return err
		}
		if sealer == nil {
			return config.Errorf("secrets-key-file", "is required: no key found in the data folder")
		}
		out, err = RekeyRecords(ctx, records, RekeyConfig{Sealer: sealer, KeyLost: keyLost, LeaseExpiry: leaseWatch})
		if log, isLog := records.(*recordlog.Log); err == nil && isLog {
			err = log.Compact() // drop the replaced entries, which the old key could decrypt
		}
		return err
	})
	return out, err
}

// Check reads all records in the configured state store, and searches for transfer leftovers in the file roots, in the
// buckets that records refer to and in the given buckets; see [CheckRecords].
func Check(ctx context.Context, cfg config.Config, buckets []string, repair, unclaimed bool) (out Report, err error) {
	err = withRecords(cfg, false, func(cfg config.Config, at config.StateStore, records storage.RecordStore) error {
		check := CheckConfig{
			Records:   records,
			Pages:     at.Pages(records),
			Spool:     at.Spool(),
			Repair:    repair,
			Unclaimed: unclaimed,
		}
		sealer, err := sealerIfAny(cfg)
		if err != nil {
			return err
		}
		// The key in the data folder may be the wrong one, because a state store located elsewhere can use a different
		// key.
		guess := &guessedKey{sealer: sealer}
		check.Sealer = guess
		hasOwnKey := at.Dir == filepath.Join(cfg.DataDir, config.StateFolder) && sealer != nil
		if cfg.SecretsKeyFile != "" || hasOwnKey {
			check.Sealer = sealer
		}
		if err := addPlaces(&check, cfg, at, buckets); err != nil {
			return err
		}
		out, err = CheckRecords(ctx, check)
		out.Store = at.Redacted()
		if guess.unread > 0 {
			out.Findings = append(out.Findings, Finding{
				Severity: SeverityWarning,
				Subject:  "secrets",
				Detail:   fmt.Sprintf("cannot check secrets in %d records: key not found, specify it with --secrets-key-file", guess.unread),
			})
		}
		return err
	})
	return out, err
}

// guessedKey is an Opener for use when it is not certain that the local key belongs to the state store. It counts the
// secrets that were encrypted with another key instead of reporting them as errors.
type guessedKey struct {
	sealer *secret.Sealer
	unread int
}

// Open implements [Opener].
func (g *guessedKey) Open(name string, sealed []byte) ([]byte, error) {
	if g.sealer == nil || !slices.Contains(g.sealer.KeyIDs(), secret.KeyID(sealed)) {
		g.unread++
		return nil, nil
	}
	return g.sealer.Open(name, sealed)
}

// addPlaces opens the stores in which a check searches for leftovers.
func addPlaces(check *CheckConfig, cfg config.Config, at config.StateStore, buckets []string) error {
	objects, err := at.OpenObjects(backend.NewBufferPool(int64(config.MinMemoryBudget)))
	if err != nil {
		return err
	}
	check.Objects = map[string]backend.PendingLister{"s3": objects}
	for _, where := range buckets {
		if name, isURL := place.S3Name(where); isURL {
			where = name
		}
		where = strings.Trim(where, "/")
		bucket, _, _ := strings.Cut(where, "/")
		if err := s3.ValidateBucket(bucket); err != nil {
			return config.Errorf("bucket", "%q: %s", where, err)
		}
		check.Places = append(check.Places, "s3://"+where+"/")
	}
	var roots []string
	for _, root := range cfg.FileRoots {
		real, err := filepath.EvalSymlinks(root)
		if err != nil {
			return &config.Error{Key: "file-root", Message: "cannot open folder", Err: err}
		}
		roots = append(roots, real)
		check.Places = append(check.Places, place.FileURL(real+"/"))
	}
	if spool := at.SpoolDir(); spool != "" {
		if _, err := os.Stat(spool); err == nil {
			roots = append(roots, spool)
		} else {
			check.Spool = "" // nothing was ever spooled
		}
	}
	if len(roots) == 0 {
		return nil
	}
	if check.Objects["file"], err = file.New(file.Config{Roots: roots}); err != nil {
		return &config.Error{Key: "file-root", Message: "cannot open folder", Err: err}
	}
	return nil
}

// sealerIfAny returns the sealer of a configuration, or nil if there is no key yet.
func sealerIfAny(cfg config.Config) (*secret.Sealer, error) {
	sealer, err := secret.FindSealer(cfg.SecretsKeyFile, cfg.DataDir)
	if err != nil {
		return nil, &config.Error{Key: "secrets-key-file", Message: "cannot load keys", Err: err}
	}
	return sealer, nil
}
