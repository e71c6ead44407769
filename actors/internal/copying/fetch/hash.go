package fetch

import (
	"errors"

	"godwit/internal/panics"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

// hasher computes the digests of content that arrives in order. It also provides their state after
// each part, so that another process can resume hashing.
type hasher struct {
	h    *content.Digester
	done int64
}

func newHasher(digests []string, state []byte, done int64) *hasher {
	h := &hasher{h: content.NewDigester(digests...)}
	if h.h.Restore(state) {
		h.done = done
	} else {
		h.h = content.NewDigester(digests...)
	}
	return h
}

// add hashes a part, unless it was hashed before.
func (h *hasher) add(offset int64, data []byte) (state []byte, done int64) {
	if offset == h.done {
		_, _ = h.h.Write(data) // never fails
		h.done += int64(len(data))
	}
	return h.h.State(), h.done
}

// asError converts a source error to an *errcode.Error.
func asError(err error) *errcode.Error {
	panics.Raise(err) // a panic is not a lost connection
	if te, ok := errors.AsType[*errcode.Error](err); ok {
		return te
	}
	return &errcode.Error{Code: errcode.Reset, Message: "connection lost", Err: err}
}
