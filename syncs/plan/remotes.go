package plan

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"strings"

	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/remote"
	"godwit/transfer/request"
)

// Remotes holds the current settings of a sync's remotes. A field is nil if that side does not use a remote.
type Remotes struct{ Source, Destination *remote.Remote }

// Users identifies the source and destination users, since different users may see different files at the same URL. Each value is
// a hash of the user name, or "" if unknown.
type Users struct {
	Source      string `record:"source_user"`
	Destination string `record:"destination_user"`
}

// Users returns the identities with which the source and destination of t are accessed.
func (r Remotes) Users(t *request.Spec) Users {
	return Users{userOf(t.Source, r.Source), userOf(t.Destination, r.Destination)}
}

func userOf(e place.End, r *remote.Remote) string {
	name, _, _ := place.BasicLogin(e.Headers)
	if r != nil && r.HasLogin() {
		name = r.User
	}
	sum := sha256.Sum256([]byte(name))
	return hex.EncodeToString(sum[:8])
}

// Follow returns a copy of s that uses the server addresses currently configured for its remotes. Paths are unchanged.
func (s *Spec) Follow(r Remotes) (*Spec, *errcode.Error) {
	next := *s
	t := &next.Template
	var e *errcode.Error
	if t.Source, e = follow(t.Source, r.Source); e != nil {
		return nil, e
	}
	if t.Destination, e = follow(t.Destination, r.Destination); e != nil {
		return nil, e
	}
	if next.SameEnds(s) {
		return &next, nil
	}
	if next.BackupDir != "" {
		backup, e := follow(place.EndAt(next.BackupDir), r.Destination)
		if e != nil {
			return nil, e
		}
		next.BackupDir = backup.URL()
	}
	if next.ArchiveDir != "" {
		archive, e := follow(place.EndAt(next.ArchiveDir), r.Source)
		if e != nil {
			return nil, e
		}
		next.ArchiveDir = archive.URL()
	}
	if checkOverlap(&next) != nil {
		return nil, errcode.Errorf(errcode.DestInvalid, "source and destination overlap because a remote's server was changed; update the remote")
	}
	return &next, cmp.Or(normalizeBackupDir(&next), normalizeArchiveDir(&next))
}

func follow(e place.End, r *remote.Remote) (place.End, *errcode.Error) {
	if r == nil {
		return e, nil
	}
	url := e.URL()
	if sameProtocol(e.Scheme(), place.SchemeOf(r.Root)) {
		url = place.OriginOf(r.Root) + strings.TrimPrefix(url, place.OriginOf(url))
	}
	if !r.Contains(url) {
		return e, errcode.Errorf(errcode.RemoteOutside, "%s is now outside %s, the root of remote %s; update the remote, or recreate the sync",
			place.RedactLocation(e.URL()), place.RedactLocation(r.Root), r.Name)
	}
	e.Place = place.Of(url)
	e.Account = r.Account()
	return e, nil
}

// sameProtocol reports whether two schemes use the same protocol, ignoring TLS.
func sameProtocol(a, b place.Scheme) bool {
	return a.HasHost() && a.Kind == b.Kind && a.SSH == b.SSH && a.OverHTTP() == b.OverHTTP()
}

// onServerOf rewrites e to use the server address of other if both refer to the same named remote. The addresses can differ if
// the remote was reconfigured.
func onServerOf(e, other place.End) (_ place.Place, sameRemote bool) {
	if e.Account.Remote == "" || e.Account.Remote != other.Account.Remote {
		return e.Place, false
	}
	if !sameProtocol(e.Scheme(), other.Scheme()) {
		return e.Place, true
	}
	return place.Of(place.OriginOf(other.URL()) + strings.TrimPrefix(e.URL(), place.OriginOf(e.URL()))), true
}

// SameFolder reports whether a and b are the same folder or the same path in the same remote.
func SameFolder(a, b place.End) bool {
	moved, sameRemote := onServerOf(a, b)
	sameInRemote := sameRemote && moved.URL() == b.URL()
	return FolderOf(a) == FolderOf(b) || sameInRemote
}
