package main

import (
	"errors"
	"fmt"
	"io"
)

// longRows multiplies the timeout for long benchmarks. These are the ones that report custom measurements, which run
// many commands.
const longRows = 12

// figure is a named measurement from a benchmark. Its target applies only at full scale.
type figure struct {
	name  string
	value float64
	// least and most bound the target range. most is 0 if there is no target.
	least, most float64
	// binding makes the target mandatory: the benchmark fails if it is missed. It is set for targets that are
	// documented and do not depend on the machine.
	binding bool
}

func (f figure) misses(scale float64) bool {
	return scale >= 1 && f.most > 0 && (f.value < f.least || f.value > f.most)
}

func (f figure) target() string {
	switch {
	case f.most == 0:
		return ""
	case f.least == 0:
		return fmt.Sprintf("at most %g", f.most)
	}
	return fmt.Sprintf("%g to %g", f.least, f.most)
}

// checkFigures returns an error for each binding figure that misses its target.
func checkFigures(figures []figure, scale float64) (err error) {
	for _, f := range figures {
		if f.binding && f.misses(scale) {
			err = errors.Join(err, fmt.Errorf("%s is %.2f, want %s", f.name, f.value, f.target()))
		}
	}
	return err
}

// medianFigures returns the median of each figure. All samples have the same figures.
func medianFigures(samples []sample) (medians []figure) {
	if len(samples) == 0 {
		return nil
	}
	for i, f := range samples[0].figures {
		var values []float64
		for _, s := range samples {
			values = append(values, s.figures[i].value)
		}
		f.value = median(values, func(a, b float64) float64 { return (a + b) / 2 })
		medians = append(medians, f)
	}
	return medians
}

// reportFigures writes a table with one column per tool that produced results, followed by any errors.
func (r row) reportFigures(w io.Writer, scale float64, entrants []*entrant) {
	if len(entrants) == 0 {
		return
	}
	t := table{head: []string{"figure", "target at full scale"}}
	var columns [][]figure
	var notes string
	for _, e := range entrants {
		if figures := medianFigures(e.samples); figures != nil {
			t.head = append(t.head, e.name)
			columns = append(columns, figures)
		}
		if e.err != nil {
			notes += fmt.Sprintf("\n- %s: %v\n", e.name, e.err)
		}
	}
	if len(columns) == 2 {
		t.head = append(t.head, "ratio")
	}
	for i := 0; len(columns) > 0 && i < len(columns[0]); i++ {
		cells := []string{columns[0][i].name, columns[0][i].target()}
		for _, column := range columns {
			cell := fmt.Sprintf("%.2f", column[i].value)
			if column[i].misses(scale) {
				cell += " (missed)"
			}
			cells = append(cells, cell)
		}
		if len(columns) == 2 {
			cells = append(cells, fmt.Sprintf("%.2f", columns[0][i].value/columns[1][i].value))
		}
		t.add(cells...)
	}
	fmt.Fprintf(w, "\n### %s: %s\n\n%s%s", r.name, r.title, t.String(), notes)
}
