package main

import (
	"context"
	"fmt"
	"io"
	"slices"

	"godwit/chaos/nodes"
	"godwit/chaos/scaleout"
)

// measureScaleOut runs each workload on a cluster limited by network bandwidth and writes the results as a table.
func measureScaleOut(ctx context.Context, o options, s *stage, w io.Writer) error {
	t := table{head: []string{"work", "nodes", "ideal, s", "time, s", "efficiency", "bytes fetched / size"}}
	for _, c := range slices.Concat(scaleout.EqualNodes(8), scaleout.Uneven()) {
		r, err := measureCluster(ctx, o, s, c)
		if err != nil {
			return err
		}
		s.note("scale-out: %s: %v", c.Name, r.Took)
		t.add(
			c.Name,
			fmt.Sprint(len(c.Rates)),
			fmt.Sprintf("%.1f", r.Ideal.Seconds()),
			fmt.Sprintf("%.1f", r.Took.Seconds()),
			fmt.Sprintf("%.2f", r.Efficiency()),
			fmt.Sprintf("%.2f", r.Fetched),
		)
	}
	fmt.Fprintf(w, "\n### Scale-out\n\n%s", t.String())
	return nil
}

func measureCluster(ctx context.Context, o options, s *stage, c scaleout.Case) (scaleout.Result, error) {
	ctx, cancel := context.WithTimeout(ctx, o.timeout)
	defer cancel()
	folder := s.path("cluster")
	if err := makeEmpty(folder); err != nil {
		return scaleout.Result{}, err
	}
	cluster, err := scaleout.Start(ctx, c, nodes.Loopback{}, s.programs["godwit"], folder)
	if err != nil {
		return scaleout.Result{}, err
	}
	defer cluster.Close()
	return cluster.Measure(ctx)
}
