package main

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strconv"
	"time"
)

// report writes a benchmark's results as a table, fastest first, followed by any errors.
func (r row) report(w io.Writer, source tree, entrants []*entrant) {
	if len(entrants) == 0 {
		return
	}
	t := table{head: []string{"tool", "wall s", "MB/s", "CPU s/GB", "peak RSS MiB", "runs"}}
	if source.hasSmallFiles() {
		t.head[2] = "files/s"
		t.head[3] = "CPU s"
	}
	if r.direct != nil {
		t.head = []string{"tool", "wall s", "CPU s", "heap MiB", "runs"}
	}
	if r.gauge != nil {
		t.head = append(t.head, r.gauge.title)
	}
	byTime := func(a, b *entrant) int {
		return cmp.Compare(medianSample(a.samples).wall, medianSample(b.samples).wall)
	}
	for _, e := range slices.SortedStableFunc(slices.Values(entrants), byTime) {
		if len(e.samples) > 0 {
			t.add(r.cells(source, e)...)
		}
	}
	fmt.Fprintf(w, "\n### %s: %s (%s)\n\n%s", r.name, r.title, source, t.String())
	for _, e := range entrants {
		if e.err != nil {
			fmt.Fprintf(w, "\n- %s: %v\n", e.name, e.err)
		}
	}
}

func (r row) cells(source tree, e *entrant) []string {
	m := medianSample(e.samples)
	rate := megabytesPerSecond(source.bytes, m.wall)
	cpu := fmt.Sprintf("%.2f", cpuPerGigabyte(m.cpu, source.bytes))
	if source.hasSmallFiles() {
		rate = float64(len(source.files)) / m.wall.Seconds()
		cpu = seconds(m.cpu)
	}
	cells := []string{e.name, seconds(m.wall), fmt.Sprintf("%.0f", rate), cpu, mebibytes(m.rss), strconv.Itoa(len(e.samples))}
	if r.direct != nil {
		cells = []string{e.name, seconds(m.wall), seconds(m.cpu), mebibytes(m.rss), strconv.Itoa(len(e.samples))}
	}
	if r.gauge != nil {
		cells = append(cells, r.gauge.cell(m.counted, source))
	}
	return cells
}

// seconds formats a duration in seconds, with three decimal places if it is under a second and two otherwise.
func seconds(d time.Duration) string {
	if d < time.Second {
		return fmt.Sprintf("%.3f", d.Seconds())
	}
	return fmt.Sprintf("%.2f", d.Seconds())
}

func mebibytes(bytes int64) string { return fmt.Sprintf("%.0f", float64(bytes)/mib) }
