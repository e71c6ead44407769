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

// pair holds a run's source and destination folders and its settings.
type pair struct {
	spec                *plan.Spec
	rules               *plan.Rules
	policy              policy
	source, destination *side
	// header holds the user's headers for new objects.
	header http.Header
}

// side is one of a sync's folders, with the run's cached state for its subfolders.
type side struct {
	*filetree.Tree
	// spelled tracks the folders whose spelling was checked, prepared tracks those that were created, and opened tracks
	// those that were made writable for deletions.
	spelled, prepared, opened perFolder
	// folderModes holds the results of [side.prefetchFolderModes].
	folderModes sync.Map
	// firstSpellings maps each parent and case-folded name to the first folder checked with that name.
	firstSpellings sync.Map
	// writing holds the locks for [side.lockSpellings].
	writing sync.Map
	// writable tracks the folders that passed [filecopy.CheckWritable].
	writable perFolder
	// clonesFolders gives new folders the owners and modes of their sources. cloned tracks those folders.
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

// file returns the given version of a path as a copy source.
func (x *side) file(path string, v *content.Version) filecopy.Source {
	return filecopy.Source{Backend: x.Backend, At: x.At(path), Version: *v}
}

// movable returns a path as a [filemove.File].
func (x *side) movable(path string) filemove.File {
	return filemove.File{Backend: x.Backend, At: x.At(path)}
}

// token returns this run's token for a path. The token marks the file that the run writes, and is part of its temporary
// file's name. Paths that a destination treats as equal still get different tokens, so that they never share a
// temporary file.
func (p *pair) token(path string) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%s\x00%d\x00%d\x00%s", p.spec.Name, p.rules.Run, p.rules.Started.Unix(), path))
	return hex.EncodeToString(sum[:8])
}

// targetIn returns the write target for a path in x, with this run's token.
func (p *pair) targetIn(x *side, path string) filecopy.Target {
	to := filecopy.Target{Backend: x.Backend, At: x.At(path), InPlace: x.inPlace}
	to.Token = p.token(path)
	to.NoMetadata = p.spec.Template.NoMetadata
	return to
}
