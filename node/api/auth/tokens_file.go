package auth

import (
	"crypto/sha256"
	"crypto/subtle"
	"fmt"
	"sync/atomic"

	"godwit/actors/record"
	"godwit/internal/textfile"
)

// minToken is the minimum token length in bytes. Sixteen random characters are enough to resist online guessing.
const minToken = 16

// FileTokens is the set of bearer tokens that a node accepts. It keeps digests
// only, and may be replaced while requests are served.
type FileTokens struct {
	digests atomic.Pointer[[][sha256.Size]byte]
}

// NewFileTokens parses the content of a token file, which has one token per line. Allowing several tokens makes it
// possible to rotate them without downtime. Empty lines and lines starting with # are ignored.
func NewFileTokens(content []byte) (*FileTokens, error) {
	t := &FileTokens{}
	return t, t.Replace(content)
}

// Replace replaces all tokens with the tokens in content. After an error the old tokens remain.
func (t *FileTokens) Replace(content []byte) error {
	lines, err := textfile.Lines(content)
	if err != nil {
		return err
	}
	var digests [][sha256.Size]byte
	for _, token := range lines {
		if len(token) < minToken {
			return fmt.Errorf("tokens must be at least %d characters long", minToken)
		}
		digests = append(digests, sha256.Sum256([]byte(token)))
	}
	if len(digests) == 0 {
		return fmt.Errorf("no tokens found")
	}
	t.digests.Store(&digests)
	return nil
}

// Has reports whether a token is in the set. It takes the same time for every wrong token.
func (t *FileTokens) Has(token string) bool {
	got := sha256.Sum256([]byte(token))
	found := 0
	for _, want := range *t.digests.Load() {
		found |= subtle.ConstantTimeCompare(got[:], want[:])
	}
	return found == 1
}

// RootGrant returns the grant for a token from the token file.
func RootGrant(token string) Grant { return rootGrant(hash(token)) }

// Grants returns the grants for all tokens in the set.
func (t *FileTokens) Grants() (grants []Grant) {
	for _, digest := range *t.digests.Load() {
		grants = append(grants, rootGrant(digest[:]))
	}
	return grants
}

func rootGrant(digest []byte) Grant {
	return Grant{Role: Root, Source: record.TokenFingerprint(digest)}
}
