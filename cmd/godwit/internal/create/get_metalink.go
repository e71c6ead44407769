package create

import (
	"context"
	"path"
	"slices"
	"strings"

	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/session"
	"godwit/internal/manifest"
	"godwit/transfer/place"
	"godwit/transfer/remote"
	"godwit/transfer/request"
)

// isMetalink reports whether a file name or URL has a Metalink extension.
func isMetalink(name string) bool {
	name, _, _ = strings.Cut(name, "?")
	return slices.Contains([]string{".meta4", ".metalink"}, strings.ToLower(path.Ext(name)))
}

// isLocalMetalink reports whether an argument names a Metalink on this machine.
func isLocalMetalink(arg string) bool { return isMetalink(arg) && !isSource(arg) }

// readMetalink returns the downloads in the local Metalink named by arg. arg's destination is a folder or standard
// output.
func (r *listReader) readMetalink(arg manifest.Entry) ([]*file, error) {
	saved, err := r.documents.readFile(arg.URL, arg.URL)
	if err != nil {
		return nil, err
	}
	if !manifest.LooksLikeMetalink(saved) {
		return nil, cli.Usagef("%s is not a Metalink file; use -i to download a list of URLs", cli.Printable(arg.URL))
	}
	files, err := r.metalinkFiles(saved, arg)
	if err != nil {
		return nil, err
	}
	if arg.Dest == "-" && len(files) > 1 {
		return nil, cli.Usagef("cannot write multiple files to standard output: Metalink lists %d files", len(files))
	}
	for i := range files {
		if arg.Dest == "-" {
			files[i].Dest = "-"
		} else if arg.Dest != "" {
			files[i].Dest = strings.TrimSuffix(arg.Dest, "/") + "/" + files[i].Dest
		}
	}
	return r.metalinkRequests(files, arg)
}

// followMetalinks replaces each Metalink download with downloads of the files it lists.
func (r *listReader) followMetalinks(ctx context.Context, s *session.Session, all []*file) ([]*file, error) {
	out := make([]*file, 0, len(all))
	for _, f := range all {
		files, err := r.followMetalink(ctx, s, f)
		if err != nil {
			return nil, err
		}
		out = append(out, files...)
	}
	return out, nil
}

// followMetalink fetches the Metalink that f refers to and returns a download for each file it lists. It returns f
// unchanged if the Metalink itself should be copied, which is the case if it is written to standard output, if the user
// gave the destination a Metalink extension, or if the source is a local folder or S3.
func (r *listReader) followMetalink(ctx context.Context, s *session.Session, f *file) ([]*file, error) {
	url := f.request.Source
	if !isMetalink(url) || place.SchemeOf(url).IsStore() {
		return []*file{f}, nil
	}
	savedAsMetalink := f.named && isMetalink(f.request.Destination())
	if savedAsMetalink || r.stdout.chosen {
		return []*file{f}, nil
	}
	t := f.request.Message()
	saved, err := r.documents.read(ctx, s, "URL", r.places.Short(t.GetSource()), t)
	if err != nil || !manifest.LooksLikeMetalink(saved.Text) {
		return []*file{f}, err
	}
	files, err := r.metalinkFiles(saved.Text, f.read().entry)
	if err != nil {
		return nil, err
	}
	to := f.request.Destination()
	if name, below, short := remote.Cut(r.places.Short(t.GetDestination())); short {
		to = name + ":/" + below
	}
	folder, _ := path.Split(to)
	for i := range files {
		switch {
		case !f.named:
			files[i].Dest = place.BelowURL(folder, files[i].Dest)
		case len(files) == 1:
			files[i].Dest = to
		default:
			files[i].Dest = place.BelowURL(to+"/", files[i].Dest)
		}
	}
	all, err := r.metalinkRequests(files, f.read().entry)
	for _, one := range all {
		one.absolute = f.absolute
		if r.isStoredList() {
			r.dropDocumentLogin(one, r.input)
		}
		r.dropDocumentLogin(one, url)
	}
	return all, err
}

// metalinkFiles parses a Metalink and returns its files. They inherit the options of outer, the command-line argument
// or list entry that referred to the Metalink.
func (r *listReader) metalinkFiles(saved []byte, outer manifest.Entry) ([]manifest.Entry, error) {
	list, err := r.parseList([][]byte{saved}, "", nil)
	if err != nil {
		return nil, err
	}
	files := list.Entries
	describesFile := len(r.downloader.checksum)+len(outer.Checksums)+len(outer.Mirrors) > 0 || outer.Size > 0
	forOne := r.transfer.GetId() != "" || describesFile
	if len(files) > 1 && forOne {
		return nil, cli.Usagef("cannot set an ID, checksum, size or mirror for a Metalink that lists %d files; use --checksum-file to verify multiple files", len(files))
	}
	own := slices.DeleteFunc(slices.Clone(outer.Mirrors), isMetalink)
	if len(own) < len(outer.Mirrors) {
		r.warn("ignoring mirrors for the Metalink file itself")
	}
	for i := range files {
		e := &files[i]
		if outer.Size > 0 && e.Size > 0 && outer.Size != e.Size {
			return nil, cli.Usagef("size mismatch: line %d specifies %d bytes, but the Metalink specifies %d", outer.Line, outer.Size, e.Size)
		}
		mirrors := slices.Concat(own, e.Mirrors)
		e.Line = outer.Line
		e.Headers = outer.Headers
		e.Size = max(e.Size, outer.Size)
		e.Mirrors = mirrors[:min(len(mirrors), max(len(own), request.MaxMirrors))]
	}
	return files, nil
}

// metalinkRequests builds the downloads for a Metalink's files.
func (r *listReader) metalinkRequests(files []manifest.Entry, outer manifest.Entry) ([]*file, error) {
	all, err := r.entryRequests(files)
	for _, f := range all {
		own := f.edit()
		own.fromMetalink = true
		if len(outer.Checksums) > 0 {
			own.required = append(own.required, outer.Checksums.Strongest())
			own.listed = slices.Concat(own.listed, outer.Checksums)
		}
	}
	return all, err
}
