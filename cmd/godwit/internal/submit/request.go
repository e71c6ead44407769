package submit

import (
	"path"
	"strings"

	"google.golang.org/protobuf/proto"

	pb "godwit/protos/godwit/v1"
	"godwit/transfer/place"
)

// Request is a memory-efficient representation of a transfer request. Keep this struct small, since a list can contain millions
// of requests. See TestMemoryOfALongList.
type Request struct {
	// Source is the source URL.
	Source string
	// name is the destination URL without the [details.folder] prefix.
	name string
	// Options holds the remaining transfer options. It is shared between requests and must not be modified.
	Options *pb.Transfer
	details *details
	// Notes may be nil.
	Notes *Notes
	// Line is the line number in the input file, or 0.
	Line int32
	// AutoName is true if the server chooses the destination file name.
	AutoName bool
}

// maxFolders limits the size of the per-folder cache, which is kept until the whole list finishes.
const maxFolders = 100_000

// details holds additional request fields. It may be shared between requests and must not be modified.
type details struct {
	// folder is the prefix of the destination URL.
	folder string
	// folders caches the details of related requests, keyed by folder. It may be nil.
	folders map[string]*details
	id      string
	// setID, if non-nil, sets the ID of a transfer message.
	setID        func(*pb.Transfer)
	expectedSize *int64
	checksums    *pb.Checksums
	body         []byte
}

// Notes holds optional fields that most requests do not need.
type Notes struct {
	// Err is the reason the request cannot be submitted. If the request has no source, Err includes the line number.
	Err error
	// Text is the entry to write to [Runner.FailedFile]. If it is empty, the source URL is written.
	Text string
	// Repeats lists the line numbers of duplicate entries.
	Repeats []int
	// Naming is the pending file name lookup, or nil.
	Naming *Naming
}

func (r *Request) notes() Notes {
	if r.Notes == nil {
		return Notes{}
	}
	return *r.Notes
}

func (r *Request) copyDetails() details {
	if r.details == nil {
		return details{}
	}
	return *r.details
}

// ID returns the transfer ID. It builds the full protobuf message, so avoid calling it in hot paths.
func (r *Request) ID() string { return r.Message().GetId() }

// Destination returns the destination URL.
func (r *Request) Destination() string { return r.copyDetails().folder + r.name }

// Rename sets the destination URL and the ID.
func (r *Request) Rename(destination, id string) {
	d := r.copyDetails()
	r.name = destination
	r.details = &details{id: id, expectedSize: d.expectedSize, checksums: d.checksums, body: d.body}
}

// ExpectedSize returns the expected file size in bytes, or 0 if it is not set.
func (r *Request) ExpectedSize() int64 {
	if size := r.copyDetails().expectedSize; size != nil {
		return *size
	}
	return 0
}

// SetExpectedSize sets the expected file size in bytes.
func (r *Request) SetExpectedSize(size int64) {
	r.details = new(r.copyDetails())
	r.details.expectedSize = &size
}

// WithURLs returns a copy of r with a different source and destination. It is not safe for concurrent use.
func (r *Request) WithURLs(source, destination string, setID func(*pb.Transfer)) *Request {
	// To save memory, requests for the same folder share most of their data.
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

// SharesDetails reports whether r and other share the same options and destination folder, as requests created by
// [Request.WithURLs] for one folder do.
func (r *Request) SharesDetails(other *Request) bool { return r.details == other.details }

// isDownload reports whether the request downloads a file from a server without removing the source.
func (r *Request) isDownload() bool {
	return place.SchemeOf(r.Source).OverNetwork() && r.Options.GetDirection() != pb.Transfer_UPLOAD && !r.Options.GetRemoveSource()
}

// Message returns the request as a new protobuf message. Only the body is shared with r.
func (r *Request) Message() *pb.Transfer {
	t := proto.CloneOf(r.Options)
	d := r.copyDetails()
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

// Packer converts protobuf messages to requests, sharing identical options between consecutive requests. The
// zero value is ready to use. A Packer is not safe for concurrent use.
type Packer struct{ options *pb.Transfer }

// Pack converts t to a Request. The caller must not use t afterwards.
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

// take resets a field to its zero value and returns the previous value.
func take[T any](field *T) T {
	var zero T
	value := *field
	*field = zero
	return value
}
