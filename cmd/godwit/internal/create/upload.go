package create

import (
	"path"
	"strings"
	"unicode/utf8"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	"godwit/client"
	"godwit/cmd/godwit/internal/address"
	"godwit/cmd/godwit/internal/cli"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
	"godwit/transfer/outgoing"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// uploader prepares uploads of files, forms and standard input.
type uploader struct {
	*invocation
	requests *requestBuilder
	// producer is the command whose output replaces standard input. It is empty but not nil if nothing follows "--".
	producer []string
}

// prepare builds the request for an upload.
func (u *uploader) prepare(f *file) error {
	presigned := string(outgoing.ProtocolS3)
	switch {
	case u.flagSet.Changed("idempotency-key") && u.upload.GetIdempotencyKey() == "":
		return cli.Usagef("--idempotency-key must not be empty")
	case u.presigned == "" && u.upload.GetProtocol() == presigned:
		return cli.Usagef("--protocol s3-presigned requires --presigned FILE")
	case u.presigned != "" && u.upload.GetProtocol() == "":
		u.upload.Protocol = presigned
	}
	t, err := u.requests.build(uploads, f)
	if err != nil {
		return err
	}
	if err := u.complete(t, f); err != nil {
		return err
	}
	f.request = u.requests.Pack(t)
	return nil
}

// complete adds the upload-specific fields to a request. No ID is derived for standard input, because its content
// differs each time.
func (u *uploader) complete(t *pb.Transfer, f *file) (err error) {
	t.Direction = pb.Transfer_UPLOAD
	t.Upload = proto.CloneOf(&u.upload)
	if err := declareChecksum(t, u.checksumText); err != nil {
		return err
	}
	if u.presigned != "" {
		if t.Upload.Presigned, err = readPresigned(u.presigned); err != nil {
			return err
		}
	}
	switch {
	case f.from.isStream():
		t.Source = nil // set later by spool
	case f.from.URL() == "":
		t.Source = nil
		if t.Upload.Form, err = u.makeForm(); err != nil {
			return err
		}
	}
	toLocalRemote := f.to.Scheme().IsLocal() && f.to.remote != ""
	if f.to.Scheme().HasBuckets() || toLocalRemote {
		return downloadToStore(t, f)
	}
	name := f.nameInFolder
	if !utf8.ValidString(name) { // non-UTF-8 names can only be sent in a URL
		t.Destination.Url = place.BelowURL(t.GetDestination().GetUrl(), name)
		name = ""
	}
	t.Upload.Name = name

	url, e := place.NormalizeTarget(t.GetDestination().GetUrl(), "destination")
	if e != nil {
		return e
	}
	url = address.Identity(url, t.GetDestination())
	if t.GetId() != "" || f.from.isStream() {
		return nil
	}
	if form := t.GetUpload().GetForm(); form != nil {
		t.Id = request.DeriveID(formIdentity(form), url)
		return nil
	}
	source, e := place.Parse(t.GetSource().GetUrl(), "source")
	if e != nil {
		return e
	}
	if name != path.Base(source.Path()) {
		url += name
	}
	t.Id = request.DeriveID(address.Identity(source.URL(), t.GetSource()), url)
	return nil
}

// downloadToStore converts an upload to a bucket or local folder into the equivalent download. Upload-only options are
// left in the request so that the node rejects them.
func downloadToStore(t *pb.Transfer, f *file) error {
	url := t.GetDestination().GetUrl()
	if f.to.IsFolder() {
		if f.nameInFolder == "" {
			return cli.Usagef("missing object name: expected s3://bucket/key")
		}
		if why := f.to.Scheme().RefusesName(f.nameInFolder); why != "" {
			return errcode.Invalid(errcode.Key, "destination", "%s: %s", cli.ShownPath(f.nameInFolder), why)
		}
		t.Destination.Url = place.BelowURL(strings.TrimSuffix(url, "/")+"/", f.nameInFolder)
	}
	if f.from.isStream() {
		return nil
	}
	if proto.Equal(t.GetUpload(), &pb.Upload{}) {
		t.Upload = nil
		t.Direction = pb.Transfer_DOWNLOAD
	}
	return setDownloadID(t)
}

// readPresigned reads a file of presigned URLs. Its errors never contain a value, because the URLs
// are signed.
func readPresigned(file string) (*pb.Presigned, error) {
	text, err := cli.File{Flag: "--presigned", Name: file, MaxSize: maxTextFile}.Text()
	if err != nil {
		return nil, err
	}
	p := &pb.Presigned{}
	if err := protojson.Unmarshal([]byte(text), p); err != nil {
		return nil, cli.Usagef("--presigned: expected a JSON file with partUrls, completeUrl, abortUrl and objectUrl")
	}
	return p, nil
}

// adviseLocalFile adds a hint about uploading local files if the godwit server rejected the source path.
func (u *uploader) adviseLocalFile(from operand, err error) error {
	code := errcode.Code(client.CodeOf(err))
	unreadable := code == errcode.PathDenied || code == errcode.SourceMissing
	readsOnService := !u.local() && !from.Scheme().HasHost()
	if !readsOnService || !unreadable {
		return err
	}
	return cli.WithAdvice(err, "With --server, SRC is a path on the server. "+
		"To upload a local file: godwit put - URL < FILE")
}
