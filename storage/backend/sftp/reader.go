package sftp

import (
	"errors"
	"io"
	"math"
	"slices"

	"godwit/storage/backend"
	"godwit/transfer/errcode"
)

// maxPieces limits a reader's pending requests on servers that return less data than requested. Each short response
// needs another request for the rest, and beyond this limit the reader stops sending those ahead of time.
const maxPieces = 256

// errNoData is returned for a READ response that contains no data.
var errNoData = &statusError{code: statusFailure, text: "no data"}

// reader reads an open file, starting at an offset, and keeps several requests in flight.
type reader struct {
	caller
	file string
	// from is the first byte of the range.
	from int64
	// at is the offset of the next byte to return, and next is the offset of the next byte to request. horizon is the
	// end of the range. Requests stop there, unless toEnd is set, in which case they continue until EOF.
	at, next, horizon int64
	toEnd             bool
	// pending holds the requests whose bytes have not been delivered, in the order of their offsets.
	pending []*read
	// after, if not nil, is an FSTAT request queued behind all reads so far.
	after *call
	// rest is the unread part of the current block, and pooled is its buffer. err is returned once rest is exhausted.
	rest   []byte
	pooled *[]byte
	err    error
}

// read is a READ request for one block.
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
	// A server may always return less than was requested. Request the missing parts of all completed reads at once.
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

// nextSize returns the size of the next read request. For servers that may delete files on read, the final request asks
// for one byte more than the reported size, to detect a size that is too small. Such a server may empty the file once
// it has been downloaded, which would otherwise hide that a writer had truncated it.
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

// mayReceive reports whether the reader may process the response to pending request i ahead of time. That may add a
// request for missing data, so it is allowed only while fewer than maxPieces are pending.
func (r *reader) mayReceive(i int) bool { return i < len(r.pending) && len(r.pending) < maxPieces }

// receive waits for the pending request at index i. If the response is short, it requests the remainder.
func (r *reader) receive(i int) *read {
	block := r.pending[i]
	if block.received {
		return block
	}
	block.received = true
	block.data, block.failure = r.data(block)
	crosses := block.from < r.horizon && r.horizon < block.from+block.size
	if crosses && (isRefusal(block.failure) || isEnd(block.failure)) { // some servers reject reads that extend past EOF
		r.pending[i] = r.request(block.from, r.horizon-block.from)
		r.next = r.horizon
		return r.receive(i)
	}
	if got := int64(len(block.data)); block.failure == nil && got < block.size {
		r.pending = slices.Insert(r.pending, i+1, r.request(block.from+got, block.size-got))
	}
	return block
}

// data waits for a read's response and returns its data, which is never empty on success.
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

// load reads all of a small file into memory, and waits for the FSTAT request that follows the reads. It fails only if
// the server stalls. Any other error is returned later, by Read.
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

// describeAfter returns an FSTAT request that was sent after all delivered reads.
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

// isEnd reports whether err is the server's EOF status.
func isEnd(err error) bool {
	return err == io.EOF //nolint:errorlint // the errors of a broken connection may wrap io.EOF
}
