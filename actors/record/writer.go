package record

import recordpb "godwit/protos/godwit/record/v1"

// LocalNode is the node name used by standalone commands and by programs that embed godwit.
const LocalNode = "local"

// Writer sets self.Role to this node's role and returns self, for use as the owner of a record.
func (w *Store) Writer(self *recordpb.Owner) *recordpb.Owner {
	self.Role = w.Role
	return self
}

// LeftByCommand reports whether a record was last written by a standalone command. Such a job runs only at a user's
// request, so no other process resumes it, regardless of how the command exited.
//
// Older versions store no role, and use the same node name for commands and libraries. A service assumes that such a
// record came from a command. A library does so only if careful is set. self is the caller's node name.
func LeftByCommand(env *recordpb.Envelope, self string, careful bool) bool {
	owner := env.GetOwner()
	if owner.GetRole() != recordpb.Owner_ROLE_UNSPECIFIED {
		return owner.GetRole() == recordpb.Owner_COMMAND
	}
	return owner.GetNode() == LocalNode && (self != LocalNode || careful)
}
