package config

import (
	"net/url"
	"path"
	"path/filepath"
	"strings"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/backend/s3"
	"godwit/storage/state/postgres"
	"godwit/storage/state/recordlog"
	"godwit/syncs/pages"
	"godwit/transfer/place"
)

// StateStore is a parsed state store URL: a folder, an S3 location, or a PostgreSQL database.
type StateStore struct {
	// Dir is an absolute path, or "" for a remote store.
	Dir string
	// S3 has a bucket if the records or the spool are in S3.
	S3 s3.Config

	database *postgres.Config
	spoolDir string
}

// ParseStateStore parses dir:///abs/path, percent-encoded where necessary,
// s3://bucket/prefix?endpoint=… or postgres://host/database. The error never contains the URL.
func ParseStateStore(raw string) (StateStore, error) {
	switch scheme, rest, _ := strings.Cut(raw, "://"); scheme {
	case "dir":
		folder, err := url.PathUnescape(rest)
		if err != nil || !filepath.IsAbs(folder) || strings.ContainsAny(rest, "?#") || strings.Contains(folder, "\x00") {
			return StateStore{}, Errorf("state-store", "invalid URL: expected dir:///absolute/path (escape percent signs as %%25, # as %%23 and question marks as %%3F)")
		}
		return StateStore{Dir: filepath.Clean(folder), spoolDir: filepath.Join(folder, spoolFolder)}, nil
	case "s3":
		cfg, err := s3.ParseURL(raw)
		if err != nil {
			return StateStore{}, &Error{Key: "state-store", Message: "invalid URL", Err: err}
		}
		cfg.AwaitRenewal = true
		return StateStore{S3: cfg}, nil
	case "postgres", "postgresql":
		return parseDatabase(raw)
	}
	return StateStore{}, Errorf("state-store", "must start with dir://, s3:// or postgres://")
}

// parseDatabase parses a PostgreSQL state store URL. The optional "spool" parameter names another state store to use
// for spooled uploads, so that a cluster migrated from that store keeps its spooled data and its S3 server.
func parseDatabase(raw string) (StateStore, error) {
	database, err := postgres.ParseURL(raw)
	if err != nil {
		return StateStore{}, &Error{Key: "state-store", Message: "invalid URL", Err: err}
	}
	if database.Spool == "" {
		return StateStore{database: database}, nil
	}
	other, err := ParseStateStore(database.Spool)
	if err != nil || other.database != nil || other.Spool() == "" {
		return StateStore{}, Errorf("state-store", "spool must be dir:///absolute/path or s3://bucket/prefix?endpoint=… (escape & as %%26)")
	}
	return StateStore{S3: other.S3, database: database, spoolDir: other.spoolDir}, nil
}

// Warnings describes the parts of the URL that have no effect.
func (s StateStore) Warnings() []string {
	if s.database == nil {
		return nil
	}
	return s.database.Warnings()
}

// OpenRecords opens the record store.
func (s StateStore) OpenRecords() (storage.RecordStore, error) {
	if s.database != nil {
		return postgres.Open(s.database)
	}
	if s.Dir == "" {
		cfg, err := s.S3.WithEnvironment()
		if err != nil {
			return nil, err
		}
		return s3.OpenRecords(cfg)
	}
	if dataDir := filepath.Dir(s.Dir); dataDir == MachineFolder(filepath.Dir(filepath.Dir(dataDir))) {
		return recordlog.OpenOwn(s.Dir)
	}
	return recordlog.Open(s.Dir)
}

// Pages returns the store for the pages of sync indexes and reports. A local state store keeps them in separate files;
// a remote one keeps them alongside the records.
func (s StateStore) Pages(records storage.RecordStore) pages.Objects {
	if s.Dir != "" {
		return pages.Folder(s.Dir)
	}
	return records
}

// ObjectConfig returns the settings for s3:// sources and destinations, taken from the state store
// or else from the AWS command line's configuration.
func (s StateStore) ObjectConfig(pool *backend.BufferPool) (s3.Config, error) {
	cfg := s.S3
	cfg.Pool = pool
	cfg.Reserved = s.HoldsObject
	return cfg.WithEnvironment()
}

// HoldsObject reports whether the object "bucket/key" belongs to the state store, or might belong
// to it on a server that normalizes names.
func (s StateStore) HoldsObject(name string) bool {
	return s.S3.Bucket != "" && place.ObjectUnder(name, path.Join(s.S3.Bucket, s.S3.Prefix))
}

// PrivatePaths returns the files and folders that give access to the state.
func (s StateStore) PrivatePaths() []string {
	if s.database != nil {
		return s.database.SecretFiles()
	}
	return []string{s.Dir}
}

// StateFolder is the default state store, relative to the data folder.
const StateFolder = "state"

// OpenObjects opens the backend for s3:// sources and destinations. Unless the state store uses S3, invalid AWS
// settings are not an error here, because most commands never use S3; they only make S3 requests fail.
func (s StateStore) OpenObjects(pool *backend.BufferPool) (*s3.Backend, error) {
	var objects *s3.Backend
	cfg, err := s.ObjectConfig(pool)
	if err == nil {
		objects, err = s3.New(cfg)
	}
	if err != nil && s.S3.Bucket == "" {
		return s3.Unusable(pool, err), nil
	}
	return objects, err
}

// On a file system, spooled uploads are kept in spoolFolder. In S3 they use the record prefix plus spoolSuffix, because
// everything under the prefix itself is reserved for records.
const (
	spoolFolder = "spool"
	spoolSuffix = "-spool"
)

// Spool returns the URL of the spooled sources, with a slash at the end. It returns "" if the state
// store occupies a whole bucket, with no prefix, or is a database without the parameter spool.
func (s StateStore) Spool() string {
	switch {
	case s.spoolDir != "":
		return place.FileURL(s.SpoolDir() + "/")
	case s.S3.Prefix == "":
		return ""
	}
	return "s3://" + path.Join(s.S3.Bucket, s.S3.Prefix) + spoolSuffix + "/"
}

// SpoolDir returns the spool folder, or "" if the spool is not in a local folder.
func (s StateStore) SpoolDir() string { return s.spoolDir }

// InSpool reports whether a canonical URL is inside the spool, or could be on an object store that normalizes key
// names.
func InSpool(at, spool string) bool {
	folder, isS3 := place.S3Name(spool)
	if !isS3 {
		return strings.HasPrefix(at, spool)
	}
	name, isObject := place.S3Name(at)
	return isObject && place.ObjectUnder(name, folder)
}

// Redacted returns the URL of the store without credentials. For a folder, ParseStateStore can
// parse the result.
func (s StateStore) Redacted() string {
	if s.database != nil {
		return s.database.String()
	}
	if s.Dir != "" {
		return (&url.URL{Scheme: "dir", Path: s.Dir}).String()
	}
	return "s3://" + path.Join(s.S3.Bucket, s.S3.Prefix)
}
