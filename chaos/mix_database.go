package chaos

import (
	"encoding/json"
	"fmt"
	"net/http"
	"sync/atomic"
	"time"

	"godwit/chaos/history"
	"godwit/chaos/proxy"
	"godwit/storage/state/postgres/postgrestest"
)

const storePostgres = "postgres"

// recordWrites is SQL that adds a logging trigger to the records table as soon as a node creates it. Unlike a proxy,
// the trigger captures exactly the writes that were committed before a crash.
const recordWrites = `
CREATE TABLE public.writes (node text, began timestamptz, ended timestamptz, key text, replaced text, version text, body text);
CREATE FUNCTION public.record_write() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
	INSERT INTO public.writes VALUES (current_setting('application_name'), now(), clock_timestamp(),
		coalesce(NEW.key, OLD.key), OLD.version, NEW.version, encode(NEW.body, 'base64'));
	RAISE NOTICE '%', NEW.version;
	RETURN NULL;
END $$;
CREATE FUNCTION public.watch_records() RETURNS event_trigger LANGUAGE plpgsql AS $$ BEGIN
	IF to_regclass('godwit.godwit_records') IS NOT NULL THEN
		CREATE OR REPLACE TRIGGER record_write AFTER INSERT OR UPDATE OR DELETE ON godwit.godwit_records
			FOR EACH ROW EXECUTE FUNCTION public.record_write();
	END IF;
END $$;
CREATE EVENT TRIGGER watch_records ON ddl_command_end WHEN TAG IN ('CREATE TABLE') EXECUTE FUNCTION public.watch_records()`

// mixDatabase is a state store in PostgreSQL, which the nodes reach through a proxy.
type mixDatabase struct {
	server *postgrestest.Server
	proxy  *postgrestest.Proxy
	// reserved is set while a database fault is in progress.
	reserved atomic.Bool
}

// openDatabase starts a database with synchronous_commit off by default, so that a crash can lose recent commits.
func (m *mix) openDatabase() error {
	server, err := postgrestest.Open()
	if err != nil {
		return err
	}
	m.closers = append(m.closers, server.Close)
	listener, err := m.opts.Driver.Listen(0)
	if err != nil {
		return err
	}
	m.database = &mixDatabase{server: server, proxy: postgrestest.NewProxy(listener, server.Addr)}
	m.closers = append(m.closers, m.database.proxy.Close)
	_, err = postgrestest.Query(postgrestest.URL(server.Addr), recordWrites+"; ALTER DATABASE postgres SET synchronous_commit = off")
	return err
}

// url returns the state store URL for a node.
func (d *mixDatabase) url(number int, spool string) string {
	return fmt.Sprintf("%s&application_name=n%d&spool=%s", postgrestest.URL(d.proxy.Addr), number, spool)
}

// recordDatabaseWrites adds the committed writes to the history as equivalent S3 requests.
func (m *mix) recordDatabaseWrites() error {
	rows, err := postgrestest.Query(postgrestest.URL(m.database.server.Addr), "SELECT to_json(writes) FROM public.writes")
	if err != nil {
		return fmt.Errorf("read the writes of the database: %w", err)
	}
	start := time.Now().Add(-m.rec.Now())
	for _, row := range rows {
		var w struct {
			Node, Key, Replaced, Version string
			Began, Ended                 time.Time
			Body                         []byte
		}
		if err := json.Unmarshal(row[0], &w); err != nil {
			return fmt.Errorf("read a write of the database: %w", err)
		}
		s := proxy.Describe(w.Key, w.Body)
		s.Op = "put"
		s.Status = http.StatusOK
		if _, lost := m.database.proxy.Lost.Load(w.Version); !lost {
			s.Told = http.StatusOK
		}
		s.ETag = w.Version
		s.IfMatch = w.Replaced
		switch {
		case w.Version == "":
			s.Op = "delete"
		case w.Replaced == "":
			s.IfNoneMatch = "*"
		}
		m.rec.Add(history.Event{At: w.Began.Sub(start), End: w.Ended.Sub(start), Node: w.Node, Store: s})
	}
	return nil
}
