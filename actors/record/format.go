package record

import (
	"context"

	recordpb "godwit/protos/godwit/record/v1"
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

// CheckFormat returns an error if the cluster may have records in a format that this version cannot read.
func CheckFormat(cluster *recordpb.Cluster) error {
	if cluster.GetFormat() <= NewestFormat {
		return nil
	}
	return errcode.Errorf(errcode.NodeOutdated,
		"state store uses record format %d, but this version of godwit supports only up to %d: upgrade this node, "+
			"or restore a backup that this version can read", cluster.GetFormat(), NewestFormat)
}

// RaiseFormat sets the format in the cluster record to at least [Format], so that programs that cannot read the records
// refuse to start. A node calls it before it writes any record. Its errors are *errcode.Error.
func RaiseFormat(ctx context.Context, store storage.RecordStore) (err error) {
	defer backend.Convert(&err)
	for {
		cluster, version, err := readCluster(ctx, store)
		if err != nil || cluster.GetFormat() >= Format {
			return err
		}
		cluster.Format = Format
		switch err := writeCluster(ctx, store, cluster, version); {
		case storage.KindOf(err) == storage.ErrFull:
			return nil // users must be able to remove jobs; the next start tries again
		case !isWriteConflict(err):
			return err
		}
	}
}
