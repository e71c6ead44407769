package postgres

import (
	"context"
	"net"
	"strings"
	"testing"

	"godwit/internal/retry"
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

func awaitRecord(t *testing.T, standby *postgrestest.Server, s *Store, key string) {
	t.Helper()
	await(t, standby, s.query("SELECT 1 FROM {schema}.godwit_records WHERE key = '"+key+"'").sql)
}

// running returns a store with the record "before" and a connection in each lane.
func running(t *testing.T, url string) *Store {
	t.Helper()
	s := open(t, url)
	check(t, create(t.Context(), s, "before"))
	check(t, get(forLease(t), s, "before"))
	return s
}

func forLease(t *testing.T) context.Context {
	return storage.WithPriority(t.Context(), storage.PriorityLease)
}

// hideHistory returns the URL parameter for a user who owns the database, but may not call the WAL and control functions.
func hideHistory(t *testing.T, server *postgrestest.Server) string {
	execute(t, server, "CREATE USER limited PASSWORD '"+postgrestest.Password+"'; ALTER DATABASE postgres OWNER TO limited; "+
		"REVOKE EXECUTE ON FUNCTION pg_current_wal_lsn, pg_walfile_name, pg_control_system FROM PUBLIC")
	return "&user=limited"
}

func urlOf(schema string, servers ...*postgrestest.Server) string {
	var hosts []string
	for _, server := range servers {
		hosts = append(hosts, server.Addr)
	}
	return postgrestest.URL(strings.Join(hosts, ",")) + "&schema=" + schema
}

func TestFormerPrimaryIsRefused(t *testing.T) {
	t.Parallel()
	schema := uniqueName()
	first := shared(t).Copy(t)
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

func TestPromotedStandbyIsNotUsed(t *testing.T) {
	t.Parallel()
	schema := uniqueName()
	primary := shared(t).Copy(t)
	standby := primary.Standby(t)
	urls := []string{urlOf(schema, primary, standby), urlOf(schema, standby, primary)}
	nodes := []*Store{open(t, urls[0]), open(t, urls[1])}
	check(t, create(t.Context(), nodes[0], "before"))
	check(t, get(t.Context(), nodes[1], "before"))
	awaitRecord(t, standby, nodes[0], "before")
	execute(t, standby, "SELECT pg_promote()")
	check(t, create(t.Context(), nodes[0], "after"))

	for i, s := range nodes {
		check(t, get(forLease(t), s, "after")) // opens another connection
		check(t, get(t.Context(), open(t, urls[i]), "after"))
	}
	for i, s := range nodes {
		disconnectAll(t, primary)
		err := get(t.Context(), open(t, urls[i]), "after")
		wantError(t, err, storage.ErrUnavailable, primary.Addr)
		wantError(t, err, storage.ErrUnavailable, "are primaries")
		wantRecovery(t, s, "after")
	}
}

// checkTwoPrimaries checks that new stores join a running one that has the record "after", and wait once it is closed.
func checkTwoPrimaries(t *testing.T, s *Store, used, other *postgrestest.Server, parameters string) {
	t.Helper()
	_, usedPort, _ := net.SplitHostPort(used.Addr)
	_, otherPort, _ := net.SplitHostPort(other.Addr)
	hostless := postgrestest.URL("") + "&schema=" + s.schema
	t.Setenv("PGHOST", "127.0.0.1,127.0.0.1")
	t.Setenv("PGPORT", otherPort+","+usedPort)
	for _, url := range []string{
		urlOf(s.schema, other, used),
		urlOf(s.schema, used, other),
		hostless,
		hostless + "&host=127.0.0.1,127.0.0.1&port=" + otherPort + "," + usedPort,
	} {
		check(t, get(t.Context(), s, "after"))
		joined := open(t, url+parameters)
		check(t, get(t.Context(), joined, "after"))
		check(t, get(forLease(t), joined, "after"))

		disconnectAll(t, used)
		err := get(t.Context(), open(t, url+parameters), "after")
		wantError(t, err, storage.ErrUnavailable, "are primaries")
		wantError(t, err, storage.ErrUnavailable, used.Addr)
		wantError(t, err, storage.ErrUnavailable, other.Addr)
		wantRecovery(t, s, "after")
	}
}

func TestTwoPromotedStandbys(t *testing.T) {
	for _, name := range []string{"visible timelines", "hidden timelines"} {
		t.Run(name, func(t *testing.T) {
			old := shared(t).Copy(t)
			parameters := ""
			if name == "hidden timelines" {
				parameters = hideHistory(t, old)
			}
			stray := old.Standby(t)
			good := old.Standby(t)
			s := running(t, urlOf(uniqueName(), old, stray, good)+parameters)
			awaitRecord(t, stray, s, "before")
			awaitRecord(t, good, s, "before")
			old.Crash()
			execute(t, good, "SELECT pg_promote()")
			wantRecovery(t, s, "before")
			check(t, create(t.Context(), s, "after"))
			execute(t, stray, "SELECT pg_promote()")
			checkTwoPrimaries(t, s, good, stray, parameters)

			good.Crash()
			check(t, good.Start())
			wantRecovery(t, s, "after")
		})
	}
}

func TestEmptyDatabaseIsNotUsed(t *testing.T) {
	t.Parallel()
	good := postgrestest.New(t)
	empty := shared(t)
	schema := uniqueName()
	url := urlOf(schema, empty, good)
	wantError(t, create(t.Context(), open(t, url), "k"), storage.ErrUnavailable, "are primaries")
	running(t, urlOf(schema, good)).Close()
	s := open(t, url)
	check(t, get(t.Context(), s, "before"))
	// A host that rejects the login does not hide the others.
	running(t, urlOf(uniqueName(), empty, good)+hideHistory(t, good))

	good.Crash()
	_ = get(t.Context(), s, "before") // may use a broken connection
	wantError(t, create(t.Context(), s, "k"), storage.ErrUnavailable, "was deleted")
	check(t, good.Start())
	wantRecovery(t, s, "before")
}

func TestNameWithSeveralAddresses(t *testing.T) {
	t.Parallel()
	used := shared(t).Copy(t)
	first := proxyTo(t, used)
	_, port, _ := net.SplitHostPort(first.Addr)
	listener, err := net.Listen("tcp", "[::1]:"+port)
	if err != nil {
		t.Skip(err)
	}
	second := postgrestest.NewProxy(listener, used.Addr)
	t.Cleanup(second.Close)
	url := fresh("localhost:" + port)
	node := func() *Store {
		s := open(t, url)
		s.pool.cfg.lookup = func(context.Context, string) ([]string, error) { return []string{"127.0.0.1", "::1"}, nil }
		return s
	}
	s := node()
	check(t, create(t.Context(), s, "before"))
	other := used.Copy(t)
	check(t, create(t.Context(), s, "after"))
	for _, proxy := range []*postgrestest.Proxy{first, second} {
		proxy.MoveTo(other.Addr)
		check(t, get(t.Context(), node(), "after"))
		proxy.MoveTo(used.Addr)
	}
	first.MoveTo(other.Addr)
	disconnectAll(t, used)
	wantError(t, get(t.Context(), node(), "after"), storage.ErrUnavailable, "are primaries")
}

func TestClientOfAnotherPrimaryDoesNotAttractAStore(t *testing.T) {
	t.Parallel()
	used := shared(t).Copy(t)
	address := proxyTo(t, used)
	s := running(t, fresh(used.Pooler(t)+","+address.Addr))
	other := used.Copy(t)
	check(t, create(t.Context(), s, "after"))
	check(t, get(t.Context(), open(t, urlOf(s.schema, other)), "before"))
	address.MoveTo(other.Addr)
	s.pool.primary.recheck(t.Context())
	check(t, get(t.Context(), s, "after"))
}

func TestIdleStoreFollowsAMovedAddress_Long(t *testing.T) {
	speedtest.Long(t)
	t.Parallel()
	old := shared(t).Copy(t)
	address := proxyTo(t, old)
	s := running(t, fresh(address.Addr))
	promoted := old.Standby(t)
	execute(t, promoted, "SELECT pg_promote()")
	check(t, create(t.Context(), open(t, urlOf(s.schema, promoted)), "after"))
	address.MoveTo(promoted.Addr)
	ctx, cancel := context.WithTimeout(t.Context(), 6*watchInterval)
	defer cancel()
	for get(ctx, s, "after") != nil {
		check(t, retry.Sleep(ctx, watchInterval/10))
	}
}

func TestServerWithSeveralAddresses(t *testing.T) {
	t.Parallel()
	server := shared(t).Copy(t)
	proxy := proxyTo(t, server)
	url := fresh(strings.Join([]string{proxy.Addr, server.Addr, server.Addr, server.Pooler(t)}, ","))
	s := running(t, url)
	proxy.Close()
	wantRecovery(t, s, "before")
	check(t, get(t.Context(), open(t, url), "before"))
}

func TestSilentHostDoesNotBlockThePrimary(t *testing.T) {
	t.Parallel()
	silent, err := net.Listen("tcp", "127.0.0.1:0")
	check(t, err)
	t.Cleanup(func() { _ = silent.Close() })
	server := shared(t).Copy(t)
	s := running(t, fresh(silent.Addr().String()+","+server.Addr)+"&connect_timeout=600")

	server.Crash()
	check(t, server.Start())
	wantRecovery(t, s, "before")
}

// A managed service logs an error for each query that it refuses, so the periodic check must not repeat one.
func TestHistoryIsQueriedOnceForEachServer(t *testing.T) {
	t.Parallel()
	server := shared(t).Copy(t)
	s := running(t, fresh(server.Addr)+hideHistory(t, server))
	execute(t, server, "GRANT EXECUTE ON FUNCTION pg_current_wal_lsn, pg_walfile_name, pg_control_system TO PUBLIC")
	s.pool.primary.recheck(t.Context())
	if timeline := s.pool.primary.current().timeline; timeline != "" {
		t.Errorf("the same server was asked again, and reported timeline %s", timeline)
	}

	server.Crash()
	check(t, server.Start())
	wantRecovery(t, s, "before")
	if s.pool.primary.current().timeline == "" {
		t.Error("the restarted server was not asked for its timeline")
	}
}

func TestMovedAddress(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"visible timelines", "hidden timelines", "pooler"} {
		t.Run(name, func(t *testing.T) {
			old := shared(t).Copy(t)
			address := proxyTo(t, old)
			url := fresh(address.Addr)
			switch name {
			case "hidden timelines":
				url += hideHistory(t, old)
			case "pooler":
				url = fresh(old.PoolerFor(t, address.Addr))
			}
			moveTo := func(server *postgrestest.Server) {
				address.MoveTo(server.Addr)
				if name == "pooler" { // its clients stay connected
					address.Drop()
					check(t, postgrestest.Await(t.Context(), strings.Split(url, "&")[0], "SELECT 1"))
				}
			}
			s := running(t, url)
			promoted := old.Standby(t)
			execute(t, promoted, "SELECT pg_promote()")
			moveTo(promoted)
			s.pool.primary.recheck(t.Context())
			for key, ctx := range map[string]context.Context{"after": t.Context(), "lease": forLease(t)} {
				if err := create(ctx, s, key); err != nil {
					wantError(t, err, storage.ErrUnavailable, "replaced")
					check(t, create(ctx, s, key))
				}
			}

			moveTo(old)
			address.Drop()
			_ = create(t.Context(), s, "last") // may use a broken connection
			wantError(t, create(t.Context(), s, "last"), storage.ErrUnavailable, "former primary")
			for server, want := range map[*postgrestest.Server]int{old: 1, promoted: 3} {
				if keys := execute(t, server, s.query("SELECT key FROM {schema}.godwit_records").sql); len(keys) != want {
					t.Errorf("%s has the records %q, want %d", server.Addr, keys, want)
				}
			}
		})
	}
}

func TestFailedLoginDoesNotChangeTheServer(t *testing.T) {
	t.Parallel()
	used := shared(t).Copy(t)
	parameters := hideHistory(t, used)
	schema := uniqueName()
	running(t, urlOf(schema, used)+parameters).Close()
	other := used.Copy(t)
	url := urlOf(schema, other, used) + parameters
	first := open(t, urlOf(schema, used)+parameters)
	check(t, create(t.Context(), first, "after"))
	s := open(t, url)
	check(t, get(t.Context(), s, "after"))

	execute(t, used, "ALTER USER limited CONNECTION LIMIT 1")
	wantError(t, get(t.Context(), open(t, url), "after"), storage.ErrUnavailable, "raise max_connections")
	check(t, get(forLease(t), s, "after"))
	execute(t, used, "ALTER USER limited NOLOGIN")
	s.pool.primary.recheck(t.Context())
	check(t, get(t.Context(), s, "after"))
}

// TestRunningStoreFollowsItsState replaces the server behind one address in every supported way.
func TestRunningStoreFollowsItsState(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"visible timelines", "hidden timelines", "pooler"} {
		t.Run(name, func(t *testing.T) {
			server := postgrestest.New(t)
			address := proxyTo(t, server)
			url := fresh(address.Addr)
			switch name {
			case "hidden timelines":
				url += hideHistory(t, server)
			case "pooler":
				url = fresh(server.PoolerFor(t, address.Addr))
			}
			s := running(t, url)
			last := "before"
			follows := func(step string, next *postgrestest.Server) {
				t.Helper()
				server = next
				address.MoveTo(server.Addr)
				check(t, postgrestest.Await(t.Context(), strings.Split(url, "&")[0], "SELECT 1"))
				wantRecovery(t, s, last)
				check(t, create(forLease(t), s, step))
				check(t, get(t.Context(), open(t, url), step))
				last = step
			}

			server.Crash()
			check(t, server.Start())
			follows("crash", server)
			follows("failover", failOver(t, server))
			follows("failback", failOver(t, server))
			restored := server.Copy(t)
			server.Crash()
			follows("restore", restored)
			if name != "visible timelines" {
				return
			}
			server.Upgrade(t)
			follows("upgrade", server)
			dump, err := server.Dump()
			check(t, err)
			moved := postgrestest.New(t)
			check(t, moved.Restore(dump))
			server.Crash()
			follows("move", moved)
		})
	}
}

func TestReadOnlyPrimaryServesReads(t *testing.T) {
	t.Parallel()
	server := shared(t).Copy(t)
	url := urlOf(uniqueName(), server.Standby(t), server)
	s := running(t, url)
	configure(t, server, "default_transaction_read_only", "on")
	started := open(t, url)
	check(t, get(t.Context(), started, "before"))
	for _, s := range []*Store{s, started} {
		err := create(t.Context(), s, "k")
		wantError(t, err, storage.ErrUnavailable, "disk space")
		if strings.Contains(err.Error(), "standby") {
			t.Errorf("a primary is called a standby: %v", err)
		}
		check(t, get(t.Context(), s, "before"))
	}
	configure(t, server, "default_transaction_read_only", "off")
	check(t, create(t.Context(), started, "k"))
}
