package httpupload

import (
	"cmp"
	"context"
	"net/http"
	"strconv"
	"strings"
	"time"

	"godwit/internal/network"
	"godwit/internal/retry"
	"godwit/storage/backend/upload"
	"godwit/transfer/backoff"
	"godwit/transfer/errcode"
	"godwit/transfer/outgoing"
	"godwit/transfer/place"
)

const (
	// concatPart is the default size of a partial upload. Large files use larger parts, up to concatPartMost.
	concatPart     = 16 << 20
	concatPartMost = 32 << 20
	// concatParts is the maximum number of partial uploads. Their URLs go into one header, and many
	// servers limit a header to 8 KiB.
	concatParts = 128
	// concatInFlight limits the total size of unfinished partial uploads, because their data is lost if the process is
	// killed.
	concatInFlight = 64 << 20
)

// partSize returns the size of the partial uploads, which are sent in parallel and then concatenated. It returns 0 if
// the file should be uploaded sequentially because concatenation is disabled, unavailable or would not help.
func (s *tusServer) partSize(d *upload.Upload) int64 {
	automatic := min(max(concatPart, (d.Size+concatParts-1)/concatParts), concatPartMost)
	size := cmp.Or(d.PartSize, automatic)
	switch {
	case !s.has("concatenation"), d.AtATime(1) < 2,
		d.Size <= 2*size, (d.Size-1)/size+1 > concatParts, concatInFlight/size < 2:
		return 0
	}
	return size
}

// joining holds the state for concatenating partial uploads.
type joining struct {
	c     *Client
	d     *upload.Upload
	parts []outgoing.SessionPart // in order
}

// concatenate uploads any parts that are not yet recorded in the session, and then asks the server to concatenate all
// parts.
func concatenate(ctx context.Context, c *Client, d *upload.Upload, p upload.Progress) (*upload.Answer, *upload.Failure) {
	s := newParts(d, 1, concatInFlight, func(part *outgoing.SessionPart) *upload.Failure { return sendPartial(ctx, c, d, part) })
	have, f := s.run(ctx, p.PartSent)
	if f != nil {
		// Treat the outcome as known even if the server may have received the part. Uploading a part twice is harmless;
		// only repeating the concatenation would have a visible effect.
		f.Unknown = false
		return nil, f
	}
	j := &joining{c: c, d: d, parts: have}
	return j.join(ctx)
}

// sendPartial creates a partial upload and sends its content. Later attempts cannot resume a partial upload, so
// sendPartial resumes it after an interruption for as long as it keeps making progress.
func sendPartial(ctx context.Context, c *Client, d *upload.Upload, part *outgoing.SessionPart) *upload.Failure {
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

// discardPartial deletes a failed partial upload, which nothing else keeps track of. If the deletion fails, the upload
// is left to expire.
func discardPartial(ctx context.Context, c *Client, d *upload.Upload, url string, f *upload.Failure) *upload.Failure {
	if f != nil && ctx.Err() == nil {
		_ = tus{}.discard(ctx, c, d, url)
	}
	return f
}

// join asks the server to concatenate all parts. If the response is lost, the request may be sent again, because
// without the final upload's URL there is no way to check whether it succeeded.
func (j *joining) join(ctx context.Context) (*upload.Answer, *upload.Failure) {
	paths := make([]string, len(j.parts))
	for i, part := range j.parts {
		u, e := network.ParseURL(part.Ref)
		if e != nil {
			return nil, &upload.Failure{Err: e}
		}
		paths[i] = u.RequestURI()
	}
	r, f := j.c.sender.Deliver(ctx, j.d, Message{
		Method: http.MethodPost,
		URL:    j.d.URL,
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

// gone returns a failure if the concatenation was rejected because a part no longer exists on the server.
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

// joined polls until the server finishes concatenating the parts. The server may do this asynchronously, and reports
// Upload-Offset once it is done. joined returns the response to the concatenation request, with the URL of the final
// upload.
func (j *joining) joined(ctx context.Context, r *Reply) (*upload.Answer, *upload.Failure) {
	at, e := resourceURL(j.d, r.URL, r.Header["Location"], func(url string) (int64, *upload.Failure) {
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
	answer.Redacted.ActualURL = place.RedactURL(at)
	until := time.Now().Add(j.c.sender.AnswerTime(j.d, http.MethodPost))
	for attempt, seen := 1, false; ; attempt++ {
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
		case f == nil && !network.IsTemporaryStatus(head.Status) && seen:
			return nil, head.Failed(errcode.UploadIncomplete, "server failed to concatenate the parts (status %d)", head.Status)
		case f == nil && !network.IsTemporaryStatus(head.Status):
			return answer, nil // the upload was created, but is hidden or has been moved
		}
		if f = j.pause(ctx, backoff.Delay(joinPause, joinPauseMost, attempt), until); f != nil {
			f.Answer = answer
			return nil, f
		}
	}
}

const (
	// joinPause is the initial interval between polls of a concatenation, and joinPauseMost is the
	// maximum interval.
	joinPause     = 100 * time.Millisecond
	joinPauseMost = 30 * time.Second
)

func (j *joining) look(ctx context.Context, url string) (*Reply, *upload.Failure) {
	return j.c.sender.Deliver(ctx, j.d, Message{Method: http.MethodHead, URL: url, Header: tusHeader()})
}

// whole reports whether a HEAD response shows that the concatenated upload is complete.
func (j *joining) whole(head *Reply) (bool, *upload.Failure) {
	size := strconv.FormatInt(j.d.Size, 10)
	if length := head.Header.Get("Upload-Length"); length != "" && length != size {
		return false, head.Failed(errcode.UploadIncomplete, "concatenated upload has the wrong length")
	}
	return head.Header.Get("Upload-Offset") == size, nil
}

// pause waits before the next poll. On a timeout, it reports an unknown outcome, because the server may still complete
// the concatenation.
func (j *joining) pause(ctx context.Context, pause time.Duration, until time.Time) *upload.Failure {
	if j.d.Ending() {
		return upload.Stopping()
	}
	_ = retry.Sleep(ctx, pause) // ctx is checked below
	if ctx.Err() == nil && time.Now().Before(until) {
		return nil
	}
	e := errcode.Errorf(errcode.Timeout, "timed out waiting for the server to concatenate the parts; raise --first-byte-timeout")
	e.Op = "send"
	return &upload.Failure{Err: e, Unknown: true}
}
