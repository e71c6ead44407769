package session

import (
	"context"
	"errors"
	"iter"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"godwit/cmd/godwit/internal/cli"
	"godwit/node"
	pb "godwit/protos/godwit/v1"
)

// NameKind is a kind of object whose names a shell can complete.
type NameKind int

// Kinds of names that can be completed.
const (
	TransferIDs NameKind = iota
	SyncNames
	RemoteNames
	NodeNames
)

// Shell completion waits at most namesTimeout and returns at most maxNames names.
const (
	namesTimeout = 2 * time.Second
	maxNames     = PageSize
)

// Names returns the names that start with prefix, from the servers or data folder selected by cmd's flags. It does not
// start a node or change anything. Errors are ignored, because shell completion cannot show them.
func Names(a *cli.App, cmd *cobra.Command, kind NameKind, prefix string) (names []string) {
	t, err := targetOf(a, cmd)
	if err != nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(cmd.Context(), namesTimeout)
	defer cancel()
	switch {
	case len(t.Servers) == 0:
		names = matching(slices.Values(t.localNames(ctx, a, kind)), prefix)
	case t.readsOnlyFiles():
		_ = t.WithCluster(ctx, a, func(s *Session) error {
			names = matching(s.names(ctx, kind, prefix), prefix)
			return nil
		})
	}
	return names
}

// targetOf returns the target that the parsed flags of cmd and the environment select.
func targetOf(a *cli.App, cmd *cobra.Command) (*Target, error) {
	var t Target
	var own cobra.Command
	var err error
	t.Add(&own)
	own.Flags().VisitAll(func(f *pflag.Flag) {
		if !cmd.Flags().Changed(f.Name) {
			return
		}
		given := cmd.Flag(f.Name).Value
		values := []string{given.String()}
		if list, ok := given.(pflag.SliceValue); ok {
			values = list.GetSlice()
		}
		err = errors.Join(err, cli.AssignFlag(f, values))
	})
	return &t, errors.Join(err, cli.FromEnvironment(own.Flags(), a.Lookup))
}

// readsOnlyFiles reports whether all credentials are in regular files. Reading a pipe or a terminal could block, and
// would consume input that the command needs.
func (t *Target) readsOnlyFiles() bool {
	paths := []string{t.tokenFile, t.CAFile, t.CertFile, t.keyFile}
	return !slices.ContainsFunc(paths, func(path string) bool {
		info, err := os.Stat(path)
		return err == nil && !info.Mode().IsRegular()
	})
}

func (t *Target) localNames(ctx context.Context, a *cli.App, kind NameKind) []string {
	dir, err := t.DataFolder(a.Lookup)
	if err != nil {
		return nil
	}
	found, err := node.PeekNames(ctx, dir)
	if err != nil {
		return nil
	}
	return map[NameKind][]string{TransferIDs: found.Transfers, SyncNames: found.Syncs, RemoteNames: found.Remotes}[kind]
}

// names lists the names on the servers. It may omit names that do not start with prefix.
func (s *Session) names(ctx context.Context, kind NameKind, prefix string) iter.Seq[string] {
	switch kind {
	case TransferIDs:
		filter := &pb.ListTransfersRequest{Search: prefix, NewestFirst: true, PageSize: PageSize}
		return namesIn(s.List(ctx, filter), (*pb.Transfer).GetId)
	case SyncNames:
		return namesIn(s.Syncs(ctx), (*pb.Sync).GetName)
	case RemoteNames:
		return namesIn(s.Remotes(ctx), (*pb.Remote).GetName)
	}
	var names []string
	nodes, _ := s.Nodes(ctx) // nodes is empty on error
	for _, n := range nodes {
		names = append(names, n.GetName())
	}
	return slices.Values(names)
}

// namesIn yields the names in a list, up to its first error.
func namesIn[T any](list iter.Seq2[T, error], name func(T) string) iter.Seq[string] {
	return func(yield func(string) bool) {
		for item, err := range list {
			if err != nil || !yield(name(item)) {
				return
			}
		}
	}
}

// matching returns the first maxNames names that start with prefix, sorted.
func matching(all iter.Seq[string], prefix string) (names []string) {
	for name := range all {
		if strings.HasPrefix(name, prefix) {
			names = append(names, cli.Printable(name))
		}
		if len(names) == maxNames {
			break
		}
	}
	slices.Sort(names)
	return names
}
