package remote

import (
	"cmp"
	"encoding/base64"
	"slices"
	"strings"
	"time"

	"godwit/transfer/chars"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/sasurl"
)

// MaxAge is how long a node caches a remote before rereading its record.
const MaxAge = 2 * time.Second

// Remote is a named folder together with the credentials and settings for accessing it.
type Remote struct {
	Name string
	// Root is the folder's canonical URL, with a trailing slash. If it is just "s3://", paths start with the bucket
	// name.
	Root     string   `api:"url" record:"root"`
	S3       place.S3 `api:"s3,omitempty"`
	ReadOnly bool     `option:"read_only"`
	// HostLimits is shared by all jobs that use the remote.
	HostLimits place.HostLimits `option:"host_limits,omitempty"`
	SFTPMode   place.SFTPMode   `option:"sftp_mode"`
	// User is the login name, and HostKey and Authorities are as in [place.Network]. For object stores other than S3,
	// User is the account or project.
	User        string `option:"user"`
	HostKey     string `option:"host_key"`
	Authorities string `api:"ca_certificates" record:"authorities"`
	Secret      Secret
	// SecretErr is set if the stored secret cannot be read.
	SecretErr *errcode.Error
	Created   time.Time `record:"created"`
	Updated   time.Time `record:"updated"`
	// CreatedBy and CreatedByUser are the name and the user name of the caller who created the remote, or "".
	CreatedBy     string `record:"created_by"`
	CreatedByUser string `record:"created_by_user"`
}

// Secret holds one kind of credentials. It prints as a placeholder.
type Secret struct {
	AccessKeyID     string `option:"access_key_id"`
	SecretAccessKey string `option:"secret_access_key"`
	SessionToken    string `option:"session_token"`
	Password        string `option:"password"`
	Token           string `option:"token"`
	PrivateKey      string `option:"private_key"`
	// Credentials is for object stores other than S3, in any format that the provider supports.
	Credentials string `option:"credentials"`
}

// String hides the secret from fmt.
func (Secret) String() string { return "[secret]" }

// GoString hides the secret from %#v.
func (s Secret) GoString() string { return s.String() }

// MarshalText hides the secret from slog and from JSON.
func (s Secret) MarshalText() ([]byte, error) { return []byte(s.String()), nil }

// The kinds of secrets.
const (
	KindAccessKey   = "access key"
	KindPassword    = "password"
	KindToken       = "token"
	KindPrivateKey  = "private key"
	KindCredentials = "credentials"
)

// Kind returns the kind of credentials that s holds, or "" if it is empty. If s holds several kinds, they are separated
// by commas.
func (s Secret) Kind() string {
	var kinds []string
	for _, kind := range [][2]string{
		{KindAccessKey, s.AccessKeyID + s.SecretAccessKey + s.SessionToken},
		{KindPassword, s.Password},
		{KindToken, s.Token},
		{KindPrivateKey, s.PrivateKey},
		{KindCredentials, s.Credentials},
	} {
		if kind[1] != "" {
			kinds = append(kinds, kind[0])
		}
	}
	return strings.Join(kinds, ", ")
}

// maxSecret is the length limit of a secret in bytes.
const maxSecret = 16 << 10

// Cut splits NAME:PATH. It returns false if text is a URL or NAME is not a valid remote name.
func Cut(text string) (name, path string, ok bool) {
	name, path, ok = strings.Cut(text, ":")
	return name, path, ok && !strings.HasPrefix(path, "//") && place.CheckRemoteName(name) == nil
}

// NotFound returns the error for an unknown remote.
func NotFound(name string) *errcode.Error {
	return &errcode.Error{
		Code:    errcode.RemoteNotFound,
		Op:      "find remote",
		Subject: name,
		Message: "no remote named " + name,
	}
}

// Normalize validates a remote and returns its canonical form. Errors never include secrets.
func (r Remote) Normalize() (Remote, *errcode.Error) {
	e := place.CheckRemoteName(r.Name)
	if e == nil {
		r.Root, e = normalizeRoot(r.Root)
	}
	if e == nil {
		r.S3, e = r.S3.Normalize(r.Root, "s3")
	}
	if e == nil {
		e = r.checkLogin()
	}
	return r, e
}

