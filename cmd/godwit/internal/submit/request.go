package submit

import (
	"path"
	"strings"

	"google.golang.org/protobuf/proto"

	pb "godwit/protos/godwit/v1"
	"godwit/transfer/place"
)

// Request is a requested transfer in a small part of the memory of its message, because the requests of a
// list share their options. Each byte of this struct costs a megabyte in a long list; see TestMemoryOfALongList.
type Request struct {
	// Source is a URL.
	Source string
	// name is the URL of the destination without [details.folder].
	name string
	// Options has the fields that neither this struct nor details has. It must not be changed.
	Options *pb.Transfer
	details *details
	// Notes may be nil.
	Notes *Notes
	// Line is the line in the input file of get, or 0.
	Line int32
	// AutoName means that the name in the destination was left to the server.
	AutoName bool
}

// maxFolders bounds [details.folders], which lasts until the end of a list.
const maxFolders = 100_000

// details are never changed, because [Request.WithURLs] shares them.
type details struct {
	// folder is the beginning of the destination.
	folder string
	// folders has the details of the same series by their folders, or is nil.
	folders map[string]*details
	id      string
	// setID, if not nil, gives a message its id.
	setID        func(*pb.Transfer)
	expectedSize *int64
	checksums    *pb.Checksums
	body         []byte
}

// Notes has what only some requests of a list need.
type Notes struct {
	// Err is why the request cannot be submitted. If the request has no source, Err names the line.
	Err error
	// Text is the entry for [Runner.FailedFile], or "" if that is only the source.
	Text string
	// Repeats are further lines with the same download.
	Repeats []int
	// Naming is set while the destination lacks its final name.
	Naming *Naming
}

func (r *Request) notes() Notes {
	if r.Notes == nil {
		return Notes{}
	}
	return *r.Notes
}

// more returns a copy of the details.
func (r *Request) more() details {
	if r.details == nil {
		return details{}
	}
	return *r.details
}

// ID returns the id of the transfer. It costs as much as [Request.Message].
func (r *Request) ID() string { return r.Message().GetId() }

// Destination returns the URL of the destination.
func (r *Request) Destination() string { return r.more().folder + r.name }

// Rename replaces the URL of the destination, and the id.
func (r *Request) Rename(destination, id string) {
	d := r.more()
	r.name = destination
	r.details = &details{id: id, expectedSize: d.expectedSize, checksums: d.checksums, body: d.body}
}

// ExpectedSize returns the size in bytes that the file must have, or 0.
func (r *Request) ExpectedSize() int64 {
	if size := r.more().expectedSize; size != nil {
		return *size
	}
	return 0
}

// SetExpectedSize sets the size in bytes that the file must have.
func (r *Request) SetExpectedSize(size int64) {
	r.details = new(r.more())
	r.details.expectedSize = &size
}

// WithURLs returns a request with the options and the body of r. The function setID derives its id whenever that is needed.
// Such requests for one folder share all but their sources and names, and a name is usually a part of its source.
// WithURLs is not safe for concurrent use.
func (r *Request) WithURLs(source, destination string, setID func(*pb.Transfer)) *Request {
	folders := r.details.folders
	if folders == nil {
		folders = map[string]*details{}
	}
	folder, name := path.Split(destination)
	d := folders[folder]
	if d == nil {
		d = &details{folder: folder, folders: folders, setID: setID, body: r.details.body}
		if len(folders) < maxFolders {
			folders[folder] = d
		}
	}
	if i := strings.LastIndex(source, name); i >= 0 {
		name = source[i : i+len(name)]
	} else {
		name = strings.Clone(name)
	}
	return &Request{Source: source, name: name, Options: r.Options, details: d}
}

// SharesDetails reports whether two requests are for one folder in a series of [Request.WithURLs].
func (r *Request) SharesDetails(other *Request) bool { return r.details == other.details }

// isDownload reports whether the request fetches a file from a server, and leaves it there.
func (r *Request) isDownload() bool {
	return place.SchemeOf(r.Source).OverNetwork() && r.Options.GetDirection() != pb.Transfer_UPLOAD && !r.Options.GetRemoveSource()
}

// Message returns a new message for the request. Only the bytes of its body are shared.
func (r *Request) Message() *pb.Transfer {
	t := proto.CloneOf(r.Options)
	d := r.more()
	t.Id = d.id
	if t.Source != nil {
		t.Source.Url = r.Source
	}
	if t.Destination != nil {
		t.Destination.Url = r.Destination()
	}
	if d.expectedSize != nil {
		t.ExpectedSize = new(*d.expectedSize)
	}
	if r.AutoName {
		t.AutoName = new(true)
	}
	t.Checksums = proto.CloneOf(d.checksums)
	t.Body = d.body
	if d.setID != nil {
		d.setID(t)
	}
	return t
}

// Packer converts messages to requests. Consecutive requests with equal options share them. The zero
// value is ready to use, and is not safe for concurrent use.
type Packer struct{ options *pb.Transfer }

// Pack returns the request for a message, which the caller must not use afterwards.
func (p *Packer) Pack(t *pb.Transfer) *Request {
	r := &Request{details: &details{
		id:           take(&t.Id),
		expectedSize: take(&t.ExpectedSize),
		checksums:    take(&t.Checksums),
		body:         take(&t.Body),
	}}
	if t.Source != nil {
		r.Source = take(&t.Source.Url)
	}
	if t.Destination != nil {
		r.name = take(&t.Destination.Url)
	}
	if !proto.Equal(t, p.options) {
		p.options = t
	}
	r.Options = p.options
	return r
}

// take clears a field and returns its value.
func take[T any](field *T) T {
	var zero T
	value := *field
	*field = zero
	return value
}
