package godwit

import (
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"godwit/client"
)

// journalLife is how long an interrupted call waits for its repetition.
const journalLife = 30 * 24 * time.Hour

// journal tells the repetition of an interrupted call from a deliberate second call. A node cannot, because it does not
// know whether its response has reached the caller.
//
// Each call has an empty file until it returns a result, and locks that file while it runs. The file is named
// KEY.RANDOM.ID, where KEY is a hash of the arguments, and ID is what the call works on.
type journal struct {
	// dir is "" for a manager without a folder. It keeps the IDs of its interrupted calls in memory, by their keys.
	dir    string
	memory sync.Map
}

// run makes a call with the ID of an interrupted call that had the same arguments, or else with one from newID.
func (j *journal) run(arguments any, newID func() string, call func(id string) error) error {
	key := digest(arguments)
	if j.dir == "" {
		id := newID()
		if earlier, found := j.memory.LoadAndDelete(key); found {
			id = earlier.(string)
		}
		err := call(id)
		if isInterruption(err) {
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
	if !isInterruption(err) {
		_ = os.Remove(entry.Name()) // an error would make the caller repeat a call that has succeeded
	}
	return err
}

// claim locks the file of an interrupted call, or a new one.
func (j *journal) claim(key string, newID func() string) (*os.File, error) {
	if err := os.MkdirAll(j.dir, 0o700); err != nil {
		return nil, err
	}
	for {
		entries, err := os.ReadDir(j.dir)
		if err != nil {
			return nil, err
		}
		for _, e := range entries {
			path := filepath.Join(j.dir, e.Name())
			if info, err := e.Info(); err == nil && time.Since(info.ModTime()) > journalLife {
				_ = os.Remove(path) // the next call tries again
			}
			if strings.HasPrefix(e.Name(), key) && strings.Count(e.Name(), ".") >= 2 {
				if entry, _ := lock(path, 0); entry != nil { // otherwise its call is running, or has just ended
					return entry, nil
				}
			}
		}
		// An equal call may take the new file before it is locked. It then has that ID, so the next file needs another.
		name := key + "." + rand.Text() + "." + newID()
		if entry, err := lock(filepath.Join(j.dir, name), os.O_CREATE); entry != nil || err != nil {
			return entry, err
		}
	}
}

// isInterruption reports whether a call has failed without learning its result.
func isInterruption(err error) bool {
	e, ok := errors.AsType[*client.Error](err)
	return ok && (e.Retryable || e.Code == client.CodeInterrupted || e.Code == client.CodeUnreachable)
}

// digest returns a hash of a value without pointers, as 32 hexadecimal digits.
func digest(value any) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%#v", value))
	return fmt.Sprintf("%X", sum[:16])
}
