package syncio

import (
	"context"
	"path"
	"strings"

	"godwit/storage/backend"
)

// Partial is a transfer's partial file at a local destination.
type Partial struct {
	// Path is the final path of the file. Mark is a [godwit/transfer/syncid.Mark] if a sync created the transfer.
	Path, Mark string
	name       string
}

// parsePartial parses the path of a file named .BASE.NONCE.MARK.NUMBER.godwit-part.
func parsePartial(temporary string) (_ Partial, ok bool) {
	folder, name := path.Split(temporary)
	inner, isPart := strings.CutSuffix(name, ".godwit-part")
	words := strings.Split(inner, ".")
	nonce := len(words) - 3
	if !isPart || nonce < 2 || words[0] != "" {
		return Partial{}, false
	}
	base := strings.Join(words[1:nonce], ".")
	return Partial{Path: folder + base, Mark: words[nonce+1], name: name}, true
}

// visitPartials returns a [backend.ListOptions.Temporary] callback for listing a folder.
func visitPartials(folder string, visit func(Partial)) func(string) {
	return func(temporary string) {
		if partial, ok := parsePartial(folder + temporary); ok {
			visit(partial)
		}
	}
}

// ListPartials calls visit for the partial files in one folder of a local destination. folder is "" or ends in a slash.
// A missing folder is not an error.
func (s *Syncer) ListPartials(ctx context.Context, folder string, visit func(Partial)) error {
	opts := backend.ListOptions{
		Temporary: visitPartials(folder, visit),
		Skip:      func(string) bool { return true },
	}
	for _, err := range s.destination.Local.List(ctx, s.destination.At(folder), opts) {
		if err != nil && !backend.IsMissing(err) {
			return err
		}
	}
	return nil
}

// RemovePartial removes a partial file and its journal.
func (s *Syncer) RemovePartial(ctx context.Context, p Partial) error {
	return s.destination.Local.Abort(ctx, backend.Upload{Name: s.destination.At(p.Path).Name(), ID: p.name})
}
