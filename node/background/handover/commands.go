package handover

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"godwit/node/background"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
)

// shellCommands converts each command to a quoted shell command line.
func shellCommands(commands map[string][]string) (map[string]string, error) {
	all := map[string]string{}
	for name, words := range commands {
		if len(words) == 0 {
			return nil, fmt.Errorf("command %q has no executable", name)
		}
		program, err := exec.LookPath(words[0])
		if err == nil {
			program, err = filepath.Abs(program)
		}
		if err != nil {
			return nil, fmt.Errorf("command %q: %w", name, err)
		}
		for _, word := range append([]string{program}, words[1:]...) {
			all[name] += " '" + strings.ReplaceAll(word, "'", `'\''`) + "'"
		}
	}
	return all, nil
}

// setCommand sets the named command on a group's ticket. The command runs in this process's working directory.
func (n *Node) setCommand(t *background.Ticket, name string) {
	t.Group.Run = name
	// Set the same environment variables that a service sets for a task. IDs are safe to use unquoted. A group without
	// a program still gets this command line, which then does nothing, because a ticket without one would be removed
	// while its jobs are paused.
	t.Then = fmt.Sprintf("unset NETRC; GODWIT_GROUP=%[1]s GODWIT_TASK_ID=task_%[1]s-$GODWIT_TASK_ID%s", t.Group.ID, n.commands[name])
	t.Dir = n.workingDir
	t.Group.Paths = slices.DeleteFunc(strings.Split(n.commands[name], "'"), func(word string) bool {
		_, err := os.Stat(word)
		return err != nil || !filepath.IsAbs(word)
	})
}

// updateCommands repairs the pending commands of completion groups whose program or arguments have moved, for example
// after an upgrade, by replacing them with this process's version. Other groups keep their commands, because the
// arguments may be specific to each group.
func (n *Node) updateCommands(ctx context.Context) error {
	unlock, err := n.folder().LockGroups(ctx)
	if err != nil {
		return err
	}
	defer unlock()
	for _, t := range n.folder().All() {
		if t.Group == nil || t.Elsewhere() || n.folder().RanThen(t) {
			continue
		}
		name := t.Group.Run
		if name == "" { // tickets from version 0.7.0 have no name
			g, _ := n.Client.CompletionGroup(ctx, t.Group.ID)
			name = g.GetLabels()[runLabel]
		}
		if hasMoved(t, n.commands[name]) {
			n.setCommand(t, name)
			err = errors.Join(err, n.folder().Reissue(t))
		}
	}
	return err
}

// hasMoved reports whether the ticket's command refers to a file that has moved: the file no longer exists, but the one
// at the same position in the newer command does. Paths that never existed are ignored, because they may simply be the
// destinations of different groups.
func hasMoved(t *background.Ticket, newer string) bool {
	const program = 1 // the first quoted word; tickets from version 0.7.0 list no paths
	before := strings.Split(t.Then, "'")
	after := strings.Split(newer, "'")
	for i := range min(len(before), len(after)) {
		_, beforeErr := os.Stat(before[i])
		_, afterErr := os.Stat(after[i])
		existed := i == program || slices.Contains(t.Group.Paths, before[i])
		gone := existed && errors.Is(beforeErr, os.ErrNotExist)
		if gone && afterErr == nil {
			return true
		}
	}
	return false
}

// withFailure performs a GetCompletionGroup call. If the group's command failed, it returns a copy of the response with
// Attention set, because the failure is recorded only in the ticket and the node does not know about it.
func (n *Node) withFailure(id string, call call) (proto.Message, error) {
	response, err := call()
	problem := n.folder().FailureOf(id)
	if err != nil || problem == "" {
		return response, err
	}
	g := proto.CloneOf(response.(*pb.CompletionGroup))
	g.Attention = &pb.Error{Code: string(errcode.ExecFailed), Message: problem + "; see " + n.folder().LogPath()}
	return g, nil
}
