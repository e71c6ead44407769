package s3

import (
	"testing"

	"pgregory.net/rapid"

	_ "godwit/internal/seedtest"
	"godwit/storage"
)

func TestClassify(t *testing.T) {
	for _, test := range []struct {
		n    RequestKind
		r    Reply
		want storage.Kind
	}{
		{Create, Reply{412, "PreconditionFailed", true}, storage.ErrExists},
		{Swap, Reply{412, "PreconditionFailed", true}, storage.ErrMismatch},
		{Swap, Reply{404, "NoSuchKey", true}, storage.ErrNotFound},
		{Read, Reply{404, "NoSuchKey", true}, storage.ErrNotFound},
		{Create, Reply{409, "ConditionalRequestConflict", true}, storage.ErrConflict},
		{Swap, Reply{409, "Conflict", true}, storage.ErrConflict},
		{Write, Reply{409, "ObjectParentIsFile", true}, storage.ErrInvalid},
		{Create, Reply{503, "SlowDown", true}, storage.ErrUnavailable},
		{Create, Reply{429, "429 Too Many Requests", true}, storage.ErrUnavailable},
		{Create, Reply{503, "503 Service Unavailable", true}, storage.ErrUnknown},
		{Create, Reply{503, "SlowDownWrite", true}, storage.ErrUnknown},
		{Swap, Reply{500, "InternalError", true}, storage.ErrUnknown},
		{Swap, Reply{502, "502 Bad Gateway", true}, storage.ErrUnknown},
		{Swap, Reply{504, "504 Gateway Timeout", true}, storage.ErrUnknown},
		{Swap, Reply{408, "RequestTimeout", true}, storage.ErrUnknown},
		{Swap, Reply{499, "499", true}, storage.ErrUnknown},
		{Write, Reply{200, "InternalError", true}, storage.ErrUnknown},
		{Write, Reply{400, "RequestTimeout", true}, storage.ErrUnknown},
		{Read, Reply{400, "RequestTimeout", true}, storage.ErrUnavailable},
		{Write, Reply{400, "ExpiredTokenException", true}, storage.ErrDenied},
		{Write, Reply{200, "200 OK", true}, storage.ErrUnknown},
		{Swap, Reply{Sent: true}, storage.ErrUnknown},
		{Swap, Reply{Sent: false}, storage.ErrUnavailable},
		{Read, Reply{Sent: true}, storage.ErrUnavailable},
		{Read, Reply{500, "InternalError", true}, storage.ErrUnavailable},
		{Read, Reply{403, "AccessDenied", true}, storage.ErrDenied},
		{Write, Reply{401, "", true}, storage.ErrDenied},
		{Write, Reply{403, "RequestTimeTooSkewed", true}, storage.ErrDenied},
		{Write, Reply{400, "ExpiredToken", true}, storage.ErrDenied},
		{Write, Reply{400, "KMS.DisabledException", true}, storage.ErrDenied},
		{Write, Reply{400, "KMS.NotFoundException", true}, storage.ErrDenied},
		{Write, Reply{507, "XMinioStorageFull", true}, storage.ErrFull},
		{Write, Reply{507, "", true}, storage.ErrFull},
		{Write, Reply{404, "NoSuchUpload", true}, storage.ErrNoUpload},
		{Write, Reply{400, "InvalidPart", true}, storage.ErrPartLost},
		{Write, Reply{200, "InvalidPart", true}, storage.ErrPartLost},
		{Write, Reply{400, "BadDigest", true}, storage.ErrCorrupt},
		{Write, Reply{400, "EntityTooSmall", true}, storage.ErrPartLost},
		{Write, Reply{400, "KeyTooLongError", true}, storage.ErrInvalid},
		{Create, Reply{501, "NotImplemented", true}, storage.ErrUnsupported},
	} {
		if got := Classify(test.n, test.r); got != test.want {
			t.Errorf("nature %d, %+v: got %q, want %q", test.n, test.r, got, test.want)
		}
	}
}

// A write with an uncertain outcome is never classified as definite, and a write that was not sent
// is never classified as unknown.
func TestClassifyDoubt(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		n := rapid.SampledFrom([]RequestKind{Write, Create, Swap}).Draw(t, "nature")
		r := Reply{
			Status: rapid.SampledFrom([]int{0, 200, 408, 499, 500, 502, 503, 504, 520, 599}).Draw(t, "status"),
			Code:   rapid.StringMatching(`[A-Z][a-z]{3,12}`).Draw(t, "code"),
			Sent:   rapid.Bool().Draw(t, "sent"),
		}
		want := storage.ErrUnavailable
		if r.Sent {
			want = storage.ErrUnknown
		}
		if got := Classify(n, r); got != want {
			t.Fatalf("%+v: got %q, want %q", r, got, want)
		}
	})
}
