package syncio

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"net/http"
	"sync"

	"godwit/storage/backend"
	"godwit/storage/filecopy"
	"godwit/storage/filemove"
	"godwit/syncs/filetree"
	"godwit/syncs/plan"
	"godwit/transfer/content"
)

// pair is the two folders of a run, with its settings.
type pair struct {
	spec                *plan.Spec
	rules               *plan.Rules
	policy              policy
	source, destination *side
	// header has the headers that the user gives to new objects.
	header http.Header
}

// side is a folder of a sync, with what the run has done to its subfolders.
type side struct {
	*filetree.Tree
	// spelled has the folders whose spelling was checked, and prepared those that were created, and opened
	// those in which files may be deleted.
	spelled, prepared, opened perFolder
	// folderModes holds the results of [side.prefetchFolderModes].
	folderModes sync.Map
	// firstSpellings has the first of those checked folders for each parent and folded name.
	firstSpellings sync.Map
	// writing has the locks of [side.lockSpellings].
	writing sync.Map
	// writable has the folders that have passed [filecopy.CheckWritable].
	writable perFolder
	// clonesFolders gives new folders the owners and modes of their sources. cloned has those folders.
	clonesFolders bool
	cloned        perFolder
	// inPlace writes to a file server without a temporary file.
	inPlace bool
}

func newSide(backends *backend.Resolver, folder backend.Location, opts filetree.Options) (*side, error) {
	tree, err := filetree.New(backends, folder, opts)
	if err != nil {
		return nil, err
	}
	return &side{Tree: tree}, nil
}

// file returns a version of a path as the source of a copy.
func (x *side) file(path string, v *content.Version) filecopy.Source {
	return filecopy.Source{Backend: x.Backend, At: x.At(path), Version: *v}
}

// movable returns a path for package filemove.
func (x *side) movable(path string) filemove.File {
	return filemove.File{Backend: x.Backend, At: x.At(path)}
}

// token returns the token for a path in this run. The token marks the file that the run writes, and
// is part of the name of its temporary file. Paths that a destination treats as equal still get
// different tokens, so that they never share a temporary file.
func (p *pair) token(path string) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%s\x00%d\x00%d\x00%s", p.spec.Name, p.rules.Run, p.rules.Started.Unix(), path))
	return hex.EncodeToString(sum[:8])
}

// targetIn returns the place of a path in a side, with the token of this run.
func (p *pair) targetIn(x *side, path string) filecopy.Target {
	to := filecopy.Target{Backend: x.Backend, At: x.At(path), InPlace: x.inPlace}
	to.Token = p.token(path)
	to.NoMetadata = p.spec.Template.NoMetadata
	return to
}
