package chaos

import (
	"context"
	"errors"
	"fmt"
	mathrand "math/rand/v2"

	"godwit/chaos/proxy"
)

// databaseNemeses inject faults into a PostgreSQL state store.
var databaseNemeses = []Nemesis{
	{
		Kind:   "database.restart",
		About:  "the database crashes, and starts again",
		Needs:  needDatabase,
		Weight: 6,
		Plan:   planDatabaseFault(10, func(d *mixDatabase) { d.server.Crash() }, func(d *mixDatabase) error { return d.server.Start() }),
	},
	{
		Kind:   "database.drop",
		About:  "all connections to the database end",
		Needs:  needDatabase,
		Weight: 6,
		Plan:   planDatabaseFault(0, func(d *mixDatabase) { d.proxy.Drop() }, func(*mixDatabase) error { return nil }),
	},
	{
		Kind:   "database.silent",
		About:  "the open connections to the database stop responding",
		Needs:  needDatabase,
		Weight: 3,
		Plan: planDatabaseFault(12, func(d *mixDatabase) { d.proxy.Silence() }, func(d *mixDatabase) error {
			d.proxy.Drop()
			return nil
		}),
	},
	{
		Kind:   "database.lost",
		About:  "the reply to every fourth commit is lost",
		Needs:  needDatabase,
		Weight: 9,
		Plan: planDatabaseFault(6, func(d *mixDatabase) { d.proxy.LoseEvery.Store(4) }, func(d *mixDatabase) error {
			d.proxy.LoseEvery.Store(0)
			return nil
		}),
	},
}

// planDatabaseFault returns a Plan function for a fault that lasts up to longest seconds. Such faults do not overlap.
func planDatabaseFault(longest float64, begin func(*mixDatabase), end func(*mixDatabase) error) func(*mix, *mathrand.Rand) *plannedFault {
	return func(m *mix, dice *mathrand.Rand) *plannedFault {
		hold := m.lasts(dice, longest/10, longest)
		if !m.room() || m.database.reserved.Swap(true) {
			return nil
		}
		return &plannedFault{
			hold:   hold,
			detail: fmt.Sprintf("for %.1f s", hold.Seconds()),
			begin: func(context.Context) (undo, error) {
				calm := m.disturb(proxy.Rule{Scope: proxy.State}) // no-op rule, only for storeFailedSince
				begin(m.database)
				return func(ctx context.Context) error {
					defer m.database.reserved.Store(false)
					return errors.Join(end(m.database), calm(ctx))
				}, nil
			},
		}
	}
}
