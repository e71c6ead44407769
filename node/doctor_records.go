package node

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"godwit/actors/record"
	"godwit/node/config"
	"godwit/node/secret"
	"godwit/node/statestore"
	"godwit/storage"
)

// maxNamedRecords is how many records Doctor lists by name for each severity.
const maxNamedRecords = 20

// records checks that all records and sync indexes are readable.
func (d *doctor) records(state config.StateStore, records storage.RecordStore, sealer *secret.Sealer) {
	const area = "records"
	if _, err := records.Get(d.ctx, record.ClusterKey); errors.Is(err, storage.ErrNotFound) {
		return // no node has started yet
	}
	report, err := statestore.CheckRecords(d.ctx, statestore.CheckConfig{
		Records:       records,
		Pages:         state.Pages(records),
		Sealer:        sealer,
		SkipLeftovers: true,
	})
	if err == nil {
		err = statestore.CheckKeys(d.ctx, records, sealer)
	}
	if err != nil || len(report.Findings) == 0 {
		d.note(area, "read", err, "all records are readable")
	}
	counts := map[Severity]int{}
	for _, f := range report.Findings {
		severity := SeverityWarning
		if f.Unreadable {
			severity = SeverityError
		}
		counts[severity]++
		if counts[severity] <= maxNamedRecords {
			d.add(area, f.Subject, severity, f.Detail)
		}
	}
	for _, severity := range []Severity{SeverityError, SeverityWarning} {
		if more := counts[severity] - maxNamedRecords; more > 0 {
			d.add(area, "read", severity, fmt.Sprintf("%d more; run 'godwit state fsck' to list all", more))
		}
	}
	for _, id := range slices.Sorted(maps.Keys(report.Keys)) {
		if slices.Contains(sealer.KeyIDs()[1:], id) {
			d.add(area, "keys", SeverityWarning, fmt.Sprintf(
				"non-primary key %s is still in use (secrets: %d); run 'godwit state rekey' before removing it", id, report.Keys[id]))
		}
	}
}
