package node

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"

	"godwit/node/statestore"
	"godwit/storage"
)

// An empty state store looks like a first start, even if the database was lost or --state-store was changed. Only the
// data folder shows that the node had jobs. The node runs anyway, and saves the last known state of its former cluster
// in formerFile. It warns until it rejoins that cluster or the file is deleted.
const formerFile = "former-cluster.json"

// formerCluster returns the ID of the cluster that a data folder's node left, or would leave by using a store with the
// given cluster ID. It returns "" if there is none, or if the node moved to a cluster that has jobs.
func formerCluster(ctx context.Context, folder, cluster string, records storage.RecordStore) (string, error) {
	kept := readFacts(folder, formerFile).Cluster
	former := cmp.Or(kept, readFacts(folder, lastSeenFile).Cluster)
	switch {
	case former == cluster || former == "":
		return "", nil
	case kept != "":
		return kept, nil
	}
	// Another node may have just created the cluster, so check for jobs instead of relying on its age.
	if hasWork, err := statestore.HasWork(ctx, records); hasWork || err != nil {
		return "", err
	}
	return former, nil
}

// keepFormerCluster creates formerFile, or restores lastSeenFile from it if the node is back in that cluster.
func (n *Node) keepFormerCluster(ctx context.Context, cluster string) error {
	folder := n.cfg.DataDir
	former, err := formerCluster(ctx, folder, cluster, n.records)
	// Ignore errors: a rename can fail only in a folder that the node could not have locked either.
	switch kept := readFacts(folder, formerFile).Cluster; {
	case kept == cluster:
		_ = os.Rename(filepath.Join(folder, formerFile), filepath.Join(folder, lastSeenFile))
	case kept != former && former != "":
		_ = os.Rename(filepath.Join(folder, lastSeenFile), filepath.Join(folder, formerFile))
	}
	return err
}

// warnOfFormerCluster warns while formerFile exists.
func (n *Node) warnOfFormerCluster() {
	var err error
	if former := readFacts(n.cfg.DataDir, formerFile).Cluster; former != "" {
		err = fmt.Errorf("%s. To keep the new cluster instead, delete %s", lacksCluster(former), filepath.Join(n.cfg.DataDir, formerFile))
	}
	n.warn(warnNewCluster, err)
}

func lacksCluster(former string) string {
	return "state store is missing the schedules and transfers of cluster " + former + ", this node's previous cluster: stop all nodes, " +
		"then either fix state-store, or restore the previous state ('godwit state export', then import with --replace) and keep its secrets key"
}

// formerCluster warns if the node would start on a store that does not contain its cluster. A running node reports this
// itself.
func (d *doctor) formerCluster(folder string, records storage.RecordStore) {
	cluster, _ := statestore.ClusterID(d.ctx, records) // a new store has none
	if former, _ := formerCluster(d.ctx, folder, cluster, records); former != "" && !serviceRuns(folder) {
		d.add("state store", "cluster", SeverityWarning, lacksCluster(former))
	}
}
