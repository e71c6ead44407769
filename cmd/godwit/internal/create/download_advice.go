package create

import (
	"context"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"godwit/client"
	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/session"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// adviceTimeout limits a listing that is only needed to produce a hint.
const adviceTimeout = 3 * time.Second

// adviseOfFolder adds a hint to a download error if the source is a folder. S3 and FTP servers report a folder as a
// missing file.
func adviseOfFolder(ctx context.Context, s *session.Session, t *pb.Transfer, err error) error {
	scheme := place.SchemeOf(t.GetSource().GetUrl())
	isFTP := scheme.ReadsUnchecked() && !scheme.SSH
	if !scheme.HasBuckets() && !isFTP {
		return err
	}
	if cli.Describe(err).GetCode() == string(errcode.SourceMissing) && listsFiles(ctx, s, t) {
		return cli.WithAdvice(err, "The URL is a folder. Use -r to include all of its files.")
	}
	return err
}

// adviseOfList adds a hint to the error for an argument that is not a URL and may be a list file.
func adviseOfList(err error, arg string) error {
	if cli.Describe(err).GetCode() == string(errcode.URLScheme) && !strings.Contains(arg, ":") {
		return cli.WithAdvice(err, "Include the scheme in the URL, or use -i FILE to download a list of URLs.")
	}
	return err
}

// listsFiles reports whether a download's source is a non-empty folder.
func listsFiles(ctx context.Context, s *session.Session, t *pb.Transfer) bool {
	place, e := place.ParseFolder(t.GetSource().GetUrl(), "url")
	if e != nil {
		return false
	}
	folder := proto.CloneOf(t.GetSource())
	folder.Url = place.URL()
	if place.Scheme().HasHost() {
		folder.Headers = t.GetHeaders()
		folder.Network = t.GetNetwork()
	}
	ctx, cancel := context.WithTimeout(client.WithPlaceRetries(ctx, 0, nil), adviceTimeout)
	defer cancel()
	for _, err := range s.Entries(ctx, &pb.ListEntriesRequest{Place: folder}) {
		return err == nil
	}
	return false
}
