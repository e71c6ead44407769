package cli

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"
)

// Stamp formats at as RFC 3339 in UTC. It returns "" if at is nil.
func Stamp(at *timestamppb.Timestamp) string {
	if at == nil {
		return ""
	}
	return at.AsTime().Format(time.RFC3339)
}

// Age returns the time since at, or "" if at is not set.
func Age(at *timestamppb.Timestamp, now time.Time) string {
	if at == nil {
		return ""
	}
	return ShortDuration(max(now.Sub(at.AsTime()), 0))
}

// JoinLabels formats labels as key=value pairs, sorted by key.
func JoinLabels(labels map[string]string) string {
	var pairs []string
	for _, key := range slices.Sorted(maps.Keys(labels)) {
		pairs = append(pairs, key+"="+labels[key])
	}
	return strings.Join(pairs, " ")
}

// OrDash returns s, or a dash if s is empty, so that an empty table cell stays visible.
func OrDash(s string) string { return cmp.Or(s, "-") }

// Lowered formats an enum value in lowercase with hyphens, as used in output and flags.
func Lowered(v any) string {
	return strings.ToLower(strings.ReplaceAll(fmt.Sprint(v), "_", "-"))
}

// PrintProperties writes one property per line, and omits empty properties.
func PrintProperties(w io.Writer, rows [][2]string) {
	tb := &TextTable{}
	for _, row := range rows {
		if row[1] != "" {
			tb.Add(row[0], row[1])
		}
	}
	tb.Print(w)
}
