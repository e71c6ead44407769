//go:build unix && !solaris && !illumos && !aix

package journal

import (
	"crypto/rand"
	"sync"
	"testing"
)

func TestEqualCallsAtOneTimeGetTheirOwnIDs(t *testing.T) {
	j := &Journal{Dir: t.TempDir(), IsInterrupted: func(error) bool { return false }}
	var used sync.Map
	var calls sync.WaitGroup
	for range 8 {
		calls.Go(func() {
			for range 200 {
				err := j.Run("upload", rand.Text, func(id string) error {
					if _, again := used.LoadOrStore(id, true); again {
						t.Errorf("two calls have the ID %s", id)
					}
					return nil
				})
				if err != nil {
					t.Error(err)
				}
			}
		})
	}
	calls.Wait()
}
