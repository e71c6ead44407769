package record

import (
	"godwit/actors/record/upgrade"
	recordpb "godwit/protos/godwit/record/v1"
)

// LocalNode is the node name used by standalone commands and by programs that embed godwit.
const LocalNode = "local"

// Writer sets self.Role to this node's role and returns self, for use as the owner of a record.
func (w *Store) Writer(self *recordpb.Owner) *recordpb.Owner {
	self.Role = w.Role
	return self
}

// LeftByCommand reports whether a record was last written by a standalone command. Such a job runs only at a user's
// request, so no other process resumes it, regardless of how the command exited.
// self is the caller's node name. careful decides the doubtful cases; see [upgrade.WrittenByCommand].
func LeftByCommand(env *recordpb.Envelope, self string, careful bool) bool {
	return upgrade.WrittenByCommand(env.GetOwner(), self, careful)
}
