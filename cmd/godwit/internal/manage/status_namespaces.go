package manage

import (
	"context"
	"slices"

	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/session"
	pb "godwit/protos/godwit/v1"
)

// jobStatus holds the rows and totals for one or more namespaces.
type jobStatus struct {
	rows    []statusRow
	summary *pb.Summary
}

// readJobs returns the status of the session's namespace.
func readJobs(ctx context.Context, a *cli.App, s *session.Session) (jobs jobStatus, err error) {
	if jobs.rows, err = statusRows(ctx, a, s); err != nil {
		return jobs, err
	}
	for i := range jobs.rows {
		jobs.rows[i].session = s
	}
	jobs.summary, err = s.Summary(ctx)
	return jobs, err
}

// readAllJobs returns the combined status of all namespaces that the caller can access.
func readAllJobs(ctx context.Context, a *cli.App, s *session.Session, t *session.Target) (jobStatus, error) {
	all := jobStatus{summary: &pb.Summary{Transfers: map[string]int32{}, Rates: map[string]int64{}, AttentionCodes: map[string]int32{}}}
	caller, err := s.Caller(ctx)
	if err != nil {
		return all, err
	}
	for _, name := range caller.GetNamespaces() {
		scoped, err := t.InNamespace(ctx, a, name)
		if err != nil {
			return all, err
		}
		// Make the commands suggested in the status output target this namespace. They copy their flags from Args, so
		// add --namespace there.
		advisor := &cli.App{Stderr: a.Stderr, Lookup: a.Lookup, Command: a.Command, RootFor: a.RootFor}
		advisor.Args = slices.Concat(a.Args, []string{"--namespace", name})
		jobs, err := readJobs(ctx, advisor, scoped)
		if err != nil {
			return all, err
		}
		for _, row := range jobs.rows {
			row.namespace = name
			all.rows = append(all.rows, row)
		}
		addSummary(all.summary, jobs.summary)
	}
	return all, nil
}

func addSummary(sum, s *pb.Summary) {
	addCounts(sum.Transfers, s.GetTransfers())
	addCounts(sum.Rates, s.GetRates())
	addCounts(sum.AttentionCodes, s.GetAttentionCodes())
	sum.DownloadRate += s.GetDownloadRate()
	sum.UploadRate += s.GetUploadRate()
	sum.NeedsAttention += s.GetNeedsAttention()
	sum.Incomplete = sum.Incomplete || s.GetIncomplete()
}

func addCounts[N int32 | int64](sum, counts map[string]N) {
	for key, n := range counts {
		sum[key] += n
	}
}
