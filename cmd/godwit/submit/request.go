package submit

import (
	"google.golang.org/protobuf/proto"

	pb "godwit/protos/godwit/v1"
	"godwit/transfer/place"
)

// Request is a requested transfer in a tenth of the memory of its message, because the requests of a
// list share their options.
type Request struct {
	ID string
	// Source and Destination are URLs.
	Source, Destination string
	// ExpectedSize is in bytes, or nil.
	ExpectedSize *int64
	// Options has the remaining fields, and must not be changed.
	Options *pb.Transfer
	// Line is the line in the input file of get, or 0.
	Line int
	// AutoName means that the name in Destination was left to the server.
	AutoName bool
	// Notes may be nil.
	Notes *Notes

	checksums *pb.Checksums
	body      []byte
}

// Notes has what only some requests of a list need.
type Notes struct {
	// Err is why the request cannot be submitted. If the request has no source, Err names the line.
	Err error
	// Text is the entry for [Runner.FailedFile].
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

// isDownload reports whether the request fetches a file from a server, and leaves it there.
func (r *Request) isDownload() bool {
	return place.SchemeOf(r.Source).OverNetwork() && r.Options.GetDirection() != pb.Transfer_UPLOAD && !r.Options.GetRemoveSource()
}

// Message returns a new message for the request. Only the bytes of its body are shared.
func (r *Request) Message() *pb.Transfer {
	t := proto.CloneOf(r.Options)
	t.Id = r.ID
	if t.Source != nil {
		t.Source.Url = r.Source
	}
	if t.Destination != nil {
		t.Destination.Url = r.Destination
	}
	if r.ExpectedSize != nil {
		t.ExpectedSize = new(*r.ExpectedSize)
	}
	if r.AutoName {
		t.AutoName = new(true)
	}
	t.Checksums = proto.CloneOf(r.checksums)
	t.Body = r.body
	return t
}

// Packer converts messages to requests. Consecutive requests with equal options share them. The zero
// value is ready to use, and is not safe for concurrent use.
type Packer struct{ options *pb.Transfer }

// Pack returns the request for a message, which the caller must not use afterwards.
func (p *Packer) Pack(t *pb.Transfer) *Request {
	r := &Request{
		ID:           take(&t.Id),
		ExpectedSize: take(&t.ExpectedSize),
		checksums:    take(&t.Checksums),
		body:         take(&t.Body),
	}
	if t.Source != nil {
		r.Source = take(&t.Source.Url)
	}
	if t.Destination != nil {
		r.Destination = take(&t.Destination.Url)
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
