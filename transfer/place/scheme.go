package place

import (
	"cmp"
	"strings"
)

// schemes is the table of all schemes. Other code never compares schemes; it asks a [Scheme] for a
// capability instead.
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
		Format:         7,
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
		Format:         7,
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
		Lists:       true,
		Removes:     true,
	},
	{
		Name:        "ftp",
		Kind:        FileServer,
		Port:        21,
		Proxy:       FTPProxy,
		Connections: 3,
		typeCode:    true,
		telnet:      true,
		Writes:      AsStream,
		InPlace:     true,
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
		Connections: 3,
		typeCode:    true,
		telnet:      true,
		Writes:      AsStream,
		InPlace:     true,
		Lists:       true,
		Removes:     true,
	},
	{
		Name:    "webdav",
		Kind:    FileServer,
		Port:    80,
		Over:    "http",
		Proxy:   HTTPProxy,
		Format:  4,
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
		Format:  4,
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
		Format:       4,
		Repositories: true,
		Hashes:       true,
		Immutable:    true,
		Lists:        true,
	},
}

// Register adds a row to the table of schemes. Call it only while the program is initialized. It panics
// if the scheme has no kind, or if its name is taken or not in lower case.
func Register(s Scheme) {
	if !s.Known() || s.Name == "" || s.Name != strings.ToLower(s.Name) || lookUp(s.Name) != nil {
		panic("place: invalid or duplicate scheme " + s.Name)
	}
	schemes = append(schemes, &s)
}

// aliases maps alternative spellings to scheme names. If a URL with an alias has no port, the
// scheme's PlainPort is used.
var aliases = map[string]string{"ftpes": "ftps"}

// Scheme describes how the URLs of a scheme are parsed, and the capabilities of the places (files,
// objects and folders) that they name. The zero Scheme represents an unknown scheme and has no
// capabilities.
type Scheme struct {
	// Name is in lower case, without "://".
	Name string
	Kind Kind

	// Port is the default port. PlainPort is the port on which a connection starts without TLS and
	// then switches to TLS, or 0 if there is no such port.
	Port, PlainPort int
	// Over is "http" or "https" if the server is reached with HTTP requests, so that headers, cookies,
	// redirects and status codes apply.
	Over string
	// TLS means that the server is verified by its certificate.
	TLS bool
	// SSH means that host keys and the user's SSH keys apply, and that /~/ is the home folder.
	SSH bool
	// S3 means that the servers speak the protocol of Amazon S3, so that regions, profiles, access keys,
	// the AWS credentials, x-amz headers and Amazon's rules for bucket names apply. What holds for every
	// object store is [Scheme.HasBuckets].
	S3 bool
	// RequesterPays means that a bucket can charge its readers.
	RequesterPays bool
	// StorageClasses has the names of the storage classes, separated by spaces. It is "" if only the server
	// knows them.
	StorageClasses string
	// Repositories means that URLs name a repository (see [RepoPath]) in place of a host. The server and
	// its token come from the settings of the node or the command.
	Repositories bool
	// Proxy is the proxy setting that applies unless a proxy is set for all schemes.
	Proxy Proxy
	// Connections is the default limit on the connections to one file; 0 means no such limit. It is
	// set for schemes whose connections are expensive. An SSH login is slow. FTP servers allow few
	// connections per client, and lose the data in flight when a range ends early.
	Connections int

	// Hashes means that the server has a hash of every file, which is also the file's entity tag. The hash
	// is checked even if that slows a transfer down.
	Hashes bool
	// Immutable means that files are replaced but never changed, so that none grows while it is read.
	Immutable bool

	Writes WriteMode
	// MinPart is the smallest part size in bytes that a request may ask for, or 0 for no limit of the scheme.
	MinPart int64
	// SecretUploads means that the id of an upload is enough to write to it, so that records seal the id.
	SecretUploads bool
	// ChangesNames means that the store changes backslashes and final dots in names.
	ChangesNames bool
	// InPlace means that a file can be written under its final name, on request.
	InPlace bool
	// Lists and Removes mean that folders can be listed, and files removed.
	Lists, Removes bool

	// Format is the oldest record format version whose readers support the scheme, or 0 if all
	// versions support it.
	Format uint32

	// typeCode means that a path may end in ";type=i" (RFC 1738).
	typeCode bool
	// telnet means that names are sent in the lines of a Telnet connection (RFC 959).
	telnet bool
}