func normalizeRoot(root string) (string, *errcode.Error) {
	if p := place.Of(root); p.IsAllBuckets() {
		return p.Scheme().Prefix(), nil
	}
	if e := RefuseSignature(root, "url"); e != nil {
		return "", e
	}
	if signed, ok := sasurl.Parse(root); ok {
		return "", errcode.Invalid(errcode.URLInvalid, "url", "SAS URL must be passed as the remote's secret; %s", signed.Advice())
	}
	folder, e := place.ParseFolder(root, "url")
	switch {
	case e != nil:
		return "", e
	case folder.Scheme().Repositories:
		return "", errcode.Invalid(errcode.URLScheme, "url", "cannot use a repository as a remote; use its URL with HF_TOKEN and HF_ENDPOINT")
	case folder.Scheme().TakesHTTPOptions() && strings.ContainsAny(root, "?#"):
		return "", errcode.Invalid(errcode.URLInvalid, "url", "remote URL must not contain a query or fragment")
	case place.HasDotSegment(folder.URL()):
		return "", errcode.Invalid(errcode.PathEscape, "url", `remote URL must not contain ".."`)
	}
	return folder.URL(), nil
}

// checkLogin rejects credentials that do not match the type of server.
func (r *Remote) checkLogin() *errcode.Error {
	s := r.Secret
	kinds := []string{KindPassword, KindToken}
	needs := "a password or a token"
	scheme := place.SchemeOf(r.Root)
	switch {
	case scheme.HasProvider():
		kinds = []string{KindCredentials}
		needs = "the credentials field"
	case scheme.S3:
		kinds = []string{KindAccessKey}
		needs = "an access key"
	case scheme.IsLocal():
		kinds = nil
		needs = "no secret"
	case scheme.SSH:
		kinds = []string{KindPassword, KindPrivateKey}
		needs = "a password or a private key"
	case !scheme.OverHTTP():
		kinds = []string{KindPassword}
		needs = "a password"
	}
	line := r.User + s.AccessKeyID + s.SecretAccessKey + s.SessionToken + s.Password + s.Token
	field := "secret"
	problem := ""
	kind := s.Kind()
	takesNoUser := scheme.IsStore() || kind == KindToken
	invalidUser := r.User != "" && (takesNoUser || strings.Contains(r.User, ":"))
	switch {
	case kind != "" && !slices.Contains(kinds, kind):
		problem = "this type of remote requires " + needs
	case len(line)+len(s.PrivateKey)+len(s.Credentials) > maxSecret || strings.ContainsFunc(line, chars.Unprintable):
		problem = "user name or secret is too long or contains a control character"
	case kind == KindAccessKey && (s.AccessKeyID == "" || s.SecretAccessKey == ""):
		problem = "access key requires both an ID and a secret"
	case kind == KindAccessKey && (r.S3.Profile != "" || r.S3.Unsigned):
		problem = "access key cannot be used with a profile or unsigned requests"
	case kind == KindCredentials && r.S3.Unsigned:
		problem = "secret cannot be used with unsigned requests"
	case kind == KindPassword && r.User == "":
		field = "user"
		problem = "password requires a user name (--user)"
	case invalidUser && !scheme.HasProvider():
		field = "user"
		problem = "user name must not contain a colon and cannot be used with S3, local folders or tokens"
	case r.HostKey != "" && !scheme.SSH:
		field = "hostKey"
		problem = "host key applies only to sftp:// URLs"
	case r.SFTPMode != place.SFTPAuto && !scheme.SSH:
		field = "sftpMode"
		problem = "SFTP mode applies only to sftp:// URLs"
	case place.HostKeyProblem(r.HostKey) != "":
		field = "hostKey"
		problem = place.HostKeyProblem(r.HostKey)
	case r.Authorities != "" && (scheme.SSH || (scheme.IsStore() && r.S3.Endpoint == "")):
		field = "caCertificates"
		problem = "CA certificates require a TLS server; for an object store, set an endpoint (--endpoint)"
	default:
		return nil
	}
	return errcode.Invalid(errcode.RemoteInvalid, field, "%s", problem)
}

// Account returns the account to store with a new transfer that uses the remote. It holds the remote's name and object
// store settings, but no secrets.
func (r *Remote) Account() place.Account { return place.Account{Remote: r.Name, S3: r.S3} }

