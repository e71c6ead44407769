package node

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"godwit/node/config"
	"godwit/node/secret"
	"godwit/node/statestore"
	"godwit/storage"
)

// maxNamedRecords is how many unreadable records Doctor names.
const maxNamedRecords = 20

// records reads all records and the indexes of syncs.
func (d *doctor) records(state config.StateStore, records storage.RecordStore, sealer *secret.Sealer) {
	const area = "records"
	report, err := statestore.CheckRecords(d.ctx, statestore.CheckConfig{
		Records:       records,
		Pages:         state.Pages(records),
		Sealer:        sealer,
		SkipLeftovers: true,
	})
	if errors.Is(err, statestore.ErrNoStore) {
		return // no node has started yet
	}
	if err == nil {
		err = statestore.CheckKeys(d.ctx, records, sealer)
	}
	unreadable := slices.DeleteFunc(report.Findings, func(f statestore.Finding) bool { return !f.Unreadable })
	if err != nil || len(unreadable) == 0 {
		d.note(area, "read", err, "all records can be read")
	}
	for _, f := range unreadable[:min(len(unreadable), maxNamedRecords)] {
		d.add(area, f.Subject, SeverityError, f.Detail)
	}
	if more := len(unreadable) - maxNamedRecords; more > 0 {
		d.add(area, "read", SeverityError, fmt.Sprintf("%d more cannot be read; 'godwit state fsck' lists all", more))
	}
	for _, id := range slices.Sorted(maps.Keys(report.Keys)) {
		if slices.Contains(sealer.KeyIDs()[1:], id) {
			d.add(area, "keys", SeverityWarning, fmt.Sprintf(
				"the key with id %s is not the first, and is still needed (secrets: %d); run 'godwit state rekey' before you remove it", id, report.Keys[id]))
		}
	}
}
