package chaos

import (
	"path/filepath"

	"godwit/chaos/nodes"
	pb "godwit/protos/godwit/v1"
)

// mixEnd is the source or the destination of a sync.
type mixEnd struct {
	store mixResults
	// prefix is prepended to all names in store.
	prefix string
}

// end returns a sync source or destination for a folder in the team's namespace. The folder is in S3 if objects is true
// and the run uses S3.
func (m *mix) end(team *mixTeam, folder string, objects bool) mixEnd {
	if objects && m.proxy != nil {
		return mixEnd{bucketResults{m.s3, m.http}, team.folder() + folder}
	}
	return mixEnd{folderResults{nodes.Files(m.opts.Folder)}, team.folder() + folder}
}

// local returns the path of a file on this machine, or "" for an object.
func (e mixEnd) local(path string) string {
	if files, ok := e.store.(folderResults); ok {
		return filepath.Join(files.folder, e.prefix, path)
	}
	return ""
}

// endpoint returns the API endpoint for e. folder is its path relative to the team's remote.
func (e mixEnd) endpoint(folder string) *pb.Endpoint {
	if path := e.local(""); path != "" {
		return &pb.Endpoint{Url: "file://" + path + "/"}
	}
	return &pb.Endpoint{Url: teamRemote + ":" + folder}
}
