package create

import (
	"os"
	"strings"

	"google.golang.org/protobuf/proto"

	"godwit/cmd/godwit/internal/address"
	"godwit/cmd/godwit/internal/cli"
	"godwit/internal/abspath"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// standardStream is the operand that stands for standard input or standard output.
const standardStream = "-"

// operand is the source or destination of a copy. A form upload has the zero operand as its source.
type operand struct {
	// Place has no scheme if the user typed a plain path. locateFolder, storedSource and downloader.prepare convert
	// such paths to URLs.
	place.Place
	// typed is the text that the operand was resolved from, such as NAME:PATH for a remote.
	typed string
	// remote is the name of the operand's remote, if any, and s3 holds that remote's settings.
	remote string
	s3     *pb.S3Settings
}

// operandAt returns an operand for a URL or path, without a remote.
func operandAt(url string) operand { return operand{Place: place.Of(url), typed: url} }

// at returns a copy of op with a different URL and the same remote.
func (op operand) at(url string) operand {
	op.Place = place.Of(url)
	return op
}

// isStream reports whether the operand is standard input or standard output.
func (op operand) isStream() bool { return op.URL() == standardStream }

// redacted formats the location for messages, with secrets removed.
func (op operand) redacted() string {
	if !op.Scheme().Known() {
		return cli.Printable(op.URL())
	}
	return cli.ShownPlace(op.Redacted())
}

// endpoint converts the operand to a new API endpoint.
func (op operand) endpoint() *pb.Endpoint {
	return &pb.Endpoint{Url: op.URL(), Remote: op.remote, S3: proto.CloneOf(op.s3)}
}

// locator resolves command arguments to operands.
type locator struct {
	*invocation
}

// resolve returns the operand for a URL, a path or REMOTE:PATH, without normalizing the text.
func (l *locator) resolve(text string) (operand, error) {
	if !l.places.Names(text) {
		return operandAt(text), nil
	}
	m, err := l.places.Resolve(text)
	if err != nil {
		return operand{}, err
	}
	op := operandAt(text).at(m.GetUrl())
	op.remote = m.GetRemote()
	op.s3 = m.GetS3()
	return op, nil
}

// resolveChecked is like resolve, but rejects a path that looks like a mistyped remote.
func (l *locator) resolveChecked(text string) (operand, error) {
	if err := l.places.Check(text); err != nil {
		return operand{}, err
	}
	return l.resolve(text)
}

// locate returns the operand for an argument: a URL, a path, REMOTE:PATH or an scp-style address. A relative path such
// as example.com/a is never treated as a web address.
func (l *locator) locate(arg string) (operand, error) {
	op, err := l.resolveChecked(l.expandHost(arg))
	if err != nil || op.remote != "" {
		return op, err
	}
	url := address.CompleteExact(op.URL())
	if op.Scheme().Known() || place.SchemeOf(url).SSH {
		return operandAt(url), nil
	}
	return op, nil
}

// locateFolder is like locate, but for a folder. It makes paths absolute and trims spaces around URLs. name identifies
// the argument in errors.
func (l *locator) locateFolder(arg, name string) (operand, error) {
	op, err := l.resolveChecked(l.expandHost(arg))
	if err == nil && op.Scheme().HasBuckets() && strings.HasSuffix(arg, "/.") { // a bucket would treat the dot as part of the key
		return l.locateFolder(strings.TrimSuffix(arg, "."), name)
	}
	if err != nil || op.remote != "" {
		return op, err
	}
	url := address.Complete(op.URL())
	switch {
	case strings.Contains(op.URL(), "://") || place.SchemeOf(url).SSH:
		return operandAt(url), nil
	case arg == "" || op.isStream():
		return operand{}, cli.Usagef("%s must be a folder; use . for the current folder", name)
	}
	path, err := abspath.Of(arg)
	if err != nil {
		return operand{}, cli.Unreadable("the current folder", err)
	}
	return operandAt(place.FileURL(path)), nil
}

// expandHost converts HOST:PATH to a URL if the SSH configuration names the host and no remote or
// file has that name. Otherwise it returns arg unchanged.
func (l *locator) expandHost(arg string) string {
	host, path, ok := strings.Cut(arg, ":")
	isHostName := host != "" && !strings.ContainsAny(host, "/@ ")
	isSCPStyle := ok && !strings.HasPrefix(path, "//")
	if !isSCPStyle || !isHostName {
		return arg
	}
	if port, _, _ := strings.Cut(path, "/"); port != "" && strings.Trim(port, "0123456789") == "" {
		return arg // HOST:PORT is a web address
	}
	if _, err := os.Lstat(arg); err == nil || !l.ssh.Names(host) || l.places.Names(arg) {
		return arg
	}
	if !strings.HasPrefix(path, "/") {
		path = "/~/" + strings.TrimPrefix(path, "~/")
	}
	return "sftp://" + host + path
}

// storedSource converts a source in a local folder or a bucket to an operand with a URL; see sourceURL.
func (l *locator) storedSource(op operand) (operand, error) {
	url, err := sourceURL(op.URL(), l.local())
	if op.remote == "" {
		return operandAt(url), err
	}
	return op.at(url), err
}

// sourceURL converts a source to a URL; relative paths start at the current folder. If local is
// set, it checks that the file can be read.
func sourceURL(source string, local bool) (string, error) {
	path, isFile := place.FilePath(source)
	switch {
	case isFile:
	case place.SchemeOf(source).IsStore():
		return source, nil
	case strings.Contains(source, "://"):
		return "", cli.Usagef("source must be a path, file:///path or an object such as s3://bucket/key; use godwit cp to copy from a server")
	default:
		abs, err := abspath.Of(source)
		if err != nil {
			return "", &cli.Error{Code: cli.CodeUnreadable, Message: "cannot determine the current folder", Err: err}
		}
		path = abs
		if strings.HasSuffix(source, "/") {
			path += "/"
		}
	}
	if local {
		if err := checkSource(path); err != nil {
			return "", err
		}
	}
	return place.FileURL(path), nil
}

func checkSource(path string) error {
	info, err := os.Stat(path)
	switch {
	case os.IsNotExist(err):
		return &cli.Error{Code: string(errcode.SourceMissing), Message: "no such file: " + path, Err: err}
	case err != nil:
		return cli.Unreadable("SRC", err)
	case info.IsDir():
		return &cli.Error{
			Code:    string(errcode.PathInvalid),
			Message: path + " is a folder",
			Advice:  "End the URL with a slash to upload each file in the folder, or upload an archive: tar c FOLDER | godwit put - URL.",
		}
	case !info.Mode().IsRegular():
		return &cli.Error{
			Code:    string(errcode.PathInvalid),
			Message: path + " is not a regular file",
			Advice:  "Pipe it to standard input instead: godwit put - URL.",
		}
	}
	f, err := os.Open(path)
	if err != nil {
		return &cli.Error{
			Code:    string(errcode.StoreDenied),
			Message: "cannot read " + path + ": " + cli.Reason(err),
			Advice:  "Check the file permissions.",
			Err:     err,
		}
	}
	return f.Close()
}

// fileName returns the name to use when a source is copied into a folder. This is the source's own name, except for
// files on a web server, whose name is derived from the URL.
func (op operand) fileName() (string, error) {
	url, _ := place.CutLogin(op.URL())
	at, invalid := place.Parse(url, "source")
	switch {
	case invalid != nil:
		return "", invalid
	case at.IsFolder():
		return "", cli.Usagef("source has no file name; include a file name in DST")
	}
	name := at.NameInFolder()
	if name == "" {
		return "", cli.Usagef("source name is not a safe file name; include a file name in DST")
	}
	return name, nil
}

// wildcardOf returns the wildcard in a command-line location, or nil if it has none.
func (l *locator) wildcardOf(arg string) *address.Wildcard {
	arg = l.expandHost(arg)
	if l.places.Names(arg) {
		return address.CutRemoteWildcard(arg)
	}
	if url := address.Complete(arg); strings.Contains(arg, "://") || place.SchemeOf(url).SSH {
		return address.CutWildcard(url)
	}
	w := address.CutPathWildcard(arg)
	if w == nil || (l.has("glob") && (l.glob || w.HasStar)) { // see removesMatches
		return w
	}
	if _, err := os.Lstat(arg); err == nil && l.local() {
		return nil
	}
	return w
}
