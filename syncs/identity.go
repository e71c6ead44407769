package syncs

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"godwit/syncs/plan"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
	"godwit/transfer/place"
)

// Each setting of a sync is either part of its identity or an option. The identity says which files go where.
// Options say how they get there, so a command may resume its work with other options.
// TestEveryFieldIsIdentityOrOption has the class of each field.

// DetachedLabel marks a single run that continues after its command has exited, on a node that runs only for
// commands.
const DetachedLabel = "detached"

// identityOf returns a text that is equal for normalized specs which stand for the same work.
func identityOf(s *plan.Spec) string {
	f := &s.Filter
	return fmt.Sprintf("%q", []string{
		familyOf(s),
		serverOf(s.Template.Source, s.Template.Site),
		serverOf(s.Template.Destination, s.Template.Site),
		fmt.Sprintf("%q", f.Exclude),
		fmt.Sprintf("%d %d %d %d", f.MinSize, f.MaxSize, f.MinAge, f.MaxAge),
		string(cmp.Or(s.Links, plan.LinksSkip)),
		s.DoneFile,
	})
}

// familyOf returns the part of the identity that a user does not change in order to correct a command: the
// folders, what the command names in them, and whether it moves the files.
func familyOf(s *plan.Spec) string {
	folders := []string{plan.FolderOf(s.Template.Source), plan.FolderOf(s.Template.Destination)}
	return fmt.Sprintf("%q %q %q %t", folders, s.Filter.Include, s.Filter.Files, s.RemoveSource)
}

// serverOf identifies the server and the user of an end, as far as its URL does not name them.
func serverOf(e place.End, site string) string {
	server := ""
	if e.Scheme().HasBuckets() && !e.Account.HasOwnServer() {
		server = e.Scheme().ServerIn(site)
	}
	return fmt.Sprintf("%q", []string{server, e.Account.Identity(), e.UserKey()})
}

// CheckCommand returns an error unless a command copies folders with a single run.
func CheckCommand(command string) *errcode.Error {
	if !slices.Contains([]string{"cp", "get", "mv"}, command) {
		return errcode.Invalid(errcode.Enum, "command", "command must be cp, get or mv")
	}
	return nil
}

// FamilyPrefix returns the beginning of the names that [NameFor] derives for a family.
func FamilyPrefix(s *plan.Spec, command string) string { return command + "-" + shortHash(familyOf(s)) }

func shortHash(text string) string {
	sum := sha256.Sum256([]byte(text))
	return fmt.Sprintf("%x", sum[:4])
}

// NameFor returns the plain name of the sync with which a command does the work of a normalized spec. The
// argument known has the syncs whose names have the [FamilyPrefix], and the one with the name that
// release 0.5.0 has given to the work. See [Sync] for onDemand.
func NameFor(s *plan.Spec, command string, known []*State, onDemand bool) string {
	// An old name may lead to the sync that "godwit sync" has created for these folders. A copy command must
	// not reuse that sync, because it would replace the settings.
	known = slices.DeleteFunc(slices.Clone(known), func(other *State) bool { return other.Spec.Unnamed() })
	identity := identityOf(s)
	for _, other := range known {
		if identityOf(&other.Spec) == identity {
			return namespace.Plain(other.Spec.Name)
		}
	}
	// A user who has interrupted cp -r may repeat it with another --exclude. As a separate sync, that command
	// would fail on the large files that the interrupted one still holds. See TestNameFor.
	for _, other := range known {
		if onDemand && other.isAbandoned() && familyOf(&other.Spec) == familyOf(s) && s.SameEnds(&other.Spec) {
			return namespace.Plain(other.Spec.Name)
		}
	}
	// A sync that was resumed with another selection, as above, keeps the name of its first identity. If that
	// name is taken, another one is derived, so that the command does not replace that sync's settings.
	for {
		name := FamilyPrefix(s, command) + shortHash(identity)
		if !slices.ContainsFunc(known, func(other *State) bool { return strings.HasSuffix(other.Spec.Name, name) }) {
			return name
		}
		identity += name
	}
}

// isAbandoned reports whether the command of a single run has told its user that the work is not done. That is
// true only on a node that runs for commands.
func (s *State) isAbandoned() bool {
	last := s.Last()
	if last == nil || !s.Spec.OneOff() || s.Spec.Template.Labels[DetachedLabel] != "" {
		return false
	}
	if s.Active() != nil || s.Queued {
		return s.Interrupted || s.Paused
	}
	return last.Status != StatusSucceeded
}

// checkNotCanceling refuses the settings of a command if they would end the run of another command. That
// command may be detached, and nobody would learn that its files have not arrived. Syncs that have a name or
// a schedule are meant to be changed. See TestCommandDoesNotCancelAnother.
func (m *machine) checkNotCanceling(spec *plan.Spec) *errcode.Error {
	proceeds := !m.waits() && (m.Queued || (m.Active() != nil && m.Work.Ending == ""))
	if !proceeds || !m.Spec.OneOff() || (sameWork(spec, &m.Spec) && identityOf(spec) == identityOf(&m.Spec)) {
		return nil
	}
	return m.refuse(errcode.IDConflict, "another command is copying between these folders with different options; "+
		"wait for it to finish, or cancel it: godwit sync cancel "+namespace.Plain(m.Name))
}
