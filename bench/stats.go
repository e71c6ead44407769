package main

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
)

// median returns the middle value, or the mean of the two middle values. It returns 0 if there are
// no values.
func median[T cmp.Ordered](values []T, mean func(a, b T) T) T {
	var none T
	if len(values) == 0 {
		return none
	}
	sorted := slices.Sorted(slices.Values(values))
	middle := len(sorted) / 2
	if len(sorted)%2 == 1 {
		return sorted[middle]
	}
	return mean(sorted[middle-1], sorted[middle])
}

// medianSample returns a sample in which each field is the median of that field across samples.
func medianSample(samples []sample) sample {
	var walls, cpus []time.Duration
	var rss, counted []int64
	for _, s := range samples {
		walls = append(walls, s.wall)
		cpus = append(cpus, s.cpu)
		rss = append(rss, s.rss)
		counted = append(counted, s.counted)
	}
	return sample{
		wall:    median(walls, halfway),
		cpu:     median(cpus, halfway),
		rss:     median(rss, halfway),
		counted: median(counted, halfway),
		figures: medianFigures(samples),
	}
}

func halfway[T ~int64](a, b T) T { return a + (b-a)/2 }

// megabytesPerSecond returns a rate in 10^6 bytes per second, or 0 if wall is 0.
func megabytesPerSecond(bytes int64, wall time.Duration) float64 {
	if wall <= 0 {
		return 0
	}
	return float64(bytes) / 1e6 / wall.Seconds()
}

// cpuPerGigabyte returns the CPU seconds per 10^9 bytes, or 0 if bytes is 0.
func cpuPerGigabyte(cpu time.Duration, bytes int64) float64 {
	if bytes <= 0 {
		return 0
	}
	return cpu.Seconds() / (float64(bytes) / 1e9)
}

// table is a Markdown table with a header row.
type table struct {
	head []string
	rows [][]string
}

func (t *table) add(cells ...string) { t.rows = append(t.rows, cells) }

// String returns the table as Markdown. All columns but the first are right-aligned.
func (t *table) String() string {
	var b strings.Builder
	line := func(cells []string) { fmt.Fprintf(&b, "| %s |\n", strings.Join(cells, " | ")) }
	line(t.head)
	line(append([]string{"---"}, slices.Repeat([]string{"---:"}, len(t.head)-1)...))
	for _, row := range t.rows {
		line(row)
	}
	return b.String()
}
