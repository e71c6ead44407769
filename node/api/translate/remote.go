package translate

import (
	"strings"

	"godwit/internal/protofield"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/remote"
)

// ToAccount returns an endpoint's account.
func ToAccount(m *pb.Endpoint) place.Account {
	return place.Account{Remote: m.GetRemote(), S3: s3Fields.Value(m.GetS3())}
}

// WithAccount sets the account of an endpoint, which may be nil, and returns the endpoint.
func WithAccount(m *pb.Endpoint, a place.Account) *pb.Endpoint {
	if m != nil {
		m.Remote = a.Remote
		m.S3 = fromS3(a.S3)
	}
	return m
}

func fromS3(s place.S3) *pb.S3Settings {
	if s == (place.S3{}) {
		return nil
	}
	return s3Fields.Message(new(s))
}

// ToRemote converts a remote from its API message. Its values are validated by [remote.Remote.Normalize].
func ToRemote(m *pb.Remote) (remote.Remote, *errcode.Error) {
	if m == nil {
		return remote.Remote{}, Missing("remote")
	}
	if _, e := toHostLimits(m.GetHostLimits(), "remote"); e != nil {
		return remote.Remote{}, e
	}
	mode, e := toSFTPMode(m.GetSftpMode(), "remote.sftpMode")
	if e != nil {
		return remote.Remote{}, e
	}
	r := remoteFields.Value(m)
	r.Name = m.GetName()
	r.SFTPMode = mode
	r.Secret = remoteSecretFields.Value(m.GetSecret())
	return r, refuseOutputOnly(m, "remote", "secret_kind", "error", "create_time", "update_time")
}

// FromRemote returns the API message for a remote, without its secret.
func FromRemote(r remote.Remote) *pb.Remote {
	m := remoteFields.Message(&r)
	m.Name = r.Name
	m.SecretKind = r.Secret.Kind()
	m.CreateTime = moment(r.Created)
	m.UpdateTime = moment(r.Updated)
	m.CreatedBy = nonzero(r.CreatedBy)
	m.CreatedByUser = nonzero(r.CreatedByUser)
	m.Error = ErrorMessage(r.SecretErr)
	return m
}

// copyRemoteField copies the field selected by an update mask path, and reports whether that field can be updated.
func copyRemoteField(to, from *remote.Remote, path string) bool {
	if path == "secret" {
		to.Secret = from.Secret
		return true
	}
	return protofield.Copy(to, from, protofield.API, path)
}

// ToRemoteChange returns a function that applies an update to a remote.
func ToRemoteChange(m *pb.UpdateRemoteRequest) (func(*remote.Remote), *errcode.Error) {
	from, e := ToRemote(m.GetRemote())
	paths := m.GetUpdateMask().GetPaths()
	if e == nil && len(paths) == 0 {
		e = Missing("updateMask")
	}
	for _, path := range paths {
		if e == nil && !copyRemoteField(&remote.Remote{}, &from, path) {
			e = errcode.Invalid(errcode.Field, "updateMask", "unknown or read-only field %.40q", strings.ToValidUTF8(path, ""))
		}
	}
	return func(to *remote.Remote) {
		for _, path := range paths {
			copyRemoteField(to, &from, path)
		}
	}, e
}

// InRemote resolves an endpoint to a location in a remote, and checks that the remote allows the access. If the
// endpoint's remote field is not set, its URL has the form NAME:PATH.
func InRemote(m *pb.Endpoint, r *remote.Remote, write bool) (*pb.Endpoint, *errcode.Error) {
	url := m.GetUrl()
	if name, path, ok := remote.Cut(url); ok && name == r.Name {
		var e *errcode.Error
		if url, e = remote.Join(r.Root, path); e != nil {
			return nil, e
		}
	}
	if given := s3Fields.Value(m.GetS3()); given != (place.S3{}) && given != r.S3 {
		return nil, errcode.Invalid(errcode.Field, "", "cannot override the S3 settings of remote %s", r.Name)
	}
	checked := url
	if place, e := place.Parse(url, ""); e == nil {
		checked = place.URL()
	}
	resolved := &pb.Endpoint{Url: url, Headers: m.GetHeaders(), Network: m.GetNetwork(), HostLimits: m.GetHostLimits(), QueryHidden: m.QueryHidden}
	return WithAccount(resolved, r.Account()), r.Allow(r.Account(), checked, write)
}
