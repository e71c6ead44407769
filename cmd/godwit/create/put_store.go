package create

import (
	"strings"

	"google.golang.org/protobuf/proto"

	"godwit/cmd/godwit/cli"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/place"
)

// downloadToObject turns an upload to an object into a download: the node fetches the source into
// its store. Options that only uploads have stay in the request, so that the node refuses them.
func (p *putCommand) downloadToObject(t *pb.Transfer, name string) error {
	if url := t.GetDestination().GetUrl(); place.NamesFolder(url) {
		if name == "" {
			return cli.Usagef("give the object a name: s3://bucket/key")
		}
		t.Destination.Url = place.BelowURL(strings.TrimSuffix(url, "/")+"/", name)
	}
	if p.FromStdin {
		return nil
	}
	if proto.Equal(t.GetUpload(), &pb.Upload{}) {
		t.Upload, t.Direction = nil, pb.Transfer_DOWNLOAD
	}
	return setID(t)
}
