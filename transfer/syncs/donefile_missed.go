package syncs

import (
	"fmt"
	"hash/fnv"

	"godwit/transfer/errcode"
)

// This file remembers a failed file for as long as the source has the done file that declared it complete. That
// done file is not copied without the file, even if the file leaves the source.

// voucher returns the value of [Entry.Voucher] for the files of a done file. It is never 0.
func (f *File) voucher() uint64 {
	v := &f.Version
	digest := fnv.New64a()
	_, _ = fmt.Fprintf(digest, "%q %d %d %d %q", f.Path, v.Size, v.ModTime.Unix(), v.ModTime.Nanosecond(), v.ETag) // a hash never fails
	return digest.Sum64() | 1
}

// setVoucher records the done file that covers the file, 0 for none. Another done file declares another set of files.
func (e *Entry) setVoucher(voucher uint64) {
	e.Missed = e.Missed && e.Voucher == voucher
	e.Voucher = voucher
}

// settleVoucher notes that the file has a copy. A move keeps the voucher, because it may yet find that copy lost.
func (e *Entry) settleVoucher(synced *Synced) {
	e.Missed = false
	if !synced.isArrival() {
		e.Voucher = 0
	}
}

// missed returns the value of Missed for the next attempt. A file that only vanishes does not count, because a
// listing that is older than the done file may show temporary files.
func (e *Entry) missed() bool {
	copied := e.Synced != nil && e.Source == nil // only the removal can have failed
	return e.Missed || (e.Voucher != 0 && e.Outcome == Failed && !copied)
}

// inheritMissed keeps the failure of an earlier entry of the path, if the settings still ask for the file.
func (r *Rules) inheritMissed(e, last *Entry) {
	if last.missed() && r.DoneFile != "" && !r.Excludes(e.Path, e.Source) {
		e.Voucher = last.Voucher
		e.Missed = true
	}
}

func errIncompleteDelivery(path string) *errcode.Error {
	return errcode.Errorf(errcode.SourceMissing, "the marker covers %.200q, which has failed and then left the source; "+
		"put that file back, or write its marker again to do without the file", path)
}
