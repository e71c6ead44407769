//go:build integration

package main

import (
	"context"
	"fmt"
	"os"
	"strings"
	"testing"
)

func TestOnlyBindingFiguresFailTheBenchmark(t *testing.T) {
	for _, tc := range []struct {
		figure figure
		err    error
		says   string
		fails  bool
	}{
		{figure{name: "size", value: 1, most: 2, binding: true}, nil, "| size | at most 2 | 1.00 |", false},
		{figure{name: "size", value: 3, most: 2, binding: true}, nil, "3.00 (missed)", true},
		{figure{name: "size", value: 0.5, least: 1, most: 2, binding: true}, nil, "| 1 to 2 | 0.50 (missed)", true},
		{figure{name: "time", value: 3, most: 2}, nil, "3.00 (missed)", false},
		{figure{}, fmt.Errorf("%w: no cgroup", errSkipped), "- godwit: skipped: no cgroup", false},
		{figure{}, os.ErrProcessDone, "already finished", true},
	} {
		r := textRow(scripted("godwit", ""))
		r.figures = func(context.Context, programs, workload, float64) ([]figure, error) {
			return []figure{tc.figure}, tc.err
		}
		if report, err := compareRow(t, r, ""); !strings.Contains(report, tc.says) || (err != nil) != tc.fails {
			t.Errorf("want %q, got %v and:%s", tc.says, err, report)
		}
	}
	if err := checkFigures([]figure{{value: 3, most: 2, binding: true}}, 0.5); err != nil {
		t.Errorf("a target applies at half the scale: %v", err)
	}
}

func TestFiguresOfAReleaseMayMissTheirTargets(t *testing.T) {
	release, err := os.Executable()
	must(t, err)
	r := textRow(scripted("godwit", ""))
	r.figures = func(_ context.Context, p programs, _ workload, _ float64) ([]figure, error) {
		size := map[string]float64{"current": 1, release: 4}[p["godwit"]]
		return []figure{{name: "size", value: size, most: 2, binding: true}}, nil
	}
	if report, err := compareRow(t, r, release); err != nil || !strings.Contains(report, "| 1.00 | 4.00 (missed) | 0.25 |") {
		t.Errorf("got %v and:%s", err, report)
	}
}
