package actorstest

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/minio/crc64nvme"

	"godwit/internal/outflow"
	"godwit/storage/backend/upload"
	"godwit/transfer/errcode"
	"godwit/transfer/outgoing"
)

// Send implements backend.StreamWriter.
func (f *UploadServer) Send(ctx context.Context, u *upload.Upload, from int64, p upload.Progress) (*upload.Answer, *upload.Failure) {
	switch u.Session.Protocol {
	case outgoing.ProtocolS3:
		return f.sendParts(ctx, u, p)
	case outgoing.ProtocolPut, outgoing.ProtocolPost:
		return f.sendWhole(ctx, u)
	}
	return f.sendChunks(ctx, u, from, p)
}

// take reads size bytes of the upload's content at the given offset and passes them to a callback. It returns a non-nil
// failure if the request fails.
func (f *UploadServer) take(ctx context.Context, u *upload.Upload, fault ServerFault, from, size int64, got func([]byte)) (failure *upload.Failure) {
	flow := outflow.Begin(ctx, size)
	defer func() { flow.End(failure == nil) }()
	body, err := u.Open(ctx, from, size)
	if err != nil {
		fail := contentUnreadable(err)
		fail.Unknown = false
		fail.Sent = false
		return fail
	}
	defer func() { _ = body.Close() }()
	buf := make([]byte, readSize)
	for n := int64(0); n < size; {
		piece := min(int64(len(buf)), size-n)
		if fault.Cut > 0 {
			if piece = min(piece, fault.Cut-n); piece <= 0 {
				return connectionLost(true)
			}
		}
		k, err := body.Read(buf[:piece])
		f.mu.Lock()
		f.read += int64(k)
		f.mu.Unlock()
		got(buf[:k])
		n += int64(k)
		flow.Add(int64(k))
		if err != nil && !(errors.Is(err, io.EOF) && n == size) {
			return contentUnreadable(err)
		}
		if fault.Rate > 0 && pause(ctx, time.Duration(k)*time.Second/time.Duration(fault.Rate)) != nil {
			return connectionLost(true)
		}
	}
	if ctx.Err() != nil {
		return connectionLost(true)
	}
	return nil
}

func contentUnreadable(err error) *upload.Failure {
	e, ok := errors.AsType[*errcode.Error](err)
	if !ok {
		e = &errcode.Error{Code: errcode.Reset, Message: "the content cannot be read", Err: err}
	}
	return &upload.Failure{Err: e, Unknown: true, Sent: true}
}

func shuttingDown() *upload.Failure {
	return &upload.Failure{Err: errcode.Errorf(errcode.ShuttingDown, "nothing more is begun")}
}

func (f *UploadServer) sendWhole(ctx context.Context, u *upload.Upload) (*upload.Answer, *upload.Failure) {
	fault, fail := f.begin(ctx, u, OpSend, 0, u.Size)
	if fail != nil {
		return nil, fail
	}
	var content []byte
	if fail := f.take(ctx, u, fault, 0, u.Size, func(p []byte) { content = append(content, p...) }); fail != nil {
		return nil, fail
	}
	f.arrive(u, content)
	if fault.LostReply {
		return nil, connectionLost(true)
	}
	return f.answer(u), nil
}

// session returns the server's state for the upload u, or nil if its session no longer exists. For protocols that do
// not open a session first, it creates an empty one on first use.
func (f *UploadServer) session(u *upload.Upload) *serverSession {
	f.mu.Lock()
	defer f.mu.Unlock()
	s := f.sessions[f.key(u)]
	if s == nil && u.Session.URL == "" {
		s = &serverSession{target: u.URL, size: u.Size, parts: map[int][]byte{}}
		f.sessions[f.key(u)] = s
	}
	return s
}

// sendChunks appends bytes to a session, one chunk per request. The received bytes of an
// interrupted chunk are kept.
func (f *UploadServer) sendChunks(ctx context.Context, u *upload.Upload, from int64, p upload.Progress) (*upload.Answer, *upload.Failure) {
	for at := from; ; {
		if u.Finishing() {
			return nil, shuttingDown()
		}
		size := min(f.Chunk, u.Size-at)
		fault, fail := f.begin(ctx, u, OpSend, at, size)
		if fail != nil {
			return nil, fail
		}
		s := f.session(u)
		if s == nil {
			return nil, sessionLost()
		}
		if int64(len(s.data)) != at {
			return nil, &upload.Failure{Err: errcode.Errorf(errcode.UploadOffset, "it has %d bytes, not %d", len(s.data), at)}
		}
		if fail := f.take(ctx, u, fault, at, size, func(p []byte) {
			f.mu.Lock()
			defer f.mu.Unlock()
			s.data = append(s.data, p...)
		}); fail != nil {
			return nil, fail
		}
		at += size
		if at == u.Size {
			f.complete(u, s, s.data)
		}
		if fault.LostReply {
			return nil, connectionLost(true)
		}
		if at == u.Size {
			return f.answer(u), nil
		}
		p.Confirmed(at, time.Time{})
	}
}

func (f *UploadServer) complete(u *upload.Upload, s *serverSession, content []byte) {
	f.mu.Lock()
	s.done = true
	f.mu.Unlock()
	f.arrive(u, content)
}

// sendParts sends the session's missing parts one at a time and then completes the upload.
func (f *UploadServer) sendParts(ctx context.Context, u *upload.Upload, p upload.Progress) (*upload.Answer, *upload.Failure) {
	s := f.session(u)
	if len(s.parts) == 0 && len(u.Session.Parts) > 0 {
		return nil, sessionLost()
	}
	size := u.Session.PartSize
	for n := 1; int64(n-1)*size < u.Size; n++ {
		if u.Session.Has(n) {
			continue
		}
		if u.Finishing() {
			return nil, shuttingDown()
		}
		offset := int64(n-1) * size
		part := outgoing.SessionPart{Number: n, Offset: offset, Size: min(size, u.Size-offset)}
		fault, fail := f.begin(ctx, u, OpSend, offset, part.Size)
		if fail != nil {
			return nil, fail
		}
		if f.session(u) != s {
			return nil, sessionLost()
		}
		var content []byte
		if fail := f.take(ctx, u, fault, offset, part.Size, func(p []byte) { content = append(content, p...) }); fail != nil {
			return nil, fail
		}
		f.mu.Lock()
		s.parts[n] = content
		f.mu.Unlock()
		if fault.LostReply {
			return nil, connectionLost(true)
		}
		part.Ref = fmt.Sprintf("%x", crc64nvme.Checksum(content))
		p.PartSent(part)
	}
	return f.completeParts(ctx, u, s)
}

func (f *UploadServer) completeParts(ctx context.Context, u *upload.Upload, s *serverSession) (*upload.Answer, *upload.Failure) {
	fault, fail := f.begin(ctx, u, OpSend, u.Size, 0)
	if fail != nil {
		return nil, fail
	}
	if f.session(u) != s {
		return nil, sessionLost()
	}
	if !s.done {
		var whole []byte
		for n := 1; s.parts[n] != nil; n++ {
			whole = append(whole, s.parts[n]...)
		}
		f.complete(u, s, whole)
	}
	if fault.LostReply {
		return nil, connectionLost(true)
	}
	return f.answer(u), nil
}
