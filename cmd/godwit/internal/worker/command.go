// Package worker implements "godwit background", which runs a background worker or starts workers for interrupted
// jobs, typically at login. See package godwit/node/background for an overview.
//
// keep.go contains the worker's main loop. follow.go drives the jobs in one ticket, repeat.go retries them after
// an outage, and result.go reports their results. group.go handles completion groups.
// This file defines the command, which can also run as a worker or a relay.
//
// See docs/adr/background.md for the design rationale.
package worker

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/session"
	"godwit/internal/retry"
	"godwit/node/background"
	"godwit/node/background/relay"
)

// New returns the "background" command.
func New(a *cli.App) *cobra.Command {
	var target session.Target
	var isWorker, isRelay, detach bool
	cmd := &cobra.Command{
		Use:   "background",
		Short: "Resume all background jobs",
		Long: `Resume jobs that were started with --detach and interrupted by a reboot, crash or signal.
Jobs that you paused are not resumed. Use 'godwit status' to see the results.

Without --detach, the command waits for all jobs to finish, which is useful in a systemd unit or container.`,
		Example: "  godwit background --detach",
		Args:    cli.Arguments(0, 0),
		RunE: func(cmd *cobra.Command, _ []string) error {
			dataDir, err := target.DataFolder(a.Lookup)
			if err != nil {
				return err
			}
			folder := background.Folder{DataDir: dataDir}
			if isWorker {
				return keep(cmd.Context(), a, &target, folder)
			}
			if isRelay {
				return serveRelay(cmd.Context(), a, dataDir)
			}
			if !detach {
				return supervise(cmd.Context(), a, folder)
			}
			target.Role = session.Resumes
			return target.With(cmd.Context(), a, func(*session.Session) error { return reportRest(cmd.Context(), a, folder) })
		},
	}
	target.AddDataDir(cmd)
	cmd.Flags().BoolVar(&detach, "detach", false, "exit immediately and continue in the background")
	cmd.Flags().BoolVar(&isWorker, background.WorkerFlag, false, "run as a background worker, reading settings from standard input")
	cmd.Flag(background.WorkerFlag).Hidden = true
	cmd.Flags().BoolVar(&isRelay, "relay", false, "serve the API to the parent process")
	cmd.Flag("relay").Hidden = true
	return cmd
}

func serveRelay(ctx context.Context, a *cli.App, dataDir string) error {
	err := relay.Serve(ctx, a.Stdin, a.Stdout, dataDir, a.Version)
	if errors.Is(err, relay.ErrProtocol) {
		return cli.Usagef("%v", err)
	}
	return err
}

// supervise starts workers for all background jobs, restarts any worker that is killed, and waits until no worker has
// jobs left.
func supervise(ctx context.Context, a *cli.App, folder background.Folder) error {
	program, err := os.Executable()
	if err != nil {
		return err
	}
	launcher := background.Launcher{Program: program, Supervised: true}
	var workers []*background.Process
	defer func() {
		for _, k := range workers {
			k.Stop()
		}
	}()
	const longestPause = 2 * time.Second
	pause := minPoll
	for first := true; ; first = false {
		// After the first iteration, skip jobs that were stopped or are waiting for credentials, because restarting
		// them would not help.
		resumed, err := folder.Resume(ctx, launcher, func(t *background.Ticket) bool {
			mayResume := first || t.Owner != background.Waiting
			return mayResume && t.Resumable(ctx, first)
		})
		workers = append(workers, resumed.Workers...)
		if err != nil && first {
			a.Warn("failed to resume some background jobs: " + err.Error())
		}
		followed, _ := folder.Followed() // unreadable tickets were already reported
		for _, k := range workers {
			if err := k.Err(); err != nil {
				return err
			}
		}
		// Check for completion before removing exited workers from the list, so that the loop runs once more after the
		// last one exits. That worker may have been killed after Resume returned, leaving jobs to be resumed.
		if len(workers)+len(followed) == 0 {
			return reportRest(ctx, a, folder)
		}
		workers = slices.DeleteFunc(workers, func(k *background.Process) bool { return !k.Running() && k.Err() == nil })
		pause = min(pause*9/8, longestPause)
		if retry.Sleep(ctx, pause) != nil {
			return context.Cause(ctx)
		}
	}
}

// reportRest prints warnings about jobs that could not be resumed, and a warning if logging out would stop background
// jobs. It returns an error if a job was not resumed for any reason other than missing credentials or belonging to
// another machine.
func reportRest(ctx context.Context, a *cli.App, folder background.Folder) (err error) {
	folder.WarnOfLogout(ctx, a.Warn)
	idle, _ := folder.Idle() // unreadable tickets were already reported, and a restart would not fix them
	var reasons []string
	for _, t := range idle {
		switch lacks := t.Lacks(ctx); {
		case t.Owner == background.Paused, t.Owner == background.Failed, t.Stopped():
		case t.Elsewhere():
			reasons = append(reasons, "cannot resume jobs started on another machine")
		case lacks != "":
			reasons = append(reasons, "some jobs are waiting for credentials: "+lacks)
		default:
			err = fmt.Errorf("failed to resume some background jobs; see %s", folder.LogPath())
		}
	}
	slices.Sort(reasons)
	for _, reason := range slices.Compact(reasons) {
		a.Warn(reason + "; see 'godwit status'")
	}
	return err
}
