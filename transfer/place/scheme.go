package place

import (
	"cmp"
	"strings"
)

// schemes is the table of all schemes. Other code checks a [Scheme]'s capabilities instead of comparing schemes.
var schemes = []*Scheme{
	{
		Name:    "file",
		Kind:    Local,
		Writes:  InParts,
		Lists:   true,
		Removes: true,
	},
	{
		Name:          "s3",
		Kind:          Bucket,
		S3:            true,
		Immutable:     true,
		Writes:        InParts,
		MinPart:       5 << 20,
		Lists:         true,
		Removes:       true,
		RequesterPays: true,
	},
	{
		Name:           "az",
		Kind:           Bucket,
		Immutable:      true,
		Writes:         InParts,
		Lists:          true,
		Removes:        true,
		MinPart:        64 << 10,
		ChangesNames:   true,
		StorageClasses: "Hot Cool Cold Archive",
	},
	{
		Name:           "gs",
		Kind:           Bucket,
		Immutable:      true,
		Writes:         InParts,
		MinPart:        256 << 10,
		Lists:          true,
		Removes:        true,
		RequesterPays:  true,
		SecretUploads:  true,
		StorageClasses: "STANDARD NEARLINE COLDLINE ARCHIVE",
	},
	{
		Name:   "http",
		Kind:   Web,
		Port:   80,
		Over:   "http",
		Proxy:  HTTPProxy,
		Writes: AsStream,
		Lists:  true,
	},
	{
		Name:   "https",
		Kind:   Web,
		Port:   443,
		Over:   "https",
		TLS:    true,
		Proxy:  HTTPSProxy,
		Writes: AsStream,
		Lists:  true,
	},
	{
		Name:        "sftp",
		Kind:        FileServer,
		Port:        22,
		SSH:         true,
		Proxy:       SFTPProxy,
		Connections: 8,
		Writes:      AsStream,
		InPlace:     true,
		Chmods:      true,
		Lists:       true,
		Removes:     true,
	},
	{
		Name:        "ftp",
		Kind:        FileServer,
		Port:        21,
		Proxy:       FTPProxy,
		Connections: 8,
		FewLogins:   true,
		typeCode:    true,
		telnet:      true,
		Writes:      AsStream,
		InPlace:     true,
		Chmods:      true,
		Lists:       true,
		Removes:     true,
	},
	{
		Name:        "ftps",
		Kind:        FileServer,
		Port:        990,
		PlainPort:   21,
		TLS:         true,
		Proxy:       FTPProxy,
		Connections: 8,
		FewLogins:   true,
		typeCode:    true,
		telnet:      true,
		Writes:      AsStream,
		InPlace:     true,
		Chmods:      true,
		Lists:       true,
		Removes:     true,
	},
	{
		Name:    "webdav",
		Kind:    FileServer,
		Port:    80,
		Over:    "http",
		Proxy:   HTTPProxy,
		Writes:  AsStream,
		Lists:   true,
		Removes: true,
	},
	{
		Name:    "webdavs",
		Kind:    FileServer,
		Port:    443,
		Over:    "https",
		TLS:     true,
		Proxy:   HTTPSProxy,
		Writes:  AsStream,
		Lists:   true,
		Removes: true,
	},
	{
		Name:         "hf",
		Kind:         FileServer,
		Port:         443,
		Over:         "https",
		TLS:          true,
		Proxy:        HTTPSProxy,
		Repositories: true,
		Hashes:       true,
		Immutable:    true,
		Lists:        true,
	},
}

// Register adds a scheme to the table. Call it only during program initialization. It panics if the scheme has no kind,
// or if its name is taken or not lowercase.
func Register(s Scheme) {
	if !s.Known() || s.Name == "" || s.Name != strings.ToLower(s.Name) || lookUp(s.Name) != nil {
		panic("place: invalid or duplicate scheme " + s.Name)
	}
	schemes = append(schemes, &s)
}

// aliases maps alternative spellings to scheme names. If a URL with an alias has no port, the
// scheme's PlainPort is used.
var aliases = map[string]string{"ftpes": "ftps"}

