package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"godwit/storage/state/postgres/postgrestest"
)

// Transfer counts for the postgres benchmark at scale 1.
const (
	databaseList   = 5000
	databaseSingle = 200
)

// databaseRows returns the benchmarks for a service that stores its state in PostgreSQL.
func databaseRows() []row {
	return []row{{
		name:    "postgres",
		title:   "A service on PostgreSQL runs a list of small downloads",
		files:   sizingFiles,
		from:    webAnyName,
		to:      local,
		tools:   []tool{{name: "godwit", needs: []string{"godwit"}}},
		figures: measureDatabase,
	}}
}

// startDatabase starts PostgreSQL with its default durability and cache size, plus the given settings.
func startDatabase(settings ...string) (*postgrestest.Server, error) {
	db, err := postgrestest.Open()
	if errors.Is(err, postgrestest.ErrNotInstalled) {
		return nil, fmt.Errorf("%w: %w", errSkipped, err)
	}
	if err != nil {
		return nil, err
	}
	db.Crash()
	db.Settings = append([]string{"--fsync=on", "--shared-buffers=128MB"}, settings...)
	if err := db.Start(); err != nil {
		db.Close()
		return nil, err
	}
	return db, nil
}

// measureDatabase runs single transfers on an idle service, and then a list.
func measureDatabase(ctx context.Context, p programs, work workload, scale float64) ([]figure, error) {
	db, err := startDatabase("--shared-preload-libraries=pg_stat_statements")
	if err != nil {
		return nil, err
	}
	defer db.Close()
	url := postgrestest.URL(db.Addr)
	if _, err := postgrestest.Query(url, "CREATE EXTENSION pg_stat_statements"); err != nil {
		return nil, err
	}
	n := newBusyNode(p, work)
	n.folder = filepath.Join(work.state, "node")
	key := filepath.Join(work.state, "key")
	n.flags = []string{"--state-store", url, "--secrets-key-file", key}
	defer n.close()
	if err := errors.Join(os.WriteFile(key, []byte(strings.Repeat("0f", 32)), 0o600), n.startEmpty(ctx)); err != nil {
		return nil, err
	}
	single, err := n.timeSingleTransfers(ctx, scaledCount(databaseSingle, scale))
	if err != nil {
		return nil, err
	}
	count := scaledCount(databaseList, scale)
	work.to = localSite(filepath.Join(n.root(), "list"))
	list, err := writeTinyList(work, count)
	if err != nil {
		return nil, err
	}
	before, err := readDatabaseUsage(url)
	if err != nil {
		return nil, err
	}
	argv := []string{n.program, "get", "-q", "--no-progress", "--server", n.url, "-i", list, work.to.url}
	took, err := measure(ctx, command{argv: argv, env: work.defaultCollector()})
	if err != nil {
		return nil, err
	}
	after, err := readDatabaseUsage(url)
	transfers := float64(count)
	return []figure{
		{name: "transfers per second", value: transfers / took.wall.Seconds()},
		{name: "statements per transfer", value: (after.statements - before.statements) / transfers, most: 3},
		{name: "commits per transfer", value: (after.commits - before.commits) / transfers, most: 0.6},
		{name: "CPU of the database per transfer, ms", value: 1000 * (after.cpu - before.cpu).Seconds() / transfers},
		{name: "one transfer on an idle node, ms", value: 1000 * single.Seconds()},
	}, errors.Join(err, work.checkTinyFiles(work.to.folder, count))
}

// timeSingleTransfers downloads tiny files one after another, and returns the median time.
func (n *busyNode) timeSingleTransfers(ctx context.Context, count int) (time.Duration, error) {
	var times []time.Duration
	for i := range count {
		began := time.Now()
		download, err := n.api.Download(ctx, n.work.tinyTransfer(i, n.root()))
		if err != nil {
			return 0, err
		}
		if _, err := download.Wait(ctx, nil); err != nil {
			return 0, err
		}
		times = append(times, time.Since(began))
	}
	return median(times, func(a, b time.Duration) time.Duration { return (a + b) / 2 }), n.work.checkTinyFiles(n.root(), count)
}

// databaseUsage holds a database server's cumulative counters. BEGIN and COMMIT count as statements.
type databaseUsage struct {
	statements, commits float64
	cpu                 time.Duration
}

// selectUsage queries the statement and commit counts and the PIDs of all server processes.
const selectUsage = `SELECT sum(calls), sum(calls) FILTER (WHERE query = 'COMMIT'),
	split_part(pg_read_file('postmaster.pid'), E'\n', 1) || ' ' || (SELECT string_agg(pid::text, ' ') FROM pg_stat_activity)
	FROM pg_stat_statements`

func readDatabaseUsage(url string) (u databaseUsage, err error) {
	rows, err := postgrestest.Query(url, selectUsage)
	if err != nil {
		return u, err
	}
	for pid := range strings.FieldsSeq(string(rows[0][2])) {
		stat, _ := os.ReadFile("/proc/" + pid + "/stat") // an exited process is accounted to its parent
		u.cpu += cpuIn(string(stat))
	}
	if u.statements, err = strconv.ParseFloat(string(rows[0][0]), 64); err != nil {
		return u, err
	}
	u.commits, err = strconv.ParseFloat(string(rows[0][1]), 64)
	return u, err
}
