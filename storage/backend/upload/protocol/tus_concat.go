package protocol

import (
	"context"
	"net/http"
	"strconv"
	"strings"
	"time"

	"godwit/internal/network"
	"godwit/internal/network/answers"
	"godwit/internal/network/location"
	"godwit/storage/backend/upload"
	"godwit/transfer/errcode"
	"godwit/transfer/locator"
	"godwit/transfer/remote"
)

const (
	// concatPart is the size of a partial upload unless something else is wanted,
	// concatPartMost what it grows to for large content.
	concatPart     = 16 << 20
	concatPartMost = 32 << 20
	// concatParts is how many there may be: their URLs make one header, and many
	// servers take no more than 8 KiB of that.
	concatParts = 128
	// concatInFlight bounds what a kill costs: the bytes of partial uploads that
	// are not complete.
	concatInFlight = 64 << 20
)

// partSize is that of partial uploads which are sent beside each other and then
// put together, 0 where the content goes in order: where that is not wanted, not
// possible, or of no use.
func (s *tusServer) partSize(d *upload.Upload) int64 {
	size := d.PartSize
	if size == 0 {
		size = min(max(concatPart, (d.Size+concatParts-1)/concatParts), concatPartMost)
	}
	switch {
	case !s.has("concatenation"), d.AtATime(1) < 2,
		d.Size <= 2*size, (d.Size-1)/size+1 > concatParts, concatInFlight/size < 2:
		return 0
	}
	return size
}

// joining puts partial uploads together.
type joining struct {
	c     *Client
	d     *upload.Upload
	parts []remote.SessionPart // in order
}

// concatenate sends the parts that the session does not have, and puts all of
// them together.
func concatenate(ctx context.Context, c *Client, d *upload.Upload, p upload.Progress) (*upload.Answer, *upload.Failure) {
	s := upload.NewParts(d, 1, concatInFlight, func(part *remote.SessionPart) *upload.Failure { return sendPartial(ctx, c, d, part) })
	have, f := s.Run(ctx, p.PartSent)
	if f != nil {
		// Only putting the parts together twice would be seen by anybody.
		f.Unknown = false
		return nil, f
	}
	j := &joining{c: c, d: d, parts: have}
	return j.join(ctx)
}

// sendPartial makes an upload for a part and fills it. Nobody else will go on with
// it, so that after an interruption it is asked and continued here, as long as
// that gets on.
func sendPartial(ctx context.Context, c *Client, d *upload.Upload, part *remote.SessionPart) *upload.Failure {
	var f *upload.Failure
	part.Ref, _, f = createTus(ctx, c, d, part.Size, tusHeader("Upload-Concat", "partial"))
	if f != nil {
		return f
	}
	u := &tusUpload{url: part.Ref, base: part.Offset, size: part.Size}
	for at := int64(0); ; {
		_, f := u.send(ctx, c, d, at, nil)
		if f == nil || f.Err.Code.Class() != errcode.Transient || d.Ending() || ctx.Err() != nil {
			return discardPartial(ctx, c, d, part.Ref, f)
		}
		offset, _, missing := u.found(ctx, c, d)
		if missing != nil || offset <= at {
			return discardPartial(ctx, c, d, part.Ref, f)
		}
		at = offset
	}
}

// discardPartial asks the server to forget a part that has failed: no record
// names it. What does not come of that is left to expire.
func discardPartial(ctx context.Context, c *Client, d *upload.Upload, url string, f *upload.Failure) *upload.Failure {
	if f != nil && ctx.Err() == nil {
		_ = tus{}.discard(ctx, c, d, url)
	}
	return f
}

// join asks for one upload of all the parts. One whose answer is lost may be
// asked for again: nothing but the parts tells that it was carried out.
func (j *joining) join(ctx context.Context) (*upload.Answer, *upload.Failure) {
	paths := make([]string, len(j.parts))
	for i, part := range j.parts {
		u, e := location.Parse(part.Ref)
		if e != nil {
			return nil, &upload.Failure{Err: e}
		}
		paths[i] = u.RequestURI()
	}
	r, f := j.c.sender.Deliver(ctx, j.d, upload.Message{
		Method: http.MethodPost, URL: j.d.URL,
		Header: tusMetadata(j.d, tusHeader("Upload-Concat", "final;"+strings.Join(paths, " "))),
	})
	if f != nil {
		return nil, f
	}
	if !r.OK() {
		f = tusRefused(r)
		if gone := j.gone(ctx, f); gone != nil {
			return nil, gone
		}
		return nil, f
	}
	return j.joined(ctx, r)
}

