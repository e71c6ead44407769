package fetch

import (
	"errors"
	"time"

	"godwit/storage/backend"
	"godwit/transfer/errcode"
)

// errFlushDue interrupts the reading of a part whose bytes a reader waits for.
var errFlushDue = errors.New("flush requested by a reader")

// fetchTail fetches a part starting at the byte that a reader waits for. The bytes become readable,
// but the part is stored only when it is fetched from its beginning.
func (w *worker) fetchTail() (more bool, err *errcode.Error, storeErr error) {
	end := w.Gen.Plan.End(w.part)
	pw, storeErr := w.Store.OpenPart(w.run.ctx, backend.Upload(w.Gen.Upload), w.part, w.tail, end-w.tail)
	if storeErr != nil {
		return false, nil, storeErr
	}
	w.unstored = 0
	w.stepBegan = time.Now()
	_, err, storeErr = w.fillSafely(pw, w.tail, end-w.tail)
	if storeErr == nil {
		storeErr = w.flush(pw, w.tail)
	}
	whole := pw.Len() == end-w.tail
	w.run.flight.Add(-w.unstored)
	w.Refetched("seek", w.unstored)
	pw.Discard()
	w.messages <- tailFetched{w}
	w.part++
	w.tail = 0
	return whole && w.part <= w.last, err, storeErr
}

// flush makes a part's received bytes available to readers.
func (w *worker) flush(pw backend.PartSink, offset int64) error {
	err := pw.Flush()
	if err == nil {
		w.unflushed = 0
		w.messages <- bytesFlushed{w, span{offset, offset + pw.Len()}}
	}
	return err
}

// isWaitedFor reports whether a reader is waiting for bytes that were received but not yet flushed.
func (w *worker) isWaitedFor() bool {
	wanted := w.wanted.Load()
	return w.unflushed > 0 && wanted >= 0 && w.at.Load() > wanted
}
