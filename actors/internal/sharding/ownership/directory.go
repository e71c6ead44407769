package ownership

import "sync/atomic"

// Directory has the owners of all shards, as last known to this node. It is empty until the first
// Update, and safe for concurrent use.
type Directory struct {
	// Updated, if not nil, is called after each Update. It must be set before the first one.
	Updated func()

	table   atomic.Pointer[Table]
	manager atomic.Pointer[Manager]
}

// Owner returns the owner of a shard, Nobody if it is not known.
func (d *Directory) Owner(shard int) Owner {
	if table := d.table.Load(); table != nil {
		return (*table)[shard].Owner
	}
	return Nobody
}

// Refresh makes the manager read the table again.
func (d *Directory) Refresh() {
	if manager := d.manager.Load(); manager != nil {
		manager.tableChanged()
	}
}

// SetManager sets the manager that Refresh uses.
func (d *Directory) SetManager(k *Manager) { d.manager.Store(k) }

// Update replaces the table.
func (d *Directory) Update(t Table) {
	d.table.Store(&t)
	if d.Updated != nil {
		d.Updated()
	}
}
