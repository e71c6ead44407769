package auth

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"unicode"

	"godwit/actors/record"
	"godwit/internal/abspath"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/transfer/errcode"
)

// rootMode is the mode of a newly created file root, before the umask.
const rootMode = 0o777

func invalidRoot(format string, args ...any) error {
	return errcode.Invalid(errcode.NamespaceInvalid, "roots", format, args...)
}

// cleanRoots validates the paths and cleans them in place.
func cleanRoots(roots []string) error {
	for i, root := range roots {
		if !filepath.IsAbs(root) || strings.ContainsFunc(root, unicode.IsControl) {
			return invalidRoot("%.200q is not an absolute path", root)
		}
		roots[i] = filepath.Clean(root)
	}
	return nil
}

// claimRoots checks that the file roots of namespace n are allowed and do not overlap those of the other namespaces in
// m, and creates any that do not exist.
func (r *Registry) claimRoots(m *recordpb.Teams, n *recordpb.Namespace) error {
	if err := checkRoots(r.cfg.Roots, m, n); err != nil {
		return err
	}
	for _, root := range n.GetRoots() {
		if err := os.MkdirAll(root, rootMode); err != nil {
			return invalidRoot("cannot create file root: %v", err)
		}
	}
	return nil
}

// returnRoots gives the closed folders at or below roots back to the default namespace.
func returnRoots(m *recordpb.Teams, roots []string) error {
	if err := cleanRoots(roots); err != nil {
		return err
	}
	for _, root := range roots {
		if !record.ReopenRoots(m, root) {
			return invalidRoot("%s is not a former root of a namespace: other roots of the default namespace can only be set with --file-root", root)
		}
	}
	return nil
}

// checkRoots checks that the roots of a namespace are within the node's roots, and do not overlap
// the roots of another namespace. Both conditions must hold for the paths as written and with
// symbolic links resolved.
func checkRoots(nodeRoots []string, m *recordpb.Teams, n *recordpb.Namespace) error {
	for _, root := range n.GetRoots() {
		resolved := abspath.Resolve(root)
		if !slices.ContainsFunc(nodeRoots, func(outer string) bool { return contains(outer, root) && contains(abspath.Resolve(outer), resolved) }) {
			return invalidRoot("%s is outside the node's --file-root folders", root)
		}
		for _, other := range m.GetNamespaces() {
			for _, taken := range other.GetRoots() {
				if other != n && (overlap(root, taken) || overlap(resolved, abspath.Resolve(taken))) {
					return invalidRoot("%s overlaps file root %s of namespace %s", root, taken, other.GetName())
				}
			}
		}
	}
	return nil
}

// contains reports whether path is folder or is below folder.
func contains(folder, path string) bool {
	rel, err := filepath.Rel(folder, path)
	return err == nil && filepath.IsLocal(rel)
}

func overlap(a, b string) bool { return contains(a, b) || contains(b, a) }
