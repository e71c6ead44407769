package buckettest

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"godwit/storage/state/probe"
)

const skipped probe.Outcome = "skip"

// report runs checks and collects their results. Its table has no messages of errors, which may name the account.
type report struct{ rows []string }

func (r *report) add(name string, outcome probe.Outcome, note string) {
	r.rows = append(r.rows, fmt.Sprintf("| %-38s | %-7s | %s |\n", name, outcome, note))
}

func (r *report) String() string {
	return "| check | result | note |\n| --- | --- | --- |\n" + strings.Join(r.rows, "")
}

// run runs a check as a subtest, unless ctx has ended, and reports whether the check has passed.
func (r *report) run(ctx context.Context, t *testing.T, name string, check func(*testing.T)) bool {
	if ctx.Err() != nil {
		r.add(name, skipped, "interrupted")
		return false
	}
	began := time.Now()
	outcome := skipped
	ok := t.Run(name, func(t *testing.T) {
		check(t)
		outcome = probe.Pass
	})
	if !ok {
		outcome = probe.Fail
	}
	r.add(name, outcome, fmt.Sprintf("%.1f s", time.Since(began).Seconds()))
	return outcome == probe.Pass
}

// probed adds the checks of a probe, and returns an error if the store is not safe.
func (r *report) probed(area string, result probe.Report) error {
	var problems []string
	for _, c := range result.Checks {
		if c.Outcome == probe.Fail || c.Outcome == probe.Unknown {
			problems = append(problems, c.Name+": "+c.Detail)
			c.Detail = "see the messages"
		}
		r.add(area+": "+c.Name, c.Outcome, c.Detail)
	}
	if !result.Safe {
		return fmt.Errorf("%s: %s", area, strings.Join(problems, "\n"))
	}
	return nil
}
