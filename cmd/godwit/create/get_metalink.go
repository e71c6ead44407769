package create

import (
	"context"
	"path"
	"slices"
	"strings"

	"godwit/cmd/godwit/cli"
	"godwit/cmd/godwit/session"
	"godwit/internal/manifest"
	"godwit/transfer/place"
	"godwit/transfer/remote"
	"godwit/transfer/request"
)

// isMetalink reports whether a file or URL has the name of a Metalink.
func isMetalink(name string) bool {
	name, _, _ = strings.Cut(name, "?")
	return slices.Contains([]string{".meta4", ".metalink"}, strings.ToLower(path.Ext(name)))
}

// isLocalMetalink reports whether an argument names a Metalink on this machine.
func isLocalMetalink(arg string) bool { return isMetalink(arg) && !isSource(arg) }

// readMetalink returns the downloads of the local Metalink that an argument names. Its destination is
// a folder, or standard output.
func (g *getCommand) readMetalink(arg manifest.Entry) ([]*downloadRequest, error) {
	saved, err := cli.File{Flag: arg.URL, Name: arg.URL}.Bytes()
	if err != nil {
		return nil, err
	}
	if !manifest.LooksLikeMetalink(saved) {
		return nil, cli.Usagef("%s is not a Metalink; a list of URLs is given with -i", cli.Printable(arg.URL))
	}
	files, err := g.metalinkFiles(saved, arg)
	if err != nil {
		return nil, err
	}
	if arg.Dest == "-" && len(files) > 1 {
		return nil, cli.Usagef("standard output takes one download; the Metalink has %d files", len(files))
	}
	for i := range files {
		if arg.Dest == "-" {
			files[i].Dest = "-"
		} else if arg.Dest != "" {
			files[i].Dest = strings.TrimSuffix(arg.Dest, "/") + "/" + files[i].Dest
		}
	}
	return g.metalinkRequests(files, arg)
}

// followMetalinks replaces the download of each Metalink with the downloads of its files.
func (g *getCommand) followMetalinks(ctx context.Context, s *session.Session, all []*downloadRequest) ([]*downloadRequest, error) {
	var out []*downloadRequest
	for _, o := range all {
		files, err := g.followMetalink(ctx, s, o)
		if err != nil {
			return nil, err
		}
		out = append(out, files...)
	}
	return out, nil
}

// followMetalink returns the downloads of the files in the Metalink that o requests. It returns o
// itself if the Metalink goes to standard output, if the user has given the destination a Metalink
// name, or if the Metalink is in a store (a folder or S3).
func (g *getCommand) followMetalink(ctx context.Context, s *session.Session, o *downloadRequest) ([]*downloadRequest, error) {
	url, to := o.transfer.GetSource().GetUrl(), o.transfer.GetDestination().GetUrl()
	if g.literal || !isMetalink(url) || g.out == "-" || o.named && isMetalink(to) || place.SchemeOf(url).IsStore() {
		return []*downloadRequest{o}, nil
	}
	saved, err := g.document(ctx, s, g.spec.places.Short(o.transfer.GetSource()), o.transfer)
	if err != nil || !manifest.LooksLikeMetalink(saved) {
		return []*downloadRequest{o}, err
	}
	files, err := g.metalinkFiles(saved, o.entry)
	if err != nil {
		return nil, err
	}
	if name, below, short := remote.Cut(g.spec.places.Short(o.transfer.GetDestination())); short {
		to = name + ":/" + below
	}
	folder, _ := path.Split(to)
	for i := range files {
		switch {
		case !o.named:
			files[i].Dest = place.BelowURL(folder, files[i].Dest)
		case len(files) == 1:
			files[i].Dest = to
		default:
			files[i].Dest = place.BelowURL(to+"/", files[i].Dest)
		}
	}
	all, err := g.metalinkRequests(files, o.entry)
	for _, file := range all {
		file.absolute = o.absolute
		if g.isStoredList() {
			g.dropCredentials(file, g.input)
		}
		g.dropCredentials(file, url)
	}
	return all, err
}

// metalinkFiles returns the files of a Metalink with the options of outer, the Metalink's entry on
// the command line or in the list.
func (g *getCommand) metalinkFiles(saved []byte, outer manifest.Entry) ([]manifest.Entry, error) {
	list, err := g.parseList(saved, "")
	if err != nil {
		return nil, err
	}
	files := list.Entries
	if len(files) > 1 && (g.spec.id != "" || len(g.checksum)+len(outer.Checksums)+len(outer.Mirrors) > 0 || outer.Size > 0) {
		return nil, cli.Usagef("an id, a checksum, a size and a mirror apply to a single download; the Metalink has %d files. --checksum-file checks several", len(files))
	}
	own := slices.DeleteFunc(slices.Clone(outer.Mirrors), isMetalink)
	if len(own) < len(outer.Mirrors) {
		g.warn("mirrors of the Metalink itself are not used")
	}
	for i := range files {
		f := &files[i]
		if outer.Size > 0 && f.Size > 0 && outer.Size != f.Size {
			return nil, cli.Usagef("line %d declares %d bytes, but its Metalink declares %d", outer.Line, outer.Size, f.Size)
		}
		mirrors := slices.Concat(own, f.Mirrors)
		f.Line, f.Headers, f.Size = outer.Line, outer.Headers, max(f.Size, outer.Size)
		f.Mirrors = mirrors[:min(len(mirrors), max(len(own), request.MaxMirrors))]
	}
	return files, nil
}

// metalinkRequests makes the downloads of a Metalink's files.
func (g *getCommand) metalinkRequests(files []manifest.Entry, outer manifest.Entry) ([]*downloadRequest, error) {
	all, err := g.requests(files)
	for _, o := range all {
		o.fromMetalink = true
		if len(outer.Checksums) > 0 {
			o.required, o.listed = append(o.required, outer.Checksums.Strongest()), slices.Concat(o.listed, outer.Checksums)
		}
	}
	return all, err
}
