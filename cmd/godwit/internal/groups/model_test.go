package groups_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"godwit/internal/seedtest"
	"godwit/internal/speedtest"
	"godwit/node/nodetest"
)

// These tests run scenarios through the command line, against simulated nodes, and compare each step with a model.
// A scenario has the form "POLICY OPTION...: STEP; STEP". For the steps, see [world.do]. The options are:
//
//	list, put        add members with "get -i" or "put" instead of "get"
//	same, overwrite  use the same file names every night, with the same or with new content
//	short, long      set a deadline that passes during the step "enable", or one that never passes
//	submit           copy each member instead of calling a webhook
//	on-failure       also call the webhook if the group fails
//	abandon          do not enable the last group before the next night
//	cluster          run three nodes

func TestMain(m *testing.M) { nodetest.Main(m, nil) }

func TestCompletionScenarios(t *testing.T) {
	for name, scenario := range map[string]string{
		"retry needs a canceled member":  "all-succeeded short: add a slow; add b 404; enable",
		"retry keeps the quorum":         "quorum: add a 404; enable; fix a; group-retry",
		"members do not expire":          "all-finished: add a ok; expire",
		"cleanup keeps what is needed":   "all-succeeded submit: add a 404; add b ok; enable; clean",
		"retry after a cleanup":          "all-succeeded: add a 404; add b ok; enable; clean; fix a; group-retry",
		"delivery after a cleanup":       "all-finished: receiver 503; add a ok; add b 404; enable; clean; receiver 200; redeliver",
		"canceled transfer stays out":    "all-succeeded list same short: add a slow; enable; night; add a ok; enable",
		"running transfer joins":         "quorum same: add a ok; add b ok; add c slow; enable; night; add c slow",
		"repeated get keeps a member":    "all-succeeded: add a 404; enable; group-retry; add a ok",
		"completed transfer is counted":  "all-succeeded same abandon: add a ok; enable; night; add a ok",
		"abandoned group continues":      "all-succeeded long abandon: add a ok",
		"redelivery needs its own group": "all-finished: add a ok; enable; night; redeliver",
		"restart before a missed quorum": "quorum on-failure: add a ok; enable & restart",
		"quorum with a removed member":   "quorum: add a ok; add b ok; add c 404; enable; rm c; redeliver",
		"reused id is not the member":    "all-succeeded overwrite: receiver 503; add a ok; add b 404; enable; fix b; group-retry; rm a; night; add a 404; redeliver",
		"retry outlives its parent":      "all-succeeded: add a ok; add b 404; enable; rm a; add b slow; group-retry; night; restart",
		"retry during a delivery":        "all-finished: receiver 503; add a ok; add b 404; enable; stall b; retry b; redeliver; cancel b; redeliver",
		"quorum with a running member":   "quorum: add a ok; add b ok; add c slow; enable",
		"retry after an early quorum":    "quorum: receiver 503; add a ok; add b ok; add c 404; enable; stall c; retry c; redeliver",
		"quorum is met before enable":    "quorum: add a ok; add b ok; add c 404; add d 404; enable; fix c; retry c; group-retry",
		"quorum is met after a restart":  "quorum: add a ok; add b ok; add c 404; add d 404; add e 404; enable & restart; fix c; retry c; group-retry",
		"next night repeats a delivery":  "all-finished: receiver 503; add a ok; enable; redeliver; night; receiver 200; night",
		"canceled group runs no task":    "all-finished on-failure: add a slow; add b 404; enable; group-rm; group-cancel & restart; group-retry; fix a",
		"canceled group frees members":   "all-finished submit: add a ok; add b slow; group-cancel; group-cancel; enable; rm a; fix b",
		"dead letter keeps its group":    "all-finished: receiver 410; add a ok; enable; group-rm; night; receiver 200; night",
		"cancel comes too late":          "all-finished: receiver 503; add a ok; enable; group-cancel; receiver 200; redeliver; group-cancel",
	} {
		t.Run(name, func(t *testing.T) { play(t, scenario) })
	}
}

func TestCompletionModel(t *testing.T) {
	for seed := range seedtest.Seeds(speedtest.Cases(t, 4, 40, 300)) {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) { play(t, randomScenario(seed)) })
	}
}

// randomScenario returns up to three runs of a nightly script, with incidents between its commands.
func randomScenario(seed uint64) string {
	r := rand.New(rand.NewPCG(seed, 0))
	pick := func(choices ...string) string { return choices[r.IntN(len(choices))] }
	options := []string{
		pick("all-succeeded", "all-succeeded", "all-finished", "quorum"),
		pick("", "", "list", "put"),
		pick("", "same", "overwrite"),
		pick("", "", "short", "long"),
		pick("", "", "submit", "on-failure"),
		pick("", "abandon"),
	}
	crash := func() string { return "restart" }
	if seed%8 == 4 { // clusters are expensive, so every run has the same share of them
		options = append(options, "cluster")
		crash = func() string { return "takeover " + pick(nodetest.IP1, nodetest.IP2, nodetest.IP3) }
	}
	add := func(file string) string { return "add " + file + " " + pick("ok", "ok", "404", "slow") }
	var steps []string
	incidents := func(n int, files []string) {
		for range n {
			file := pick(files...)
			steps = append(steps, pick(
				add(file), "fix "+file, "repair", "break "+file, "retry "+file, "cancel "+file, "rm "+file, "rm "+file,
				"group-retry", "group-retry", "fix "+file+"; group-retry", "group-retry & "+crash(), "group-rm",
				"clean", "expire", crash(), "redeliver", "redeliver", "receiver "+pick("200", "410", "503"),
				"group-cancel", "group-cancel & "+crash(), "stall "+file+"; retry "+file+"; redeliver",
			))
		}
	}
	for night := range 1 + r.IntN(3) {
		if night > 0 {
			steps = append(steps, pick("night", "repair; redeliver; night"))
		}
		steps = append(steps, "receiver "+pick("200", "200", "200", "410", "503"))
		files := []string{"a", "b", "c"}[:min(3, 1+r.IntN(4))]
		for _, file := range files {
			steps = append(steps, add(file))
		}
		incidents(r.IntN(3), files)
		steps = append(steps, pick("enable", "enable", "enable", "enable", "enable & "+crash(), "expire"))
		if r.IntN(3) == 0 { // a member is retried between two attempts of the task
			file := pick(files...)
			steps = append(steps, "receiver 503", "redeliver", "stall "+file, "retry "+file, "redeliver")
		}
		incidents(r.IntN(6), files)
	}
	return strings.Join(strings.Fields(strings.Join(options, " ")), " ") + ": " + strings.Join(steps, "; ")
}