// Scheme describes how a scheme's URLs are parsed and which operations their files, objects and folders support. The
// zero Scheme represents an unknown scheme and has no capabilities.
type Scheme struct {
	// Name is in lower case, without "://".
	Name string
	Kind Kind

	// Port is the default port. PlainPort is the port on which a connection starts without TLS and
	// then switches to TLS, or 0 if there is no such port.
	Port, PlainPort int
	// Over is the underlying protocol, "http" or "https", if the scheme uses HTTP requests. Headers, cookies, redirects
	// and status codes then apply.
	Over string
	// TLS is set if the server is verified by its certificate.
	TLS bool
	// SSH is set if host keys and the user's SSH keys apply, and /~/ is the home folder.
	SSH bool
	// S3 is set if the servers use the Amazon S3 protocol, so that regions, profiles, access keys, AWS credentials,
	// x-amz headers and Amazon's bucket naming rules apply. To test for any object store, use [Scheme.HasBuckets].
	S3 bool
	// RequesterPays is set if a bucket can charge its readers.
	RequesterPays bool
	// StorageClasses is a space-separated list of storage classes, or "" if they depend on the server.
	StorageClasses string
	// Repositories is set if URLs name a repository (see [RepoPath]) instead of a host. The server and its token come
	// from the node's or command's settings.
	Repositories bool
	// Proxy selects the per-scheme proxy setting to use when no proxy is set for all schemes.
	Proxy Proxy
	// Connections is the default maximum number of connections per file, or 0 for no limit. It is set for schemes whose
	// connections are expensive: SSH logins are slow, and FTP servers allow few connections per client and waste the
	// data in flight when a read is aborted.
	Connections int
	// FewLogins is set if Connections also applies to all files of a login together, unless the user asks for more.
	FewLogins bool

	// Hashes is set if the server has a hash of every file, which is also the file's entity tag. The hash is checked
	// even if that slows down the transfer.
	Hashes bool
	// Immutable is set if files are replaced but never modified, so they cannot grow while being read.
	Immutable bool

	Writes WriteMode
	// MinPart is the minimum part size in bytes that a request may specify, or 0 if the scheme has no minimum.
	MinPart int64
	// SecretUploads is set if knowing an upload's ID is enough to write to it. Such IDs are stored encrypted.
	SecretUploads bool
	// ChangesNames is set if the store alters backslashes and trailing dots in names.
	ChangesNames bool
	// InPlace is set if a file can optionally be written directly under its final name.
	InPlace bool
	// Chmods is set if the protocol can change the permissions of a file on the server.
	Chmods bool
	// Lists is set if folders can be listed, and Removes if files can be removed.
	Lists, Removes bool

	// typeCode is set if a path may end in ";type=i" (RFC 1738).
	typeCode bool
	// telnet is set if names are sent over a line-based Telnet connection (RFC 959).
	telnet bool
}

// Kind is a category of location. It determines how a URL is parsed.
type Kind int

// Kind values.
const (
	// Local is the file system of a node. A URL has an absolute path and no host.
	Local Kind = iota + 1
	// Bucket is an object store. A URL has a bucket and a literal key.
	Bucket
	// Web is a web server. A URL has a path and a query, which only the server understands.
	Web
	// FileServer is a server with files in folders. A URL has a percent-encoded path and no query.
	FileServer
)

// HasModes reports whether listings include permissions, and new files get those of their source.
func (s Scheme) HasModes() bool { return s.IsLocal() || s.SSH }

// WriteMode specifies how content is written to a location.
type WriteMode int

// WriteMode values.
const (
	// ReadOnly locations cannot be destinations.
	ReadOnly WriteMode = iota
	// InParts is for locations that accept parts in any order.
	InParts
	// AsStream is for locations that accept bytes in order, starting at the offset that the server reports.
	AsStream
)

// Proxy names one of the proxy settings of a transfer.
type Proxy int

// Proxy values.
const (
	NoProxy Proxy = iota
	HTTPProxy
	HTTPSProxy
	FTPProxy
	SFTPProxy
)

// Schemes returns all schemes.
func Schemes() []Scheme {
	all := make([]Scheme, len(schemes))
	for i, s := range schemes {
		all[i] = *s
	}
	return all
}

// SchemeNamed returns the scheme with the given name or alias, ignoring case.
func SchemeNamed(name string) Scheme {
	if s := lookUp(name); s != nil {
		return *s
	}
	return Scheme{}
}

