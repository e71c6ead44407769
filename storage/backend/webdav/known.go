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
	// folderWait is how long an upload waits for another upload's lookup of the same folder.
	folderWait      = 5 * time.Second
	maxKnownFolders = 4096
)

// knownFolders caches the folders that uploads recently found or created, so that uploads to the same folder need not
// repeat those requests. The zero value is ready to use, and it is safe for concurrent use.
type knownFolders struct {
	mu      sync.Mutex
	folders map[folderKey]*knownFolder
}

// folderKey identifies a folder by its URL, headers and network settings.
type folderKey [sha256.Size]byte

func keyOf(at backend.Location) folderKey {
	return sha256.Sum256(fmt.Appendf(nil, "%q %#v %#v", at.URL(), at.Headers, at.Network))
}

// knownFolder is the result of a folder lookup.
type knownFolder struct {
	began time.Time
	// done is closed when the other fields are set.
	done               chan struct{}
	exists, isOwnCloud bool
}

// join returns a recent or in-progress lookup of a folder. If there is none, it registers a new one, and the caller
// must perform it and call end.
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

// end completes a lookup after its result fields have been set.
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

// wait reports whether the lookup succeeds within folderWait.
func (f *knownFolder) wait(ctx context.Context) bool {
	select {
	case <-f.done:
		return f.exists
	case <-time.After(folderWait):
	case <-ctx.Done():
	}
	return false
}
