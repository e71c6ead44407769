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

// formerFile records the last known state of a cluster that the node no longer finds in its state store. If the
// database was lost or --state-store was changed, the empty store looks like a first start, and only the data folder
// shows that the node had jobs. The node runs anyway, but warns until it rejoins that cluster or the file is deleted.
const formerFile = "former-cluster.json"

// formerCluster returns the ID of the cluster that the node in folder previously belonged to, if that differs from the
// given cluster. It returns "" if there is none, or if the node has moved to a cluster that already has jobs.
func formerCluster(ctx context.Context, folder, cluster string, records storage.RecordStore) (string, error) {
	kept := readFacts(folder, formerFile).Cluster
	former := cmp.Or(kept, readFacts(folder, lastSeenFile).Cluster)
	switch {
	case former == cluster || former == "":
		return "", nil
	case kept != "":
		return kept, nil
	}
	// If the new cluster already has jobs, assume that the node was moved there on purpose. The cluster's age would not
	// tell us that, because another node may have just created it.
	if hasWork, err := statestore.HasWork(ctx, records); hasWork || err != nil {
		return "", err
	}
	return former, nil
}

// keepFormerCluster preserves what the node knew about its previous cluster when it finds a different one in the state
// store, by renaming lastSeenFile to formerFile. It renames the file back if the node has returned to that cluster.
func (n *Node) keepFormerCluster(ctx context.Context, cluster string) error {
	folder := n.cfg.DataDir
	former, err := formerCluster(ctx, folder, cluster, n.records)
	// Ignore rename errors. The node has already locked the data folder, so the folder is writable.
	switch kept := readFacts(folder, formerFile).Cluster; {
	case kept == cluster:
		_ = os.Rename(filepath.Join(folder, formerFile), filepath.Join(folder, lastSeenFile))
	case kept != former && former != "":
		_ = os.Rename(filepath.Join(folder, lastSeenFile), filepath.Join(folder, formerFile))
	}
	return err
}

// warnOfFormerCluster raises a warning if the state store no longer contains the cluster that the node previously
// belonged to. It clears the warning once formerFile is gone.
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

// formerCluster warns if the state store does not contain the cluster that the node previously belonged to. The warning
// is omitted if the node is running, because it then reports the problem itself.
func (d *doctor) formerCluster(folder string, records storage.RecordStore) {
	cluster, _ := statestore.ClusterID(d.ctx, records) // a new store has none
	if former, _ := formerCluster(d.ctx, folder, cluster, records); former != "" && !serviceRuns(folder) {
		d.add("state store", "cluster", SeverityWarning, lacksCluster(former))
	}
}
