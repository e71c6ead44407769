package auth

import (
	"context"
	"errors"
	"net/netip"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"godwit/internal/network"
	"godwit/node/config"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
	"godwit/transfer/task"
)

// Rules deny access to forbidden IP addresses, files outside the roots, and the node's own state. Host names are
// checked when they are dialed. Symbolic links that leave a root are checked when files are opened. The engine applies
// the rules; see actors.Access.
type Rules struct {
	Policy network.Policy
	// Personal is set if the node serves only the user who runs it. Files may then be outside the roots, and AWS
	// profiles may be used.
	Personal bool
	Roots    []string
	// Spool is the URL, ending in a slash, where the node stores spooled sources, or "" if there is
	// no spool.
	Spool string
	// HoldsRecords reports whether the object "bucket/key" belongs to the state store. It is nil if
	// the state store has no objects.
	HoldsRecords func(name string) bool
	// Private lists the node's own folders and files, such as its state and keys. Access is denied even inside a root.
	// Paths that do not exist are ignored.
	Private []string
	// Foreign lists the file roots of other namespaces. Access is denied even inside a root.
	Foreign []string

	// restricted is the name of the namespace that the rules were limited to by [Rules.Restrict], or "". commands lists
	// the commands that the namespace may run.
	restricted string
	commands   []string
	// namesOnly checks paths without accessing the file system.
	namesOnly bool
	// lookups is the shared lookup cache for the current check, or nil.
	lookups *lookups
}

// Check checks a normalized specification.
func (r Rules) Check(ctx context.Context, spec *request.Spec) *errcode.Error {
	r.lookups = lookupsOf(ctx)
	return r.check(spec)
}

func (r Rules) check(spec *request.Spec) *errcode.Error {
	if e := r.checkAccounts(spec); e != nil {
		return e
	}
	if e := r.checkIdentity(spec); e != nil {
		return e
	}
	if spec.Webhook != nil {
		if e := r.checkWebhook(spec.Webhook.URL); e != nil {
			return e
		}
	}
	if spec.Resolver.URL != "" {
		if e := r.checkFar("resolver.url", spec.Resolver.URL); e != nil {
			return e
		}
	}
	if spec.Direction == request.Upload {
		return r.checkUpload(spec)
	}
	if e := r.checkOrigin(spec); e != nil {
		return e
	}
	if e := r.checkFar("mirrors.url", place.URLs(spec.Mirrors)...); e != nil {
		return e
	}
	if e := r.checkNear(spec.BodySource.URL(), "bodySource"); e != nil {
		return e
	}
	if e := r.checkNear(spec.ContinueFrom.URL(), "continueFrom"); e != nil {
		return e
	}
	return r.checkNear(spec.Destination.URL(), "destination.url")
}

// checkUpload checks everything that an upload connects to or reads.
func (r Rules) checkUpload(spec *request.Spec) *errcode.Error {
	if e := r.checkFar("destination.url", spec.Destination.URL()); e != nil {
		return e
	}
	p := &spec.Outgoing.Presigned
	presigned := append([]string{p.CompleteURL, p.AbortURL, p.ObjectURL}, p.PartURLs...)
	if e := r.checkFar("upload.presigned", presigned...); e != nil {
		return e
	}
	for _, part := range spec.Outgoing.Form.Parts {
		if e := r.checkNear(part.Source.URL(), "upload.form"); e != nil {
			return e
		}
	}
	if spec.BetweenServers() {
		return r.checkOrigin(spec)
	}
	return r.checkRead(spec)
}

// checkOrigin checks the source of a download, or of a copy between two servers.
func (r Rules) checkOrigin(spec *request.Spec) *errcode.Error {
	if spec.Source.Scheme().IsStore() {
		return r.checkRead(spec)
	}
	return r.checkFar("source.url", spec.Source.URL())
}

// CheckURL checks a normalized URL that replaces the URL of an existing transfer.
func (r Rules) CheckURL(url string) *errcode.Error {
	var e *errcode.Error
	if place.SchemeOf(url).IsStore() {
		e = r.checkNear(url, "url")
	} else {
		e = r.checkFar("url", url)
	}
	if e != nil {
		e.Op = "change transfer"
	}
	return e
}

// checkRead checks a source that this node reads itself.
func (r Rules) checkRead(spec *request.Spec) *errcode.Error {
	switch {
	case !spec.Outgoing.Spooled:
		return r.checkNear(spec.Source.URL(), "source.url")
	case !r.spooled(spec.Source.URL()) || r.isRecord(spec.Source.URL()):
		// Accept only sources that really are in the spool, because a spooled source is deleted with its transfer.
		return &errcode.Error{
			Code:    errcode.PathDenied,
			Op:      "create transfer",
			Field:   "source.url",
			Message: "spooled source must refer to data uploaded to this server",
		}
	}
	return nil
}

// spooled reports whether a location is in the node's spool.
func (r Rules) spooled(place string) bool {
	return r.Spool != "" && config.InSpool(place, r.Spool)
}

// isRecord reports whether a location is a state store object.
func (r Rules) isRecord(at string) bool {
	name, isObject := place.S3Name(at)
	return isObject && r.HoldsRecords != nil && r.HoldsRecords(name)
}

