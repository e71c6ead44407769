package create

import (
	"cmp"
	"fmt"
	"slices"

	"godwit/cmd/godwit/internal/cli"
	pb "godwit/protos/godwit/v1"
)

// excludeField is the UpdateSync field path for exclude patterns.
const excludeField = "filter.exclude"

// checkDestruction rejects an update that could make the sync delete or remove files unintentionally.
func (c *syncCommand) checkDestruction(old, values *pb.Sync, fields []string) error {
	after := func(field string) *pb.Sync {
		if slices.Contains(fields, field) {
			return values
		}
		return old
	}
	deletes := after("delete").GetDelete() != 0
	moves := after("remove_source").GetRemoveSource() || values.GetArchiveDir() != ""
	switch {
	case deletes && moves && !slices.Contains(fields, "delete"):
		return cli.Usagef("the next run would delete previously moved files; add --unset delete to keep them")
	case deletes, moves, values.GetDeleteExcluded():
		return cmp.Or(c.safeguard.checkNotEmpty(true), c.checkExclusions(old, after(excludeField).GetFilter().GetExclude()))
	}
	return nil
}

// checkExclusions rejects an update that drops an exclude pattern without --unset.
func (c *syncCommand) checkExclusions(old *pb.Sync, patterns []string) error {
	dropped := slices.DeleteFunc(slices.Clone(old.GetFilter().GetExclude()), func(p string) bool { return slices.Contains(patterns, p) })
	stated := slices.ContainsFunc(c.unsetNames(), func(name string) bool { return c.rows[name].field == excludeField })
	if len(dropped) == 0 || stated {
		return nil
	}
	line := func(flags ...string) string {
		return c.App.CommandLine(slices.Concat([]string{"sync", "set", old.GetName()}, flags, excludeFlags(patterns))...)
	}
	return &cli.Error{
		Code:    cli.CodeUsage,
		Message: fmt.Sprintf("removing %s would allow the next run to delete the excluded files", cli.QuoteAll(excludeFlags(dropped))),
		Advice: fmt.Sprintf("To keep or remove the old patterns, run one of these commands with your other flags:\n  %s\n  %s",
			line(excludeFlags(dropped)...), line("--unset", "exclude")),
	}
}

func excludeFlags(patterns []string) (flags []string) {
	for _, pattern := range patterns {
		flags = append(flags, "--exclude", pattern)
	}
	return flags
}
