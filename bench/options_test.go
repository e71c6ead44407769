//go:build integration

package main

import (
	"io"
	"slices"
	"strings"
	"testing"
)

func TestDefaultTransfers(t *testing.T) {
	for args, want := range map[string]int{
		"-scenario many":                    1_000_000,
		"-scenario week":                    weekTransfers,
		"-scenario week -transfers 1000000": 1_000_000,
	} {
		if o, err := parseOptions(strings.Fields(args), io.Discard); err != nil || o.transfers != want {
			t.Errorf("%s: got %d transfers, %v; want %d", args, o.transfers, err, want)
		}
	}
}

func TestParseOptions(t *testing.T) {
	o, err := parseOptions([]string{"-row", "disk, rtt", "-tool", "curl", "-rounds", "5", "-kill-size", "64"}, io.Discard)
	if err != nil {
		t.Fatal(err)
	}
	if !slices.Equal(o.rows, []string{"disk", "rtt"}) || o.rounds != 5 || o.killSize != 64 {
		t.Errorf("parseOptions = %+v, want the rows disk and rtt, 5 rounds and the kill size 64", o)
	}
	if !wants(o.tools, "curl -o", false) || wants(o.tools, "wget2", false) || !wants(nil, "wget2", true) || wants(o.rows, "dis", true) {
		t.Error("the selection is wrong")
	}
	for _, args := range [][]string{
		{"-scenario", "sleep"},
		{"-rounds", "0"},
		{"-scale", "0"},
		{"-row", "disc"},
		{"-kill-size", "0"},
		{"-kill-rate", "0"},
		{"-timeout", "0s"},
		{"-against", "HEAD", "-scenario", "kill"},
		{"-against", "HEAD", "-tool", "curl"},
		{"extra"},
		{"-no-such-flag"},
	} {
		if _, err := parseOptions(args, io.Discard); err == nil {
			t.Errorf("%q is accepted", strings.Join(args, " "))
		}
	}
}
