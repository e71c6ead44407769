package create

import (
	"context"

	"google.golang.org/protobuf/proto"

	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/session"
	"godwit/cmd/godwit/internal/submit"
	"godwit/internal/abspath"
	pb "godwit/protos/godwit/v1"
	"godwit/syncs/plan"
	"godwit/transfer/place"
)

// foldersAtATime is the number of folders that cp copies at once.
const foldersAtATime = 8

// folderSteps returns a function for each folder, which copies it and prints its result. They must be called in order.
// Each also starts the following folders, unless that could change a result.
func (c *copyCommand) folderSteps(ctx context.Context, s *session.Session, all *sources) (steps []func() error) {
	printsAllCounts := c.App.Structured() || c.webhook != "" || c.sync.GetExec() != ""
	dependsOnOrder := all.overlap || c.moves || c.sync.GetPerms() // DST gets the mode of the last folder
	isPlainCopy := len(all.folders) > 1 && !printsAllCounts && !dependsOnOrder
	var started []func() error
	for i, want := range all.folders {
		if isPlainCopy {
			proto.Merge(want.GetTemplate(), &pb.Transfer{Labels: map[string]string{plan.IgnoreExtraLabel: "true"}})
		}
		steps = append(steps, func() error {
			for _, next := range all.folders[len(started):] {
				mayStartEarly := isPlainCopy && i > 0 && !hasOwnLimits(next) // the first creates DST, and tests the login
				ahead := len(started) - i
				mustWait := ahead > 0 && !mayStartEarly
				if ahead == foldersAtATime || mustWait {
					break
				}
				started = append(started, c.startFolder(ctx, s, next))
			}
			err := started[i]()
			if cli.StoppedWaiting(err) && s.Embedded() {
				for _, left := range all.folders[i+1 : len(started)] {
					s.PauseInterrupted(ctx, left.GetName())
				}
			}
			return err
		})
	}
	return steps
}

func (c *copyCommand) startFolder(ctx context.Context, s *session.Session, want *pb.Sync) (finish func() error) {
	if err := c.syncs.askName(ctx, s, want); err != nil {
		return func() error { return err }
	}
	return submit.StartSyncOnce(ctx, &c.Runner, s, want)
}

// hasOwnLimits reports whether a sync has limits that it would not share with the syncs beside it. Each sync limits its
// own connections to a server.
func hasOwnLimits(m *pb.Sync) bool {
	t := m.GetTemplate()
	usesServer := place.SchemeOf(t.GetSource().GetUrl()).HasHost() || place.SchemeOf(t.GetDestination().GetUrl()).HasHost()
	limitsRate := t.GetLimitRate() > 0 || t.GetLimitRateSchedule() != ""
	return usesServer || limitsRate || t.GetConnections() > 0
}

// resolvedFolder returns the real path of a local folder, or the URL of any other.
func resolvedFolder(folder *pb.Endpoint) string {
	if path, ok := place.FilePath(folder.GetUrl()); ok {
		return abspath.Resolve(path) + "/"
	}
	return folder.GetUrl()
}
