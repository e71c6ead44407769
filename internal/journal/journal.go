// Package journal records calls in progress, so that retrying an interrupted call reuses its ID while a deliberate
// second call gets a new one. The server cannot tell the two apart, because it does not know whether its response arrived.
package journal

import (
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"
)

// maxAge is how long the entry of an interrupted call is kept.
const maxAge = 30 * 24 * time.Hour

// Journal keeps an empty file for each call until the call returns a result, and locks the file while the call runs.
// The file is named KEY.RANDOM.ID, where KEY is a hash of the arguments and ID is the ID passed to the call.
type Journal struct {
	Dir           string           // folder for the files; if empty, interrupted calls are tracked in memory
	IsInterrupted func(error) bool // reports whether a failed call's outcome is unknown
	memory        sync.Map
}

// Run invokes call with the ID of an interrupted call that had the same arguments, or else with one from newID.
func (j *Journal) Run(arguments any, newID func() string, call func(id string) error) error {
	key := Digest(arguments)
	if j.Dir == "" {
		id := newID()
		if earlier, found := j.memory.LoadAndDelete(key); found {
			id = earlier.(string)
		}
		err := call(id)
		if j.IsInterrupted(err) {
			j.memory.Store(key, id)
		}
		return err
	}
	entry, err := j.claim(key, newID)
	if err != nil {
		return err
	}
	defer unlock(entry)
	err = call(strings.SplitN(filepath.Base(entry.Name()), ".", 3)[2])
	if !j.IsInterrupted(err) {
		_ = os.Remove(entry.Name()) // returning an error would make the caller repeat a successful call
	}
	return err
}

// claim locks the journal file of an interrupted call with the same arguments, or creates and locks a new one.
func (j *Journal) claim(key string, newID func() string) (*os.File, error) {
	if err := os.MkdirAll(j.Dir, 0o700); err != nil {
		return nil, err
	}
	for {
		entries, err := os.ReadDir(j.Dir)
		if err != nil {
			return nil, err
		}
		for _, e := range entries {
			path := filepath.Join(j.Dir, e.Name())
			if info, err := e.Info(); err == nil && time.Since(info.ModTime()) > maxAge {
				_ = os.Remove(path) // the next call tries again
			}
			if strings.HasPrefix(e.Name(), key) && strings.Count(e.Name(), ".") >= 2 {
				if entry, _ := lock(path, 0); entry != nil { // nil if its call is running or just finished
					return entry, nil
				}
			}
		}
		// Generate a new ID on each attempt, because a concurrent identical call may claim the new file, and with it
		// the ID, before it is locked here.
		name := key + "." + rand.Text() + "." + newID()
		if entry, err := lock(filepath.Join(j.Dir, name), os.O_CREATE); entry != nil || err != nil {
			return entry, err
		}
	}
}

// Digest returns a hash of value as 32 hexadecimal digits. The value must not contain pointers.
func Digest(value any) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%#v", value))
	return fmt.Sprintf("%X", sum[:16])
}
