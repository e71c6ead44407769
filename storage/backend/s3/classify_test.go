package s3

import (
	"testing"

	"pgregory.net/rapid"

	_ "godwit/internal/seedtest"
	"godwit/storage"
	"godwit/storage/backend"
)

func TestClassify(t *testing.T) {
	for _, test := range []struct {
		n    requestKind
		r    failedReply
		want storage.Kind
	}{
		{kindCreate, failedReply{412, "PreconditionFailed", true}, storage.ErrExists},
		{kindSwap, failedReply{412, "PreconditionFailed", true}, storage.ErrMismatch},
		{kindSwap, failedReply{404, "NoSuchKey", true}, storage.ErrNotFound},
		{kindRead, failedReply{404, "NoSuchKey", true}, storage.ErrNotFound},
		{kindCreate, failedReply{409, "ConditionalRequestConflict", true}, storage.ErrConflict},
		{kindSwap, failedReply{409, "Conflict", true}, storage.ErrConflict},
		{kindWrite, failedReply{409, "ObjectLockedByBucketPolicy", true}, storage.ErrDenied},
		{kindWrite, failedReply{409, "ObjectParentIsFile", true}, storage.ErrInvalid},
		{kindCreate, failedReply{503, "SlowDown", true}, storage.ErrUnavailable},
		{kindCreate, failedReply{429, "429 Too Many Requests", true}, storage.ErrUnavailable},
		{kindCreate, failedReply{503, "503 Service Unavailable", true}, storage.ErrUnknown},
		{kindCreate, failedReply{503, "SlowDownWrite", true}, storage.ErrUnknown},
		{kindSwap, failedReply{500, "InternalError", true}, storage.ErrUnknown},
		{kindSwap, failedReply{502, "502 Bad Gateway", true}, storage.ErrUnknown},
		{kindSwap, failedReply{504, "504 Gateway Timeout", true}, storage.ErrUnknown},
		{kindSwap, failedReply{408, "RequestTimeout", true}, storage.ErrUnknown},
		{kindSwap, failedReply{499, "499", true}, storage.ErrUnknown},
		{kindWrite, failedReply{200, "InternalError", true}, storage.ErrUnknown},
		{kindWrite, failedReply{400, "RequestTimeout", true}, storage.ErrUnknown},
		{kindRead, failedReply{400, "RequestTimeout", true}, storage.ErrUnavailable},
		{kindWrite, failedReply{400, "ExpiredTokenException", true}, storage.ErrDenied},
		{kindWrite, failedReply{200, "200 OK", true}, storage.ErrUnknown},
		{kindSwap, failedReply{Sent: true}, storage.ErrUnknown},
		{kindSwap, failedReply{Sent: false}, storage.ErrUnavailable},
		{kindRead, failedReply{Sent: true}, storage.ErrUnavailable},
		{kindRead, failedReply{500, "InternalError", true}, storage.ErrUnavailable},
		{kindRead, failedReply{403, "AccessDenied", true}, storage.ErrDenied},
		{kindWrite, failedReply{401, "", true}, storage.ErrDenied},
		{kindWrite, failedReply{403, "RequestTimeTooSkewed", true}, storage.ErrDenied},
		{kindWrite, failedReply{400, "ExpiredToken", true}, storage.ErrDenied},
		{kindWrite, failedReply{400, "KMS.DisabledException", true}, storage.ErrDenied},
		{kindWrite, failedReply{400, "KMS.NotFoundException", true}, storage.ErrDenied},
		{kindWrite, failedReply{507, "XMinioStorageFull", true}, storage.ErrFull},
		{kindWrite, failedReply{507, "", true}, storage.ErrFull},
		{kindWrite, failedReply{404, "NoSuchUpload", true}, backend.ErrNoUpload},
		{kindWrite, failedReply{400, "InvalidPart", true}, backend.ErrPartLost},
		{kindWrite, failedReply{200, "InvalidPart", true}, backend.ErrPartLost},
		{kindWrite, failedReply{400, "BadDigest", true}, storage.ErrCorrupt},
		{kindWrite, failedReply{400, "EntityTooSmall", true}, backend.ErrPartLost},
		{kindWrite, failedReply{400, "KeyTooLongError", true}, storage.ErrInvalid},
		{kindCreate, failedReply{501, "NotImplemented", true}, storage.ErrUnsupported},
	} {
		if got := classify(test.n, test.r); got != test.want {
			t.Errorf("nature %d, %+v: got %q, want %q", test.n, test.r, got, test.want)
		}
	}
}

// A write with an uncertain outcome is never classified as definite, and a write that was not sent
// is never classified as unknown.
func TestClassifyUncertainOutcomes(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		n := rapid.SampledFrom([]requestKind{kindWrite, kindCreate, kindSwap}).Draw(t, "nature")
		r := failedReply{
			Status: rapid.SampledFrom([]int{0, 200, 408, 499, 500, 502, 503, 504, 520, 599}).Draw(t, "status"),
			Code:   rapid.StringMatching(`[A-Z][a-z]{3,12}`).Draw(t, "code"),
			Sent:   rapid.Bool().Draw(t, "sent"),
		}
		want := storage.ErrUnavailable
		if r.Sent {
			want = storage.ErrUnknown
		}
		if got := classify(n, r); got != want {
			t.Fatalf("%+v: got %q, want %q", r, got, want)
		}
	})
}
