package upgrade

import recordpb "godwit/protos/godwit/record/v1"

// localNode is the node name of both commands and libraries in the releases that store no role.
const localNode = "local"

// WrittenByCommand reports whether the last writer of a record was a standalone command. reader is the caller's node
// name.
//
// If the record has no role, a service assumes that the name "local" stands for a command. A library may have written
// the record itself, so it assumes that only if careful is set.
func WrittenByCommand(owner *recordpb.Owner, reader string, careful bool) bool {
	if owner.GetRole() != recordpb.Owner_ROLE_UNSPECIFIED {
		return owner.GetRole() == recordpb.Owner_COMMAND
	}
	return owner.GetNode() == localNode && (reader != localNode || careful)
}