// Recipient returns a string that identifies the server that receives the secret and how that server is verified.
func (r *Remote) Recipient() string {
	switch scheme := place.SchemeOf(r.Root); {
	case scheme.S3:
		return r.S3.Endpoint + "\n" + r.Authorities
	case scheme.HasProvider():
		return scheme.Name + " " + r.S3.Endpoint + "\n" + r.Authorities
	}
	return place.OriginOf(r.Root) + "\n" + r.HostKey + "\n" + r.Authorities
}

// Join returns the URL of a path below a root. The path is literal, not percent-encoded.
func Join(root, path string) (string, *errcode.Error) {
	if strings.HasPrefix(path, "/") && IsHome(root) {
		// Reject the path instead of resolving it against the home folder, because scp and rclone would treat it as
		// absolute.
		return "", errcode.Invalid(errcode.RemoteOutside, "", "path must not start with a slash: the remote's root is the home folder")
	}
	if path = strings.TrimLeft(path, "/"); place.HasDotSegment(path) {
		return "", errcode.Invalid(errcode.RemoteOutside, "", `remote path must not contain ".."`)
	}
	return place.BelowURL(root, path), nil
}

// IsHome reports whether root is the home folder of an SFTP or FTP login.
func IsHome(root string) bool {
	scheme := place.SchemeOf(root)
	if scheme.SSH {
		return root == place.OriginOf(root)+"/~/"
	}
	return scheme.ServesFiles() && !scheme.OverHTTP() && root == place.OriginOf(root)+"/"
}

// Contains reports whether a canonical URL names the root or something below it.
func (r *Remote) Contains(url string) bool {
	path, below := strings.CutPrefix(url, r.Root)
	absolute := IsHome(r.Root) && strings.HasPrefix(place.DecodeEscapes(path), "/")
	return below && !absolute && !place.HasDotSegment(path)
}

// Allow checks that the remote's current settings allow a transfer to access url, which must be
// canonical. The argument a is the transfer's account.
func (r *Remote) Allow(a place.Account, url string, write bool) *errcode.Error {
	e := &errcode.Error{Op: "use remote", Subject: r.Name}
	switch {
	case r.SecretErr != nil:
		e.Code = errcode.RemoteSecret
		e.Message = r.SecretErr.Message
	case !a.SameServer(r.Account()):
		e.Code = errcode.RemoteOutside
		e.Message = "remote " + r.Name + " was changed to a different server after the transfer was created"
	case !r.Contains(url):
		e.Code = errcode.RemoteOutside
		e.Message = "URL is outside " + place.RedactLocation(r.Root) + ", the root of remote " + r.Name
	case write && r.ReadOnly:
		e.Code = errcode.RemoteReadOnly
		e.Message = "remote " + r.Name + " is read-only"
	default:
		return nil
	}
	return e
}

// HasLogin reports whether the remote has a user name or a secret.
func (r *Remote) HasLogin() bool { return r.User != "" || r.Secret != Secret{} }

// Apply merges the headers and network settings of a request with those of the remote, which take
// precedence.
func (r *Remote) Apply(headers []place.Header, n place.Network) ([]place.Header, place.Network) {
	n.HostKey = cmp.Or(r.HostKey, n.HostKey)
	if r.SFTPMode != place.SFTPAuto && n.SFTPMode != place.SFTPMailbox { // one folder of the remote may be delete-on-read
		n.SFTPMode = r.SFTPMode
	}
	n.Authorities = cmp.Or(r.Authorities, n.Authorities)
	if r.Secret.PrivateKey != "" {
		n.Certificate = ""
		n.Key = r.Secret.PrivateKey
	}
	login := place.Header{Name: "Authorization"}
	switch {
	case r.Secret.Token != "":
		login.Value = "Bearer " + r.Secret.Token
	case r.User != "":
		login.Value = "Basic " + base64.StdEncoding.EncodeToString([]byte(r.User+":"+r.Secret.Password))
	default:
		return headers, n
	}
	// Drop any user-supplied Host header as well, since it could send the remote's credentials to a different site at
	// the same address.
	others := slices.DeleteFunc(slices.Clone(headers), func(h place.Header) bool {
		return strings.EqualFold(h.Name, login.Name) || strings.EqualFold(h.Name, "Host")
	})
	return append(others, login), n
}
