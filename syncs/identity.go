package syncs

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"godwit/syncs/plan"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
	"godwit/transfer/place"
)

// Each sync setting is either part of the sync's identity or an option. The identity determines which files go where.
// Options determine how they get there, so a command may resume its sync with different options.
// TestEveryFieldIsIdentityOrOption classifies each field.

// DetachedLabel marks a one-off sync that keeps running in the background after the command that started it exits.
const DetachedLabel = "detached"

// identityOf returns a string that is equal for normalized specs that describe the same job.
func identityOf(s *plan.Spec) string {
	f := &s.Filter
	return fmt.Sprintf("%q", []string{
		familyOf(s),
		serverOf(s.Template.Source, s.Template.Site),
		serverOf(s.Template.Destination, s.Template.Site),
		fmt.Sprintf("%q", f.Exclude),
		fmt.Sprintf("%d %d %d %d", f.MinSize, f.MaxSize, f.MinAge, f.MaxAge),
		string(s.Links),
		s.DoneFile,
	})
}

// familyOf returns the settings that are expected to stay the same when a user reruns a command with corrections: the
// two folders, the include patterns and file list, and whether files are moved.
func familyOf(s *plan.Spec) string {
	folders := []string{plan.FolderOf(s.Template.Source), plan.FolderOf(s.Template.Destination)}
	return fmt.Sprintf("%q %q %q %t", folders, s.Filter.Include, s.Filter.Files, s.RemoveSource)
}

// serverOf returns a string that identifies the server and user of a source or destination, for cases where its URL
// does not.
func serverOf(e place.End, site string) string {
	server := ""
	if e.Scheme().HasBuckets() && !e.Account.HasOwnServer() {
		server = e.Scheme().ServerIn(site)
	}
	return fmt.Sprintf("%q", []string{server, e.Account.Identity(), e.UserKey()})
}

// CheckCommand returns an error unless command is one of the commands that use a one-off sync to copy folders.
func CheckCommand(command string) *errcode.Error {
	if !slices.Contains([]string{"cp", "get", "mv"}, command) {
		return errcode.Invalid(errcode.Enum, "command", "command must be cp, get or mv")
	}
	return nil
}

// FamilyPrefix returns the prefix shared by all names that [NameFor] generates for the same command, folders and file
// selection.
func FamilyPrefix(s *plan.Spec, command string) string { return command + "-" + shortHash(familyOf(s)) }

func shortHash(text string) string {
	sum := sha256.Sum256([]byte(text))
	return fmt.Sprintf("%x", sum[:4])
}

// NameFor returns the unqualified name of the sync that a command should use for a normalized spec. known must hold the
// existing syncs whose names start with [FamilyPrefix], plus any sync with the name in the spec. onDemand has
// the same meaning as in [Sync].
func NameFor(s *plan.Spec, command string, known []*State, onDemand bool) string {
	// The name in the spec may refer to the sync that "godwit sync" created for these folders. A copy command must not reuse
	// that sync, because it would replace the settings.
	known = slices.DeleteFunc(slices.Clone(known), func(other *State) bool { return other.Spec.Unnamed() })
	identity := identityOf(s)
	for _, other := range known {
		if identityOf(&other.Spec) == identity {
			return namespace.Plain(other.Spec.Name)
		}
	}
	// A user who interrupted cp -r may rerun it with a different --exclude. Reuse the interrupted sync, because a new
	// one would fail on the large files whose transfers the old one still owns. See TestNameFor.
	for _, other := range known {
		if onDemand && other.isAbandoned() && familyOf(&other.Spec) == familyOf(s) && s.SameEnds(&other.Spec) {
			return namespace.Plain(other.Spec.Name)
		}
	}
	// A sync that was resumed with a different filter keeps its original name, so the generated name may already be
	// taken. If so, derive another one, so that the command does not replace that sync's settings.
	for {
		name := FamilyPrefix(s, command) + shortHash(identity)
		if !slices.ContainsFunc(known, func(other *State) bool { return strings.HasSuffix(other.Spec.Name, name) }) {
			return name
		}
		identity += name
	}
}

// isAbandoned reports whether a one-off sync did not complete and its command has already reported that to the user.
// The result is meaningful only when running without a server.
func (s *State) isAbandoned() bool {
	last := s.Last()
	if last == nil || !s.Spec.OneOff() || s.Spec.Template.Labels[DetachedLabel] != "" {
		return false
	}
	if s.hasUnfinishedRun() {
		return s.Interrupted || s.Paused
	}
	return last.Status != StatusSucceeded
}

// checkNotCanceling rejects a command's settings if applying them would cancel another command's run. The other command
// may be detached, in which case its user would never find out that the files were not copied. Named and scheduled
// syncs are exempt, because they are meant to be updated. See TestCommandDoesNotCancelAnother.
func (m *machine) checkNotCanceling(spec *plan.Spec) *errcode.Error {
	running := m.Active() != nil && m.Work.Ending == ""
	pending := m.Queued || running
	proceeds := pending && !m.waits()
	if !proceeds || !m.Spec.OneOff() {
		return nil
	}
	if sameWork(spec, &m.Spec) && identityOf(spec) == identityOf(&m.Spec) {
		return nil
	}
	return m.refuse(errcode.IDConflict, "another command is copying between these folders with different options; "+
		"wait for it to finish, or cancel it: godwit sync cancel "+namespace.Plain(m.Name))
}
