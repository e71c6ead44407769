package translate

import (
	"strings"

	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
	"godwit/transfer/hostlimit"
	"godwit/transfer/place"
	"godwit/transfer/remote"
)

// ToAccount reads the account of an endpoint.
func ToAccount(m *pb.Endpoint) place.Account {
	return place.Account{Remote: m.GetRemote(), S3: toS3(m.GetS3())}
}

func toS3(m *pb.S3Settings) place.S3 {
	return place.S3{
		Endpoint:      m.GetEndpoint(),
		Region:        m.GetRegion(),
		Addressing:    m.GetAddressing(),
		Profile:       m.GetProfile(),
		Unsigned:      m.GetUnsigned(),
		RequesterPays: m.GetRequesterPays(),
	}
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
	return &pb.S3Settings{
		Endpoint:      s.Endpoint,
		Region:        s.Region,
		Addressing:    s.Addressing,
		Profile:       s.Profile,
		Unsigned:      s.Unsigned,
		RequesterPays: s.RequesterPays,
	}
}

// ToRemote reads a remote. Its values are checked by [remote.Remote.Normalize].
func ToRemote(m *pb.Remote) (remote.Remote, *errcode.Error) {
	if m == nil {
		return remote.Remote{}, Missing("remote")
	}
	limits, e := toHostLimits(m.GetHostLimits(), "remote")
	if e != nil {
		return remote.Remote{}, e
	}
	mode, e := toSFTPMode(m.GetSftpMode(), "remote.sftpMode")
	if e != nil {
		return remote.Remote{}, e
	}
	s := m.GetSecret()
	return remote.Remote{
		Name:        m.GetName(),
		Root:        m.GetUrl(),
		S3:          toS3(m.GetS3()),
		ReadOnly:    m.GetReadOnly(),
		HostLimits:  limits,
		User:        m.GetUser(),
		HostKey:     m.GetHostKey(),
		SFTPMode:    mode,
		Authorities: m.GetCaCertificates(),
		Secret: remote.Secret{
			AccessKeyID:     s.GetAccessKeyId(),
			SecretAccessKey: s.GetSecretAccessKey(),
			SessionToken:    s.GetSessionToken(),
			Password:        s.GetPassword(),
			Token:           s.GetToken(),
			PrivateKey:      s.GetPrivateKey(),
			Credentials:     s.GetCredentials(),
		},
	}, refuseOutputOnly(m, "remote", "secret_kind", "error", "create_time", "update_time")
}

// FromRemote returns the API message for a remote, without its secret.
func FromRemote(r remote.Remote) *pb.Remote {
	m := &pb.Remote{
		Name:           r.Name,
		Url:            r.Root,
		S3:             fromS3(r.S3),
		ReadOnly:       r.ReadOnly,
		HostLimits:     fromHostLimits(hostlimit.Limits(r.HostLimits)),
		User:           r.User,
		HostKey:        r.HostKey,
		SftpMode:       string(r.SFTPMode),
		CaCertificates: r.Authorities,
		SecretKind:     r.Secret.Kind(),
		CreateTime:     moment(r.Created),
		UpdateTime:     moment(r.Updated),
	}
	if r.SecretErr != nil {
		m.Error = ErrorMessage(r.SecretErr)
	}
	return m
}

// remoteFields copy one field of a remote, by its path in an update mask.
var remoteFields = map[string]func(to, from *remote.Remote){
	"url":               func(to, from *remote.Remote) { to.Root = from.Root },
	"read_only":         func(to, from *remote.Remote) { to.ReadOnly = from.ReadOnly },
	"user":              func(to, from *remote.Remote) { to.User = from.User },
	"host_key":          func(to, from *remote.Remote) { to.HostKey = from.HostKey },
	"sftp_mode":         func(to, from *remote.Remote) { to.SFTPMode = from.SFTPMode },
	"ca_certificates":   func(to, from *remote.Remote) { to.Authorities = from.Authorities },
	"secret":            func(to, from *remote.Remote) { to.Secret = from.Secret },
	"s3.endpoint":       func(to, from *remote.Remote) { to.S3.Endpoint = from.S3.Endpoint },
	"s3.region":         func(to, from *remote.Remote) { to.S3.Region = from.S3.Region },
	"s3.addressing":     func(to, from *remote.Remote) { to.S3.Addressing = from.S3.Addressing },
	"s3.profile":        func(to, from *remote.Remote) { to.S3.Profile = from.S3.Profile },
	"s3.unsigned":       func(to, from *remote.Remote) { to.S3.Unsigned = from.S3.Unsigned },
	"s3.requester_pays": func(to, from *remote.Remote) { to.S3.RequesterPays = from.S3.RequesterPays },

	"host_limits.connections":  func(to, from *remote.Remote) { to.HostLimits.Connections = from.HostLimits.Connections },
	"host_limits.request_rate": func(to, from *remote.Remote) { to.HostLimits.RequestRate = from.HostLimits.RequestRate },
}

// ToRemoteChange returns a function that applies an update to a remote.
func ToRemoteChange(m *pb.UpdateRemoteRequest) (func(*remote.Remote), *errcode.Error) {
	from, e := ToRemote(m.GetRemote())
	paths := m.GetUpdateMask().GetPaths()
	if e == nil && len(paths) == 0 {
		e = Missing("updateMask")
	}
	for _, path := range paths {
		if e == nil && remoteFields[path] == nil {
			e = errcode.Invalid(errcode.Field, "updateMask", "a remote has no field %.40q that can be changed", strings.ToValidUTF8(path, ""))
		}
	}
	return func(to *remote.Remote) {
		for _, path := range paths {
			remoteFields[path](to, &from)
		}
	}, e
}

// InRemote sets an endpoint to a place in a remote, after checking that the remote allows it. An
// endpoint without the field remote has a URL of the form NAME:PATH.
func InRemote(m *pb.Endpoint, r *remote.Remote, write bool) (*pb.Endpoint, *errcode.Error) {
	url := m.GetUrl()
	if name, path, ok := remote.Cut(url); ok && name == r.Name {
		var e *errcode.Error
		if url, e = remote.Join(r.Root, path); e != nil {
			return nil, e
		}
	}
	if given := toS3(m.GetS3()); given != (place.S3{}) && given != r.S3 {
		return nil, errcode.Invalid(errcode.Field, "", "remote %s has its own S3 settings", r.Name)
	}
	checked := url
	if place, e := place.Parse(url, ""); e == nil {
		checked = place.URL()
	}
	resolved := &pb.Endpoint{Url: url, Headers: m.GetHeaders(), Network: m.GetNetwork(), HostLimits: m.GetHostLimits(), QueryHidden: m.QueryHidden}
	return WithAccount(resolved, r.Account()), r.Allow(r.Account(), checked, write)
}
