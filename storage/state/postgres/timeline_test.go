package postgres

import (
	"strings"
	"testing"

	"godwit/internal/speedtest"
	"godwit/storage"
	"godwit/storage/state/postgres/postgrestest"
)

// failOver replaces a primary with a new standby, and returns that.
func failOver(t *testing.T, primary *postgrestest.Server) *postgrestest.Server {
	t.Helper()
	standby := primary.Standby(t)
	primary.Crash()
	execute(t, standby, "SELECT pg_promote()")
	return standby
}

// disconnectAll ends the sessions of all stores on a server.
func disconnectAll(t *testing.T, server *postgrestest.Server) {
	t.Helper()
	const sessions = "FROM pg_stat_activity WHERE application_name = 'godwit'"
	execute(t, server, "SELECT pg_terminate_backend(pid) "+sessions)
	await(t, server, "SELECT 1 WHERE NOT EXISTS (SELECT "+sessions+")")
}

func urlOf(schema string, servers ...*postgrestest.Server) string {
	var hosts []string
	for _, server := range servers {
		hosts = append(hosts, server.Addr)
	}
	return postgrestest.URL(strings.Join(hosts, ",")) + "&schema=" + schema
}

func TestFormerPrimaryIsRefused_Long(t *testing.T) {
	speedtest.Long(t)
	t.Parallel()
	schema := uniqueName()
	first := postgrestest.New(t)
	second := first.Standby(t)
	idle := open(t, urlOf(schema, first, second))
	standbyFirst := open(t, urlOf(schema, second, first))
	check(t, create(t.Context(), idle, "before"))
	check(t, get(t.Context(), standbyFirst, "before"))
	await(t, second, idle.query("SELECT key FROM {schema}.godwit_records").sql)
	first.Crash()
	execute(t, second, "SELECT pg_promote()")
	check(t, create(t.Context(), open(t, urlOf(schema, second)), "after"))
	check(t, first.Start())

	wantRecovery(t, idle, "after")
	wantRecovery(t, standbyFirst, "after")
	check(t, get(t.Context(), open(t, urlOf(schema, first, second)), "after"))

	third := failOver(t, second)
	check(t, create(t.Context(), open(t, urlOf(schema, third)), "last"))
	_ = get(t.Context(), idle, "before") // may use a broken connection
	wantError(t, get(t.Context(), idle, "before"), storage.ErrUnavailable, "former primary")
	// A restart returns to the older timeline.
	check(t, get(t.Context(), open(t, urlOf(schema, first, second)), "before"))
	check(t, second.Start())
	wantError(t, get(t.Context(), open(t, urlOf(schema, first, second, third)), "last"), storage.ErrUnavailable, "are primaries")
	disconnectAll(t, first)
	check(t, get(t.Context(), open(t, urlOf(schema, first, second, third)), "last"))
}

func TestPromotedStandbyIsNotUsed_Long(t *testing.T) {
	speedtest.Long(t)
	t.Parallel()
	schema := uniqueName()
	primary := postgrestest.New(t)
	standby := primary.Standby(t)
	urls := []string{urlOf(schema, primary, standby), urlOf(schema, standby, primary)}
	running := []*Store{open(t, urls[0]), open(t, urls[1])}
	for _, s := range running {
		wantError(t, get(t.Context(), s, "after"), storage.ErrNotFound, "")
	}
	execute(t, standby, "SELECT pg_promote()")
	check(t, create(t.Context(), running[0], "after"))

	for i, s := range running {
		check(t, get(storage.WithPriority(t.Context(), storage.PriorityLease), s, "after")) // opens another connection
		check(t, get(t.Context(), open(t, urls[i]), "after"))
	}
	for i, s := range running {
		disconnectAll(t, primary)
		err := get(t.Context(), open(t, urls[i]), "after")
		wantError(t, err, storage.ErrUnavailable, primary.Addr)
		wantError(t, err, storage.ErrUnavailable, "are primaries")
		wantRecovery(t, s, "after")
	}
}

func TestServersThatAreNotRefused_Long(t *testing.T) {
	speedtest.Long(t)
	t.Parallel()
	old := postgrestest.New(t)
	execute(t, old, "CREATE USER limited PASSWORD 'limited'; REVOKE EXECUTE ON FUNCTION pg_current_wal_lsn FROM PUBLIC")
	promoted := failOver(t, old)
	check(t, old.Start())
	failedBack := promoted.Standby(t)
	execute(t, failedBack, "SELECT pg_promote()")
	for _, c := range []struct {
		name, url string
		refused   bool
	}{
		{"former primary", postgrestest.URL(old.Addr), true},
		{"same server", postgrestest.URL(promoted.Addr), false},
		{"planned failback", postgrestest.URL(failedBack.Addr), false},
		{"new server after a restore or an upgrade", postgrestest.URL(shared(t).Addr), false},
		{"pooler", postgrestest.URL(old.Pooler(t)), false},
		{"role without the functions", "postgres://limited:limited@" + old.Addr + "/postgres?sslmode=disable", false},
	} {
		before := open(t, postgrestest.URL(promoted.Addr))
		wantError(t, get(t.Context(), before, "k"), storage.ErrNotFound, "")
		after := open(t, c.url)
		after.pool.cfg.timelines.newest = before.pool.cfg.timelines.newest
		want := storage.ErrNotFound
		if c.refused {
			want = storage.ErrUnavailable
		}
		if err := get(t.Context(), after, "k"); storage.KindOf(err) != want {
			t.Errorf("%s: got %v, want %q", c.name, err, want)
		}
	}
}