// checkFar checks the URLs of remote servers against the egress policy. Only IP addresses are checked here; host names
// are checked when they are dialed.
func (r Rules) checkFar(field string, urls ...string) *errcode.Error {
	for _, url := range urls {
		if e := r.checkSource(url); e != nil {
			e.Field = field
			return e
		}
	}
	return nil
}

// checkNear validates a user-supplied file or object URL. The URL must not point into the node's state or spool, and a
// local file must be inside one of the file roots.
func (r Rules) checkNear(at, field string) *errcode.Error {
	if at == "" {
		return nil
	}
	denied := errcode.Error{Code: errcode.PathDenied, Op: "create transfer", Field: field}
	path, isFile := place.FilePath(at)
	shown := path
	if !isFile {
		denied.Code = errcode.KeyReserved
		shown = at
	}
	resolved := path
	if isFile && !r.namesOnly {
		resolved = r.lookups.existingPart(path)
	}
	switch {
	case r.spooled(at):
		denied.Message = shown + " is reserved for the node's temporary upload data; choose another location"
	case r.isRecord(at):
		denied.Message = shown + " is reserved for the node's state; choose another location"
	case !isFile:
		return nil
	case !r.Personal && !isBelow(r.Roots, path):
		denied.Message = r.outside(path)
	case r.isForeign(path) || r.isForeign(resolved):
		denied.Message = path + " belongs to another namespace, or did and was not assigned again (see 'godwit namespace set --help')"
	case !r.namesOnly && r.isPrivate(resolved):
		denied.Message = path + " is reserved for the node's state or keys; choose another path"
	default:
		return nil
	}
	return new(denied)
}

// outside returns the error message for a path outside all roots.
func (r Rules) outside(path string) string {
	switch {
	case len(r.Roots) > 0:
		return path + " is outside the allowed folders: " + strings.Join(r.Roots, ", ")
	case r.restricted != "":
		return path + " is not allowed: namespace " + r.restricted + " has no file root on this node"
	}
	return path + " is not allowed: node was started without --file-root"
}

// isPrivate reports whether a resolved path is a private path or is inside one. A root that the operator configured
// inside a private folder is exempt.
func (r Rules) isPrivate(path string) bool {
	private := r.filesAt(r.Private)
	roots := r.filesAt(r.Roots)
	for at := path; ; at = at[:max(strings.LastIndexByte(at, '/'), 1)] { // filepath.Dir would clean each folder again
		switch info := r.lookups.stat(at); {
		case info != nil && isOneOf(private, info):
			return true
		case info != nil && isOneOf(roots, info), len(at) <= 1:
			return false
		}
	}
}

// filesAt returns the file info for each path that exists.
func (r Rules) filesAt(paths []string) []os.FileInfo {
	files := make([]os.FileInfo, 0, len(paths))
	for _, path := range paths {
		if path == "" {
			continue
		}
		if info := r.lookups.stat(path); info != nil {
			files = append(files, info)
		}
	}
	return files
}

// isOneOf reports whether info describes one of the files. It compares files, not names, so that
// symbolic links, mounts and case-insensitive file systems make no difference.
func isOneOf(files []os.FileInfo, info os.FileInfo) bool {
	return slices.ContainsFunc(files, func(file os.FileInfo) bool { return os.SameFile(file, info) })
}

// checkWebhook rejects a webhook URL that the egress policy forbids.
func (r Rules) checkWebhook(url string) *errcode.Error {
	err := r.Policy.CheckWebhook(url)
	if err == nil {
		return nil
	}
	e, ok := errors.AsType[*errcode.Error](err)
	if !ok {
		e = errcode.Errorf(errcode.Egress, "destination address is not allowed on this node")
	}
	named := *e
	named.Field = "webhook.url"
	return &named
}

// isBelow reports whether path is inside one of the roots. A root itself matches only if path ends in a slash.
func isBelow(roots []string, path string) bool {
	return slices.ContainsFunc(roots, func(root string) bool {
		rel, err := filepath.Rel(root, path)
		inside := err == nil && filepath.IsLocal(rel)
		namesRoot := rel == "." && !strings.HasSuffix(path, "/")
		return inside && !namesRoot
	})
}

// checkSource checks a URL against the egress policy if its host is an IP address.
func (r Rules) checkSource(source string) *errcode.Error {
	u, err := url.Parse(source)
	if err != nil {
		// The URL already passed Normalize, so let the actual request report any error.
		return nil
	}
	addr, err := netip.ParseAddr(u.Hostname())
	if err != nil {
		return nil
	}
	port := uint16(place.SchemeNamed(u.Scheme).Port)
	if n, err := strconv.ParseUint(u.Port(), 10, 16); err == nil {
		port = uint16(n)
	}
	denied, _ := errors.AsType[*errcode.Error](r.Policy.For(u.Scheme).CheckAddr(netip.AddrPortFrom(addr, port)))
	return denied
}

// CheckTask rejects a task that is certain to be denied when it runs.
func (r Rules) CheckTask(spec *task.Spec) *errcode.Error {
	switch {
	case spec == nil:
	case spec.Kind == task.Webhook:
		return r.checkWebhook(spec.URL)
	case spec.Kind == task.Exec:
		return r.CheckCommand(spec.Command)
	case spec.Template != nil:
		refused := r.check(spec.Template)
		if refused != nil {
			refused.Field = "submit.transfer." + refused.Field
		}
		return refused
	}
	return nil
}
