package create

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"unicode"

	"google.golang.org/protobuf/proto"

	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/session"
	pb "godwit/protos/godwit/v1"
	"godwit/syncs/filter"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// spellingCheck rejects files whose destinations differ only in case or Unicode normalization, if the destination
// folder ignores that difference. The second file would overwrite the first, and a move would lose data.
type spellingCheck struct {
	*invocation
	session *session.Session
	// first maps each case-folded destination to the first original spelling that was seen.
	first map[string]string
	// settled records the folders whose case sensitivity does not need to be checked again.
	settled map[probeKey]bool
}

// probeKey is the cache key for the result of testing whether a folder is case-sensitive. It records whether the tested
// names were ASCII, because one result holds for all ASCII names.
type probeKey struct {
	folder string
	ascii  bool
}

func (inv *invocation) newSpellingCheck(s *session.Session) *spellingCheck {
	return &spellingCheck{invocation: inv, session: s, first: map[string]string{}, settled: map[probeKey]bool{}}
}

// addFiles adds the destinations of prepared files.
func (c *spellingCheck) addFiles(ctx context.Context, all []*file) error {
	for f := range c.checks.each(all) {
		if err := c.add(ctx, f.writtenURL(), f.request.Options); err != nil {
			return err
		}
	}
	return nil
}

// writtenURL returns the URL that a prepared file is written to.
func (f *file) writtenURL() string {
	if name := f.request.Options.GetUpload().GetName(); name != "" && f.to.IsFolder() {
		return urlIn(f.request.Destination(), name)
	}
	return f.request.Destination()
}

func (f *file) spelling() string { return spellingOf(f.writtenURL()) }

// spellingOf returns a key that is the same for URLs that may refer to the same file.
func spellingOf(url string) string {
	to := place.Of(url)
	return to.Host() + filter.Fold(to.Path())
}

// add checks and records a destination URL. t supplies its credentials.
func (c *spellingCheck) add(ctx context.Context, url string, t *pb.Transfer) error {
	if !filter.MayFold(place.SchemeOf(url)) || c.sync.GetDryRun() { // a dry run must not write a probe file
		return nil
	}
	key := spellingOf(url)
	first, found := c.first[key]
	if !found {
		c.first[key] = url
		return nil
	}
	folder, name, other := firstDifference(url, place.Of(first).Path())
	probe := probeKey{folder, !strings.ContainsFunc(name+other, func(r rune) bool { return r > unicode.MaxASCII })}
	if name == other || c.settled[probe] {
		return nil
	}
	both := cli.ShownPlace(first) + " and " + cli.ShownPlace(url)
	same, err := c.session.CompareNames(ctx, &pb.CompareNamesRequest{
		Folder: destinationAt(t, folder),
		Name:   strings.ToValidUTF8(name, "_"),
		Other:  strings.ToValidUTF8(other, "_"),
	})
	switch {
	case same:
		return &cli.Error{
			Code:    string(errcode.NameCollision),
			Message: both + " refer to the same file: the destination ignores case or Unicode normalization",
			Advice:  "Rename or omit one of them.",
		}
	case err != nil && (ctx.Err() != nil || c.ifExists == "overwrite"):
		return cli.WithLocation(err, "cannot determine whether "+both+" refer to the same file")
	case err != nil:
		c.warn("cannot determine whether %s refer to the same file: %s", both, cli.Describe(err).GetMessage())
	}
	c.settled[probe] = probe.ascii || err != nil
	return nil
}

// firstDifference compares the path of url with otherPath, which must have the same number of elements. It returns the
// first pair of elements that differ and the URL of their parent folder. If the paths are equal, name and other are
// equal.
func firstDifference(url, otherPath string) (folder, name, other string) {
	names := strings.Split(place.Of(url).Path(), "/")
	others := strings.Split(otherPath, "/")
	for i := len(names) - 1; i >= 0 && !slices.Equal(names[:i+1], others[:i+1]); i-- {
		url, _ = place.ParentURL(url)
		name = names[i]
		other = others[i]
	}
	return url, name, other
}

// destinationAt returns a copy of t's destination, including its credentials, with the URL replaced.
func destinationAt(t *pb.Transfer, url string) *pb.Endpoint {
	at := proto.CloneOf(t.GetDestination())
	at.Url = url
	if t.GetDirection() == pb.Transfer_UPLOAD {
		at.Headers = slices.Concat(t.GetHeaders(), at.GetHeaders())
		at.Network = cmp.Or(at.GetNetwork(), t.GetNetwork())
	}
	return at
}
