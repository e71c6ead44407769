package ownership

import "sync/atomic"

// Directory caches the owners of all shards. It is empty until the first Update, and is safe for concurrent use.
type Directory struct {
	// Updated, if not nil, is called after each Update. It must be set before the first one.
	Updated func()

	table   atomic.Pointer[Table]
	manager atomic.Pointer[Manager]
}

// Owner returns a shard's owner, or Nobody if it is unknown.
func (d *Directory) Owner(shard int) Owner {
	if table := d.table.Load(); table != nil {
		return (*table)[shard].Owner
	}
	return Nobody
}

// Refresh makes the Manager reread the ownership table.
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
