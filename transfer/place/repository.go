package place

import (
	"net/url"
	"slices"
	"strings"

	"godwit/internal/lazyregexp"
	"godwit/transfer/chars"
	"godwit/transfer/errcode"
)

// RepoPath is the parsed URL of a file or folder in a Hugging Face repository: hf://[TYPE/]ORG/NAME[@REVISION][/PATH].
type RepoPath struct {
	// Type is "models", "datasets" or "spaces". ID is ORG/NAME.
	Type, ID string
	// Revision is a branch, a tag, a ref or a commit, without escapes; "" for the default branch.
	Revision string
	// Path is relative and has no escapes. The path of a folder is empty or ends in a slash.
	Path string
}

const hubPrefix = "hf://"

// CommitHeader is the header in which a hub reports a file's commit. In a download's request headers, it overrides the
// URL's revision, so that the download can be pinned to a commit without changing its URL and ID.
const CommitHeader = "X-Repo-Commit"

// DefaultRevision is the branch of a URL without a revision.
const DefaultRevision = "main"

// IsCommit reports whether a revision is the full hash of a commit, in Git's SHA-1 or SHA-256 format.
func IsCommit(revision string) bool {
	hasHashLength := len(revision) == 40 || len(revision) == 64
	return hasHashLength && strings.Trim(revision, "0123456789abcdef") == ""
}

// repoTypes are the types of repositories, the default first.
var repoTypes = []string{"models", "datasets", "spaces"}

// repoPattern matches ORG/NAME[@REVISION][/PATH]. A revision may contain unescaped slashes only if
// it has the form refs/pr/N or refs/convert/NAME.
var repoPattern = lazyregexp.New(`^(\w[\w.-]*/\w[\w.-]*)(?:@(refs/pr/\d+|refs/convert/[\w.-]+|[^/]+))?(?:/(.*))?$`)

// ParseRepoPath parses an hf:// URL. Errors name the field and never include the URL.
func ParseRepoPath(raw, field string) (RepoPath, *errcode.Error) {
	if e := checkURLBytes(raw, field); e != nil {
		return RepoPath{}, e
	}
	_, rest, _ := strings.Cut(raw, "://")
	p := RepoPath{Type: repoTypes[0]}
	switch first, after, _ := strings.Cut(rest, "/"); {
	case slices.Contains(repoTypes, first):
		p.Type = first
		rest = after
	case slices.Contains(repoTypes, first+"s"):
		return RepoPath{}, errcode.Invalid(errcode.URLInvalid, field, "repository type must be plural: use %s%ss/ORG/NAME", hubPrefix, first)
	case first == "buckets", first == "kernels":
		return RepoPath{}, errcode.Invalid(errcode.URLInvalid, field, "%s are not supported, only models, datasets and spaces", first)
	}
	m := repoPattern().FindStringSubmatch(rest)
	if m == nil {
		return RepoPath{}, errcode.Invalid(errcode.URLInvalid, field, "invalid repository URL: expected %[1]sORG/NAME[@REVISION][/PATH] or %[1]sdatasets/ORG/NAME[@REVISION][/PATH]", hubPrefix)
	}
	if !validEscapes(rest) {
		return RepoPath{}, errcode.Invalid(errcode.URLInvalid, field, "invalid %% escape in path; use %%25 for a percent sign")
	}
	p.ID = m[1]
	p.Revision = DecodeEscapes(m[2])
	p.Path = DecodeEscapes(m[3])
	switch {
	case strings.ContainsFunc(p.Revision+p.Path, chars.Unprintable):
		return RepoPath{}, errcode.Invalid(errcode.URLInvalid, field, "path contains a control character")
	case !plainElements(p.Revision), !plainElements(p.Path):
		return RepoPath{}, errcode.Invalid(errcode.URLInvalid, field, `revision and path must not contain empty, "." or ".." components`)
	case len(p.String()) > maxURL:
		return RepoPath{}, errcode.Invalid(errcode.URLTooLong, field, "URL must not exceed %d bytes", maxURL)
	}
	return p, nil
}

// plainElements reports whether a relative path has no empty, "." or ".." elements. The path itself may be empty or end
// in a slash.
func plainElements(path string) bool {
	return path == "" || !slices.ContainsFunc(strings.Split(strings.TrimSuffix(path, "/"), "/"), func(name string) bool {
		return !IsName(name)
	})
}

// WhyFolder returns a hint to append to an error that says that url is a folder. The hint is for a repository file URL
// that lacks its organization, such as hf://gpt2/config.json, and so names a whole repository. For other URLs,
// WhyFolder returns "".
func WhyFolder(url string) string {
	if p, e := ParseRepoPath(url, ""); SchemeOf(url).Repositories && e == nil && p.Path == "" {
		return " (the whole repository " + p.ID + "; file URLs must include the organization, as in hf://ORG/NAME/FILE)"
	}
	return ""
}

// String returns the canonical URL.
func (p RepoPath) String() string {
	root := hubPrefix
	org, _, _ := strings.Cut(p.ID, "/")
	namesType := slices.Contains(repoTypes, org) || slices.Contains(repoTypes, org+"s")
	reserved := org == "buckets" || org == "kernels"
	if namesType || reserved || p.Type != repoTypes[0] {
		root += p.Type + "/"
	}
	root += p.ID
	if p.Revision != "" {
		root += "@" + url.PathEscape(p.Revision)
	}
	return BelowURL(root+"/", p.Path)
}