// gone looks for a part that the server has forgotten, as the reason why it
// will not put the parts together.
func (j *joining) gone(ctx context.Context, refused *upload.Failure) *upload.Failure {
	if refused.Err.Code.Class() == errcode.Transient {
		return nil
	}
	for _, part := range j.parts {
		u := tusUpload{url: part.Ref, size: part.Size}
		if _, _, f := u.found(ctx, j.c, j.d); f != nil && f.Lost {
			return f
		}
	}
	return nil
}

// joined waits until the server has put the parts together: it may go on with that
// after its answer, and says Upload-Offset once it is done. The answer is that of the
// request that asked for it, at the URL of what was made.
func (j *joining) joined(ctx context.Context, r *upload.Reply) (*upload.Answer, *upload.Failure) {
	at, e := j.d.Resource(r.URL, r.Header["Location"], func(url string) (int64, *upload.Failure) {
		head, f := j.look(ctx, url)
		if f == nil && (!head.OK() || head.Header.Get("Upload-Concat")+head.Header.Get("Upload-Length") == "") {
			f = head.Forgotten()
		}
		return 0, f
	})
	if e != nil {
		return nil, &upload.Failure{Err: network.OpenError(e, r.URL), Answer: r.Answer()}
	}
	answer := r.Answer()
	answer.Shown.ActualURL = locator.RedactURL(at)
	until := time.Now().Add(j.c.sender.AnswerTime(j.d, http.MethodPost))
	for pause, seen := joinPause, false; ; pause = min(2*pause, joinPauseMost) {
		head, f := j.look(ctx, at)
		switch {
		case f == nil && head.OK():
			switch done, f := j.whole(head); {
			case f != nil:
				return nil, f
			case done:
				return answer, nil
			}
			seen = true
		case f == nil && !answers.Temporary(head.Status) && seen:
			return nil, head.Failed(errcode.UploadIncomplete, "the server did not put the parts together: it answered %d", head.Status)
		case f == nil && !answers.Temporary(head.Status):
			return answer, nil // it was made, and is not shown, or lies elsewhere by now
		}
		if f = j.pause(ctx, pause, until); f != nil {
			f.Answer = answer
			return nil, f
		}
	}
}

const (
	// joinPause is that between two looks at parts that are put together, at first
	// and at most.
	joinPause     = 100 * time.Millisecond
	joinPauseMost = 30 * time.Second
)

func (j *joining) look(ctx context.Context, url string) (*upload.Reply, *upload.Failure) {
	return j.c.sender.Deliver(ctx, j.d, upload.Message{Method: http.MethodHead, URL: url, Header: tusHeader()})
}

// whole tells whether an upload has all that its parts have.
func (j *joining) whole(head *upload.Reply) (bool, *upload.Failure) {
	size := strconv.FormatInt(j.d.Size, 10)
	if length := head.Header.Get("Upload-Length"); length != "" && length != size {
		return false, head.Failed(errcode.UploadIncomplete, "the server made an upload of another length of the parts")
	}
	return head.Header.Get("Upload-Offset") == size, nil
}

// pause waits before the next look. The parts may be put together even if nobody sees
// that any more.
func (j *joining) pause(ctx context.Context, pause time.Duration, until time.Time) *upload.Failure {
	if j.d.Ending() {
		return upload.Stopping()
	}
	select {
	case <-time.After(pause):
	case <-ctx.Done():
	}
	if ctx.Err() == nil && time.Now().Before(until) {
		return nil
	}
	e := errcode.Errorf(errcode.Timeout, "the server did not put the parts together in time; raise --first-byte-timeout")
	e.Op = "send"
	return &upload.Failure{Err: e, Unknown: true}
}
