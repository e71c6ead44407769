package fetch

import (
	"errors"
	"time"

	"godwit/storage/backend"
	"godwit/transfer/errcode"
)

// errFlushDue interrupts reading a part so that its data can be flushed for a waiting reader.
var errFlushDue = errors.New("flush requested by a reader")

// fetchTail fetches the end of a part, starting at the offset that a reader is waiting for. The data becomes readable,
// but the part does not count as stored until it is fetched again from its beginning.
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
		w.messages <- bytesFlushed{span{offset, offset + pw.Len()}}
	}
	return err
}

// isWaitedFor reports whether a reader is waiting for bytes that were received but not yet flushed.
func (w *worker) isWaitedFor() bool {
	wanted := w.wanted.Load()
	return w.unflushed > 0 && wanted >= 0 && w.at.Load() > wanted
}