// lookUp returns the table entry with the given name or alias, or nil.
func lookUp(name string) *Scheme {
	for _, s := range schemes {
		if s.Name == name {
			return s
		}
	}
	lower := strings.ToLower(name)
	if canonical := cmp.Or(aliases[lower], lower); canonical != name {
		return lookUp(canonical)
	}
	return nil
}

// SchemeOf returns the scheme of a string that may be a URL. For a [Place], use [Place.Scheme] instead.
func SchemeOf(url string) Scheme {
	if name, _, found := strings.Cut(url, "://"); found {
		return SchemeNamed(name)
	}
	return Scheme{}
}

// Prefix returns the text with which the scheme's URLs begin, such as "s3://".
func (s Scheme) Prefix() string { return s.Name + "://" }

// Known reports whether the scheme is in the table.
func (s Scheme) Known() bool { return s.Kind != 0 }

// IsLocal reports whether the scheme's URLs name files on the node, to which file roots apply.
func (s Scheme) IsLocal() bool { return s.Kind == Local }

// HasBuckets reports whether the scheme is an object store, which has headers and no real folders.
func (s Scheme) HasBuckets() bool { return s.Kind == Bucket }

// HasProvider reports whether the scheme is an object store other than S3. An account for such a store consists of an
// endpoint, a user and a secret, whose meaning depends on the store's backend.
func (s Scheme) HasProvider() bool { return s.HasBuckets() && !s.S3 }

// IsStore reports whether the scheme refers to the local file system or an object store. A transfer's login and network
// options do not apply to such schemes.
func (s Scheme) IsStore() bool { return s.Kind == Local || s.Kind == Bucket }

// HasHost reports whether URLs name a server, to which a login, network options and the egress rules
// apply.
func (s Scheme) HasHost() bool { return s.Kind == Web || s.Kind == FileServer }

// OverNetwork reports whether the scheme's files are remote, on a server or in an object store.
func (s Scheme) OverNetwork() bool { return s.Known() && !s.IsLocal() }

// TakesHTTPOptions reports whether the scheme refers to a general web server, for which the user can specify a query,
// method, body, form or upload protocol. Such a server may respond with a web page instead of a file.
func (s Scheme) TakesHTTPOptions() bool { return s.Kind == Web }

// ServesFiles reports whether the scheme refers to a file server, such as SFTP or FTP. Its URLs are plain file paths,
// and godwit, not the server, decides whether an existing file is replaced.
func (s Scheme) ServesFiles() bool { return s.Kind == FileServer }

// UsuallyLacksTimes reports whether the protocol has no standard way to set a modification time, as with WebDAV.
func (s Scheme) UsuallyLacksTimes() bool { return s.ServesFiles() && s.OverHTTP() }

// OverHTTP reports whether servers are reached with HTTP requests.
func (s Scheme) OverHTTP() bool { return s.Over != "" }

// ReadsUnchecked reports whether the scheme's servers send content without a validator such as an ETag. To detect
// changes, the file's size and modification time must be compared before and after reading.
func (s Scheme) ReadsUnchecked() bool { return s.HasHost() && !s.OverHTTP() }

// IsRedirectTarget reports whether a web server may redirect a download to this scheme. Web and FTP
// servers are allowed; schemes that use the user's keys are not.
func (s Scheme) IsRedirectTarget() bool { return s.Kind == Web || (s.ReadsUnchecked() && !s.SSH) }

// UsesOwnIdentity reports whether access depends on the process's own object store credentials or SSH keys.
func (s Scheme) UsesOwnIdentity() bool { return s.Kind == Bucket || s.SSH }

// Where converts a predicate on schemes into a predicate on URLs.
func Where(has func(Scheme) bool) func(url string) bool {
	return func(url string) bool { return has(SchemeOf(url)) }
}

// Prefixes formats the schemes that have a capability, for use in a message: "http://, https:// or
// sftp://".
func Prefixes(has func(Scheme) bool) string {
	var names []string
	for _, s := range schemes {
		if has(*s) {
			names = append(names, s.Prefix())
		}
	}
	if last := len(names) - 1; last > 0 {
		return strings.Join(names[:last], ", ") + " or " + names[last]
	}
	return strings.Join(names, "")
}
