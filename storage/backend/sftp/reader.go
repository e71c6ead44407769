package sftp

import (
	"errors"
	"io"
	"math"
	"slices"

	"godwit/storage/backend"
	"godwit/transfer/errcode"
)

// maxPieces is how many requests a reader may hold before it stops completing short responses ahead.
const maxPieces = 256

// errNoData is a response to READ without any bytes.
var errNoData = &statusError{code: statusFailure, text: "no data"}

// reader reads an open file, starting at an offset, and keeps several requests in flight.
type reader struct {
	caller
	file string
	// from is the first byte of the range.
	from int64
	// at is the next byte to deliver, and next is the next byte to request. Requests stop at
	// horizon, the end of the range. If toEnd is set, they pass it to find the end of the file.
	at, next, horizon int64
	toEnd             bool
	// pending holds the requests whose bytes have not been delivered, in the order of their offsets.
	pending []*read
	// after, if not nil, is an FSTAT that the server executes after all reads so far.
	after *call
	// rest is the undelivered part of the current block, and pooled is its buffer. err is returned
	// after rest.
	rest   []byte
	pooled *[]byte
	err    error
}

// read is the request for a block.
type read struct {
	*call
	from, size int64
	// data and failure are the result, if received is set.
	received bool
	data     []byte
	failure  error
}

// newReader returns a reader for the range [from, to) of an open file.
func newReader(r caller, file string, from, to int64, toEnd bool) *reader {
	return &reader{caller: r, file: file, from: from, at: from, next: from, horizon: to, toEnd: toEnd}
}

// Read implements io.Reader. It returns io.EOF only if the server has reported the end of the file.
func (r *reader) Read(p []byte) (int, error) {
	for len(r.rest) == 0 {
		if r.err != nil {
			return 0, r.err
		}
		r.err = r.advance()
	}
	n := copy(p, r.rest)
	r.rest = r.rest[n:]
	return n, nil
}

// advance moves on to the next block.
func (r *reader) advance() error {
	r.recycle(r.pooled)
	r.pooled = nil
	r.fill()
	if len(r.pending) == 0 {
		return errcode.Errorf(errcode.Internal, "read past the requested range")
	}
	first := r.receive(0)
	if first.failure != nil {
		return first.failure
	}
	// A server may always send less than is requested. The missing parts are requested together.
	for i := 1; r.mayReceive(i); i++ {
		if r.pending[i].isDone() {
			r.receive(i)
		}
	}
	r.pending = r.pending[1:]
	r.rest = first.data
	r.pooled = first.buffer
	r.at += int64(len(first.data))
	if r.at > r.horizon {
		r.horizon = math.MaxInt64 // the reported size was too small
	}
	return nil
}

// fill requests further blocks. Servers that are backed by an object store need the requests to
// arrive in order.
func (r *reader) fill() {
	depth := r.depth()
	if !r.alone { // the file may be larger than its listing says
		depth = min(depth, r.blocksIn(backend.SmallFile)+1)
	}
	for len(r.pending) < depth && (r.next < r.horizon || (r.next == r.horizon && r.toEnd)) {
		size := r.nextSize()
		r.pending = append(r.pending, r.request(r.next, size))
		if r.next == r.horizon && r.ordered {
			r.after = r.start(newPacket(packetFstat, r.file))
		}
		r.next += size
	}
}

// nextSize returns the size of the next request. A mailbox may empty a file after its download, which hides that
// a writer has truncated it. So such a server is asked for the last reported byte and the one after it in one
// request, which reveals a size that is too small.
func (r *reader) nextSize() int64 {
	block := int64(r.blockSize())
	switch left := r.horizon - r.next; {
	case left == 0, left > block:
		return block
	case r.keepsFiles, !r.toEnd:
		return left
	case left == block:
		return max(left/2, 1)
	default:
		return left + 1
	}
}

func (r *reader) request(from, size int64) *read {
	r.after = nil
	return &read{call: r.start(newPacket(packetRead, r.file).offset(from).uint32(uint32(size))), from: from, size: size}
}

// mayReceive reports whether the request with an index may be awaited before its bytes are needed.
func (r *reader) mayReceive(i int) bool { return i < len(r.pending) && len(r.pending) < maxPieces }

// receive waits for the pending request with an index, and requests the bytes that its response lacks.
func (r *reader) receive(i int) *read {
	block := r.pending[i]
	if block.received {
		return block
	}
	block.received = true
	block.data, block.failure = r.data(block)
	crosses := block.from < r.horizon && r.horizon < block.from+block.size
	if crosses && (isRefusal(block.failure) || isEnd(block.failure)) { // some servers refuse to read across the end
		r.pending[i] = r.request(block.from, r.horizon-block.from)
		r.next = r.horizon
		return r.receive(i)
	}
	if got := int64(len(block.data)); block.failure == nil && got < block.size {
		r.pending = slices.Insert(r.pending, i+1, r.request(block.from+got, block.size-got))
	}
	return block
}

// data waits for the bytes of a request. Without an error there is at least one.
func (r *reader) data(block *read) ([]byte, error) {
	in, err := r.wait(block.call, packetData)
	if err != nil {
		return nil, err
	}
	var size uint32
	var data []byte
	if !in.ReadUint32(&size) || !in.ReadBytes(&data, int(size)) {
		return nil, errMalformed
	}
	if size == 0 {
		return nil, errNoData
	}
	return data[:min(int64(size), block.size)], nil
}

// load waits for all of a small file, and for the FSTAT after it. It returns only errStalled, because Read
// returns the other errors in their place.
func (r *reader) load() error {
	r.fill()
	var err error
	for i := 0; r.mayReceive(i) && err == nil; i++ {
		err = r.receive(i).failure
	}
	if isEnd(err) {
		err = r.await(r.ctx, r.describeAfter(), r.timeout)
	}
	if errors.Is(err, errStalled) {
		return err
	}
	return nil
}

// describeAfter returns an FSTAT that follows the reads that have been delivered.
func (r *reader) describeAfter() *call {
	if r.after == nil {
		r.after = r.start(newPacket(packetFstat, r.file))
	}
	return r.after
}

// outstanding returns the requests that have no response yet.
func (r *reader) outstanding() (calls []*call) {
	for _, block := range r.pending {
		if !block.isDone() {
			calls = append(calls, block.call)
		}
	}
	return calls
}

// isEnd reports whether err is the server's status for the end of a file.
func isEnd(err error) bool {
	return err == io.EOF //nolint:errorlint // the errors of a broken connection may wrap io.EOF
}
