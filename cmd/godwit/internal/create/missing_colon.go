package create

import (
	"context"
	"fmt"
	"os"
	"strings"

	"godwit/cmd/godwit/internal/session"
	"godwit/transfer/place"
)

// warnOfMissingColon warns if a destination is a new local path whose first element is the name of a remote. No warning
// is needed with a service, which rejects paths outside its file roots.
func (l *locator) warnOfMissingColon(ctx context.Context, s *session.Session, destination string) {
	name, path, _ := strings.Cut(destination, "/")
	if !l.local() || place.CheckRemoteName(name) != nil {
		return
	}
	if _, err := os.Lstat(name); err == nil {
		return
	}
	if _, err := s.Remote(ctx, name); err == nil {
		l.App.Warn(fmt.Sprintf("treating %s as a local path; use %s:%s to refer to the remote", destination, name, path))
	}
}