// Kind is a kind of place. It decides how a URL is parsed.
type Kind int

// The kinds of places.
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

// WriteMode is how content is written to a place.
type WriteMode int

// The ways of writing.
const (
	// ReadOnly places cannot be destinations.
	ReadOnly WriteMode = iota
	// InParts is for places that accept parts in any order.
	InParts
	// AsStream is for places that accept bytes in order, from the offset that the server reports.
	AsStream
)

// Proxy names one of the proxy settings of a transfer.
type Proxy int

// The proxy settings.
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

// SchemeNamed returns the scheme with a name or an alias, in any case.
func SchemeNamed(name string) Scheme {
	if s := lookUp(name); s != nil {
		return *s
	}
	return Scheme{}
}

// lookUp returns the row of the table with a name or an alias, or nil.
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

// SchemeOf returns the scheme of a text that may be a URL. Code that has a [Place] asks the Place.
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

// IsLocal reports whether places are files of the node, to which file roots apply.
func (s Scheme) IsLocal() bool { return s.Kind == Local }

// HasBuckets reports whether places are objects, which have headers and no real folders.
func (s Scheme) HasBuckets() bool { return s.Kind == Bucket }

// HasProvider reports whether places are in an object store other than S3. An account there is an endpoint, a
// user and a secret, which only the store's backend interprets.
func (s Scheme) HasProvider() bool { return s.HasBuckets() && !s.S3 }

// IsStore reports whether the scheme's URLs name files or objects that the node accesses through
// one of its stores. The login and the network options of a transfer do not apply to them.
func (s Scheme) IsStore() bool { return s.Kind == Local || s.Kind == Bucket }

// HasHost reports whether URLs name a server, to which a login, network options and the egress rules
// apply.
func (s Scheme) HasHost() bool { return s.Kind == Web || s.Kind == FileServer }

// OverNetwork reports whether places are on other machines: on a server or in an object store.
func (s Scheme) OverNetwork() bool { return s.Known() && !s.IsLocal() }

// TakesHTTPOptions reports whether the user can customize requests with a query, a method, a body,
// a form or an upload protocol. The server decides what these mean, and may respond with a web
// page.
func (s Scheme) TakesHTTPOptions() bool { return s.Kind == Web }

// ServesFiles reports whether the scheme's URLs name files on a file server. Such a URL is only a
// file name, and godwit, not the server, decides whether an existing file is replaced.
func (s Scheme) ServesFiles() bool { return s.Kind == FileServer }

// UsuallyLacksTimes reports whether the protocol has no standard way to set a modification time, as with WebDAV.
func (s Scheme) UsuallyLacksTimes() bool { return s.ServesFiles() && s.OverHTTP() }

// OverHTTP reports whether servers are reached with HTTP requests.
func (s Scheme) OverHTTP() bool { return s.Over != "" }

// ReadsUnchecked reports whether a server sends content without identifying its version, so that
// size and time must be compared before and after reading.
func (s Scheme) ReadsUnchecked() bool { return s.HasHost() && !s.OverHTTP() }

// IsRedirectTarget reports whether a web server may redirect a download to this scheme. Web and FTP
// servers are allowed; schemes that use the user's keys are not.
func (s Scheme) IsRedirectTarget() bool { return s.Kind == Web || (s.ReadsUnchecked() && !s.SSH) }

// UsesOwnIdentity reports whether access depends on an identity of the process: its credentials for
// object stores, or its SSH keys.
func (s Scheme) UsesOwnIdentity() bool { return s.Kind == Bucket || s.SSH }

// Where converts has, a test for a capability of a scheme, into a function that applies the test to
// the scheme of a URL.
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
