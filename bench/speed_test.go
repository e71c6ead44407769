//go:build integration

package main

import (
	"context"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"
)

// scripted returns a tool that runs a script with the program as $1, the result as $2 and the state
// folder as $3.
func scripted(program, script string) tool {
	return tool{program, []string{program}, func(p programs, work workload) []string {
		return shell(script, p[program], work.dest(), work.state)
	}}
}

const (
	writeRight = `printf right >"$2"`
	writeWrong = `printf wrong >"$2"`
)

// textRow is a row whose only file has the content "right".
func textRow(tools ...tool) row {
	return row{
		name: "text", from: local, to: local, tools: tools,
		files: func(_ context.Context, folder string, _ float64) error {
			return makeFile(filepath.Join(folder, fileName), strings.NewReader("right"))
		},
	}
}

// compareRow runs a row for two rounds and returns the report. With against, it compares releases.
func compareRow(t *testing.T, r row, against string) (string, error) {
	o := options{rounds: 2, scale: 1, timeout: time.Hour, against: against, flush: func() {}}
	s := &stage{dir: t.TempDir(), log: io.Discard, programs: programs{"godwit": "current", "peer": "peer"}}
	run := compareSpeed
	if against != "" {
		run = compareRelease
	}
	var report strings.Builder
	err := run(t.Context(), o, s, []row{r}, &report)
	return report.String(), err
}

func TestOnlyGodwitFailsTheBenchmark(t *testing.T) {
	noServer := textRow(scripted("godwit", writeRight))
	noServer.from = web
	for _, tc := range []struct {
		row   row
		says  string
		fails bool
	}{
		{textRow(scripted("godwit", writeRight), scripted("peer", writeRight)), "| peer |", false},
		{textRow(scripted("godwit", writeRight), scripted("peer", writeWrong)), "- peer: wrong result", false},
		{textRow(scripted("godwit", writeRight), scripted("absent", writeRight)), "absent is not installed", false},
		{noServer, "nginx is not installed", false},
		{textRow(scripted("godwit", writeWrong)), "- godwit: wrong result", true},
		{textRow(scripted("godwit", writeRight+"; exit 7")), "exit status 7", true},
		{textRow(scripted("peer", writeRight), scripted("godwit", "true")), "- godwit: wrong result", true},
	} {
		report, err := compareRow(t, tc.row, "")
		if !strings.Contains(report, tc.says) || (err != nil) != tc.fails {
			t.Errorf("want %q, got %v and:%s", tc.says, err, report)
		}
	}
}

func TestUnchangedRowMeasuresTheSecondRun(t *testing.T) {
	// The first run adds 1 to the count, and a run that finds its result and its state adds 3.
	log := filepath.Join(t.TempDir(), "log")
	must(t, os.WriteFile(log, nil, 0o644))
	t.Setenv("BENCH_LOG", log)
	r := textRow(scripted("godwit", `test -e "$2" && test -e "$3/index" && printf xx >>"$BENCH_LOG"
		printf x >>"$BENCH_LOG"; : >"$3/index"; `+writeRight))
	r.gauge = &gauge{
		read: func(workload) (int64, error) {
			text, err := os.ReadFile(log)
			return int64(len(text)), err
		},
		cell: func(count int64, _ tree) string { return "count " + strconv.FormatInt(count, 10) },
	}
	for unchanged, want := range map[bool]string{false: "| count 1 |", true: "| count 3 |"} {
		r.unchanged = unchanged
		if report, err := compareRow(t, r, ""); err != nil || !strings.Contains(report, want) {
			t.Errorf("want %q, got %v and:%s", want, err, report)
		}
	}
}

func TestAgainstExcusesOnlyTheRelease(t *testing.T) {
	release, err := os.Executable()
	must(t, err)
	report, err := compareRow(t, textRow(scripted("godwit", `test "$1" = current && `+writeRight)), release)
	if err != nil || !strings.Contains(report, filepath.Base(release)+" cannot run the row text") {
		t.Errorf("a release that lacks a command: %v:%s", err, report)
	}
	report, err = compareRow(t, textRow(scripted("godwit", `test "$1" != current && `+writeRight)), release)
	if err == nil || !strings.Contains(report, "this build cannot run the row text") {
		t.Errorf("a build that fails: %v:%s", err, report)
	}
}

func TestRatiosAreBelowOneForAnImprovement(t *testing.T) {
	release := &entrant{samples: []sample{{wall: 4 * time.Second, cpu: time.Second, rss: 100}}}
	current := &entrant{samples: []sample{{wall: time.Second, cpu: 2 * time.Second, rss: 50}}}
	if got, want := ratioCells(release, current), []string{"4.00", "1.00", "0.25", "2.00", "0.50"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestRowsHaveUniqueNamesAndBeginWithGodwit(t *testing.T) {
	for _, r := range rows() {
		if !r.tools[0].isGodwit() || len(selectedRows([]string{r.name})) != 1 {
			t.Errorf("row %s", r.name)
		}
	}
	if slices.ContainsFunc(selectedRows(nil), func(r row) bool { return r.onRequest }) {
		t.Error("a row runs without being requested")
	}
}

func TestToolIsStoppedWhenItsFilesHaveArrived(t *testing.T) {
	for script, fails := range map[string]bool{
		writeRight + "; sleep 3600": false,
		writeRight + "; exit 7":     false,
		writeWrong + "; sleep 3600": true,
		"exit 7":                    true,
		"true":                      true,
	} {
		r := textRow(scripted("godwit", script))
		r.to = arrivals
		if _, err := compareRow(t, r, ""); (err != nil) != fails {
			t.Errorf("the script %q gave %v, want a failure: %v", script, err, fails)
		}
	}
}
