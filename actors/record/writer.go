package record

import recordpb "godwit/protos/godwit/record/v1"

// LocalNode is the node name of commands and of programs that embed godwit.
const LocalNode = "local"

// Writer returns the owner that this node writes into the records of work.
func (w *Store) Writer(self *recordpb.Owner) *recordpb.Owner {
	self.Role = w.Role
	return self
}

// LeftByCommand reports whether a command without a server has written a record last. Its work runs only while
// a user asks for it, so no other process resumes it, however the command has ended.
//
// Earlier versions record no role, and gave commands and libraries one name. A service takes such a record for
// that of a command. So does a library, whose name is self, if careful is set.
func LeftByCommand(env *recordpb.Envelope, self string, careful bool) bool {
	owner := env.GetOwner()
	if owner.GetRole() != recordpb.Owner_ROLE_UNSPECIFIED {
		return owner.GetRole() == recordpb.Owner_COMMAND
	}
	return owner.GetNode() == LocalNode && (self != LocalNode || careful)
}
