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

// shellCommands returns each command in the syntax of a shell.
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

// setCommand gives the ticket of a group the command with a name, to run in the working folder of this process.
func (n *Node) setCommand(t *background.Ticket, name string) {
	t.Group.Run = name
	// The variables are those of a service's task. An ID needs no quotes. Without a program, the command does nothing,
	// but still keeps the ticket through a pause.
	t.Then = fmt.Sprintf("unset NETRC; GODWIT_GROUP=%[1]s GODWIT_TASK_ID=task_%[1]s-$GODWIT_TASK_ID%s", t.Group.ID, n.commands[name])
	t.Dir = n.workingDir
	t.Group.Paths = slices.DeleteFunc(strings.Split(n.commands[name], "'"), func(word string) bool {
		_, err := os.Stat(word)
		return err != nil || !filepath.IsAbs(word)
	})
}

// updateCommands gives the commands of this process to the groups whose own have moved, as by an upgrade, and
// have not run yet. Other groups keep theirs, whose arguments may belong to that group alone.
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
		if name == "" { // the tickets of version 0.7.0 lack the name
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

// hasMoved reports whether the command of a ticket names a file that is gone where a newer command names one that exists.
// An argument that has never existed is not gone: it may be the destination of this group, and the newer one that of another.
func hasMoved(t *background.Ticket, newer string) bool {
	const program = 1 // the first word in quotes; the tickets of version 0.7.0 list no paths
	before := strings.Split(t.Then, "'")
	after := strings.Split(newer, "'")
	for i := range min(len(before), len(after)) {
		_, beforeErr := os.Stat(before[i])
		_, afterErr := os.Stat(after[i])
		existed := i == program || slices.Contains(t.Group.Paths, before[i])
		if existed && errors.Is(beforeErr, os.ErrNotExist) && afterErr == nil {
			return true
		}
	}
	return false
}

// withFailure makes a call that gets a group. If the group's command has failed, which only its ticket tells, it
// returns a copy of the response that needs attention.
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
