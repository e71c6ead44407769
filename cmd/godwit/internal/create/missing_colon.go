package create

import (
	"context"
	"fmt"
	"os"
	"strings"

	"godwit/cmd/godwit/internal/session"
	"godwit/transfer/place"
)

// warnOfMissingColon warns if the destination is a new local path that starts with the name of a remote, since the user
// probably meant REMOTE:PATH. With --server no warning is needed, because the service rejects paths outside its file
// roots.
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
