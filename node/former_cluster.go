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

// An empty state store looks like a first start, even if the database was lost or --state-store has changed.
// Only the data folder shows that the node had work. The node runs anyway, and keeps what it last saw of
// its former cluster in formerFile. It warns until it is back in that cluster, or the file is deleted.
const formerFile = "former-cluster.json"

// formerCluster returns the id of the cluster that the node of a data folder has left behind, or would leave behind
// in a store with the given cluster. It returns "" if there is none, or if the node has moved to a cluster with work.
func formerCluster(ctx context.Context, folder, cluster string, records storage.RecordStore) (string, error) {
	kept := readFacts(folder, formerFile).Cluster
	former := cmp.Or(kept, readFacts(folder, lastSeenFile).Cluster)
	switch {
	case former == cluster || former == "":
		return "", nil
	case kept != "":
		return kept, nil
	}
	// Another node may have founded the cluster a moment ago, so its age proves nothing.
	if hasWork, err := statestore.HasWork(ctx, records); hasWork || err != nil {
		return "", err
	}
	return former, nil
}

// keepFormerCluster creates formerFile, or restores lastSeenFile from it if the node is back in that cluster.
func (n *Node) keepFormerCluster(ctx context.Context, cluster string) error {
	folder := n.cfg.DataDir
	former, err := formerCluster(ctx, folder, cluster, n.records)
	// A rename fails only in a folder in which the node could not have taken its lock.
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

// formerCluster warns before a node starts on a store that lacks its cluster. A running node warns by itself.
func (d *doctor) formerCluster(folder string, records storage.RecordStore) {
	cluster, _ := statestore.ClusterID(d.ctx, records) // a new store has none
	if former, _ := formerCluster(d.ctx, folder, cluster, records); former != "" && !serviceRuns(folder) {
		d.add("state store", "cluster", SeverityWarning, lacksCluster(former))
	}
}
