package syncio

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"net/http"
	"sync"
	"time"

	"godwit/storage/backend"
	"godwit/storage/filecopy"
	"godwit/storage/filemove"
	"godwit/syncs/filetree"
	"godwit/syncs/plan"
	"godwit/transfer/clock"
	"godwit/transfer/content"
)

// pair holds a run's source and destination folders and its settings.
type pair struct {
	// ReadClock returns the current time and the gaps of this process. It may be replaced before the Syncer is used.
	ReadClock func() (time.Time, clock.Gaps)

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
	// spelled tracks the folders whose names were checked for case or normalization conflicts. prepared tracks the
	// folders that were created. opened tracks the folders that were made writable for deletions.
	spelled, prepared, opened perFolder
	// folderModes holds the results of [side.prefetchFolderModes].
	folderModes sync.Map
	// firstSpellings maps a parent path plus a case-folded name to the first spelling of that folder that was checked.
	firstSpellings sync.Map
	// writing holds the locks that keep names such as "A" and "a" from being written at the same time; see
	// [side.lockSpellings].
	writing sync.Map
	// writable tracks the folders that passed [filecopy.CheckWritable].
	writable perFolder
	// clonesFolders is set if new folders get the owner and mode of their source folders. cloned tracks the folders
	// created this way.
	clonesFolders bool
	cloned        perFolder
	// inPlace writes to a file server without a temporary file.
	inPlace bool
	// holdsBackups is set for the folder given with --backup-dir.
	holdsBackups bool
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

// token returns a string that identifies this run's writes to path. It is stored with the written file and is part of
// the temporary file's name. Paths that the destination treats as equal, such as "a" and "A", get different tokens, so
// they never share a temporary file.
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
