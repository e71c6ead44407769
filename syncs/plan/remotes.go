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

// Remotes has the present settings of the remotes of a sync, or nil for an end that has none.
type Remotes struct{ Source, Destination *remote.Remote }

// Users identifies the user names at the ends of a sync, because two users may see different files at
// one URL. The values are hashes, and "" if they are not known; see [place.OtherUser].
type Users struct {
	Source      string `record:"source_user"`
	Destination string `record:"destination_user"`
}

// Users returns the users with which the ends of a template are reached.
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

// Follow returns the settings with their folders on the present servers of their remotes. The paths
// stay the same.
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
		return nil, errcode.Errorf(errcode.DestInvalid, "source and destination overlap since a remote has got another server; change the remote")
	}
	return &next, cmp.Or(normalizeBackupDir(&next), normalizeArchiveDir(&next))
}

func follow(e place.End, r *remote.Remote) (place.End, *errcode.Error) {
	if r == nil {
		return e, nil
	}
	url := e.URL()
	if isLike(e.Scheme(), place.SchemeOf(r.Root)) {
		url = place.OriginOf(r.Root) + strings.TrimPrefix(url, place.OriginOf(url))
	}
	if !r.Contains(url) {
		return e, errcode.Errorf(errcode.RemoteOutside, "%s is no longer below %s, the root of remote %s; change the remote, or create the sync again",
			place.ShownLocation(e.URL()), place.ShownLocation(r.Root), r.Name)
	}
	e.Place = place.Of(url)
	e.Account = r.Account()
	return e, nil
}

// isLike reports whether the URLs of two schemes name servers with the same protocol, apart from TLS.
func isLike(a, b place.Scheme) bool {
	return a.HasHost() && a.Kind == b.Kind && a.SSH == b.SSH && a.OverHTTP() == b.OverHTTP()
}

// onServerOf returns the place of e on the server of another end, if both have the same remote. One of
// them may not have followed that remote yet.
func onServerOf(e, other place.End) (_ place.Place, sameRemote bool) {
	if e.Account.Remote == "" || e.Account.Remote != other.Account.Remote {
		return e.Place, false
	}
	if !isLike(e.Scheme(), other.Scheme()) {
		return e.Place, true
	}
	return place.Of(place.OriginOf(other.URL()) + strings.TrimPrefix(e.URL(), place.OriginOf(e.URL()))), true
}

// SameFolder reports whether two ends are one folder, or have the same path in one remote.
func SameFolder(a, b place.End) bool {
	moved, sameRemote := onServerOf(a, b)
	return FolderOf(a) == FolderOf(b) || (sameRemote && moved.URL() == b.URL())
}
