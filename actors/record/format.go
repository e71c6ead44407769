package record

import (
	"context"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/transfer/errcode"
)

// One number decides which programs can share a cluster or a state store. Each release increases it by one, and writes
// its records with the number of the release before it. A program therefore runs beside the adjacent releases and on
// their records, and refuses the store of any later one.
const (
	// NewestFormat is the number of this version, which it announces to other nodes. It reads no higher format.
	NewestFormat = 15
	// Format is the format of every record that this version writes, and the lowest number that a member may announce.
	Format = NewestFormat - 1
	// LastRelease is the release that announces Format.
	LastRelease = "0.10.0"
)

// CheckFormat returns an error if the state store may have records in a format that this version cannot read.
func CheckFormat(ctx context.Context, store storage.RecordStore) error {
	cluster, _, err := readCluster(ctx, store)
	if err != nil {
		return backend.StoreError(err)
	}
	if cluster.GetFormat() > NewestFormat {
		return errcode.Errorf(errcode.NodeOutdated,
			"state store uses record format %d, but this version of godwit supports only up to %d: upgrade this node, "+
				"or restore a backup that this version can read", cluster.GetFormat(), NewestFormat)
	}
	return nil
}

// raiseFormat sets the format in the cluster record to at least [Format], so that programs that cannot read the records
// refuse to start.
func raiseFormat(ctx context.Context, store storage.RecordStore) error {
	for {
		cluster, version, err := readCluster(ctx, store)
		if err != nil || cluster.GetFormat() >= Format {
			return err
		}
		cluster.Format = Format
		if err := writeCluster(ctx, store, cluster, version); !isWriteConflict(err) {
			return err
		}
	}
}
