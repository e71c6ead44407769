package session

import (
	"context"
	"path/filepath"
	"slices"
	"strings"

	"godwit/cmd/godwit/internal/cli"
	"godwit/node"
)

// DataFolder returns the absolute path of the data folder.
func (t *Target) DataFolder(lookup func(string) (string, bool)) (string, error) {
	if t.DataDir == "" {
		return node.CommandDataDir(lookup)
	}
	return filepath.Abs(t.DataDir)
}

// UsableFolder is like DataFolder, but returns a spare folder if the data folder is full or read-only and the command
// can do without it. All calls return the same folder.
func (t *Target) UsableFolder(a *cli.App) (string, error) {
	if t.usable != "" {
		return t.usable, nil
	}
	usual, err := t.DataFolder(a.Lookup)
	if err != nil {
		return "", err
	}
	t.usable = usual
	inBackground := t.Detach.On || t.Role == Resumes || t.Configure != nil
	if !inBackground {
		t.usable = node.SpareDataDir(usual, node.SpareUse{
			NeedsRecords:  !t.NeedsNoRecords,
			LeavesRecords: !t.NeedsNoRecords && t.Role == Works,
			Explicit:      t.DataDir != "",
		})
	}
	if t.usable != usual && namesRemote(a.Args, usual) {
		t.usable = usual
	}
	if node.IsSpareDataDir(t.usable) && !t.Quiet {
		a.Warn("using temporary data folder " + t.usable + ", because the usual one was full or read-only")
	}
	return t.usable, nil
}

// namesRemote reports whether an argument is a location on one of a data folder's remotes.
func namesRemote(args []string, dataDir string) bool {
	names, _ := node.PeekNames(context.Background(), dataDir) // a folder without records has no remotes
	return slices.ContainsFunc(args, func(arg string) bool {
		name, _, found := strings.Cut(arg, ":")
		return found && slices.Contains(names.Remotes, name)
	})
}

// makeRoom frees enough space for the command if the data folder's disk is full. Commands that run jobs are refused
// first, and those that cancel jobs last.
func (t *Target) makeRoom(dataDir string) error {
	var keep int64
	switch t.Role {
	case Works, Resumes:
		keep = node.ReserveForManaging
	case Looks:
		keep = node.ReserveForCanceling
	}
	if err := node.MakeRoom(dataDir, keep); err != nil {
		return cli.WithAdvice(err, "Free up disk space, or choose another folder with --data-dir.")
	}
	return nil
}
