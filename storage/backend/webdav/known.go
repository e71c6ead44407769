package webdav

import (
	"context"
	"crypto/sha256"
	"fmt"
	"sync"
	"time"

	"godwit/storage/backend"
)

const (
	// folderMemory is how long a folder is assumed to exist after it was seen.
	folderMemory = time.Minute
	// folderWait is how long an upload waits for another one that looks for the same folder.
	folderWait      = 5 * time.Second
	maxKnownFolders = 4096
)

// knownFolders has the folders that uploads have just found or created, so that the files of a folder
// share those requests. The zero value is ready, and safe for concurrent use.
type knownFolders struct {
	mu      sync.Mutex
	folders map[folderKey]*knownFolder
}

// folderKey identifies a folder by its URL and by the settings with which it is reached.
type folderKey [sha256.Size]byte

func keyOf(at backend.Location) folderKey {
	return sha256.Sum256(fmt.Appendf(nil, "%q %#v %#v", at.URL(), at.Headers, at.Network))
}

// knownFolder is the result of one upload's search for a folder.
type knownFolder struct {
	began time.Time
	// done is closed when the other fields are set.
	done               chan struct{}
	exists, isOwnCloud bool
}

// join returns the recent search for a folder. If there is none, it begins one, which the caller must end.
func (k *knownFolders) join(key folderKey) (f *knownFolder, first bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if f := k.folders[key]; f != nil && time.Since(f.began) < folderMemory {
		return f, false
	}
	if k.folders == nil || len(k.folders) >= maxKnownFolders {
		k.folders = map[folderKey]*knownFolder{}
	}
	f = &knownFolder{began: time.Now(), done: make(chan struct{})}
	k.folders[key] = f
	return f, true
}

// end ends a search whose fields have been set.
func (k *knownFolders) end(key folderKey, f *knownFolder) {
	if !f.exists {
		k.forget(key)
	}
	close(f.done)
}

func (k *knownFolders) forget(key folderKey) {
	k.mu.Lock()
	defer k.mu.Unlock()
	delete(k.folders, key)
}

// wait reports whether the search ends soon, and with success.
func (f *knownFolder) wait(ctx context.Context) bool {
	select {
	case <-f.done:
		return f.exists
	case <-time.After(folderWait):
	case <-ctx.Done():
	}
	return false
}
