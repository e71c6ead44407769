package index

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"

	"github.com/cespare/xxhash/v2"

	"godwit/transfer"
	"godwit/transfer/namespace"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// DestinationKey returns the key that identifies a transfer's destination. Only one live transfer may write to each
// key. It is "" for an upload to a URL that accepts many files, as with POST or tus.
//
// An upload's key includes the login, because the same URL may refer to different files for different users. It is
// hashed, because the query string may be secret.
func DestinationKey(s *transfer.State) string {
	to := &s.Spec.Destination
	if s.Spec.Direction != request.Upload {
		return to.Qualified()
	}
	file := place.BelowURL(to.URL(), s.Spec.Outgoing.Name)
	if !s.MayWriteFile() || place.NamesFolder(file) {
		return ""
	}
	identity := []string{namespace.Of(s.Spec.ID), to.Account.Remote, to.UserKey(), place.WithoutSignature(file)}
	sum := sha256.Sum256(fmt.Appendf(nil, "%q", identity))
	return hex.EncodeToString(sum[:16])
}

// destinations indexes entries by a hash of their destination, which takes less memory than the string. Nearly every
// hash has a single entry, which is stored without a slice.
type destinations struct {
	latest  map[uint64]*Entry
	earlier map[uint64][]*Entry
}

func newDestinations() destinations {
	return destinations{latest: map[uint64]*Entry{}, earlier: map[uint64][]*Entry{}}
}

func (d destinations) add(e *Entry) {
	if e.Destination == "" {
		return
	}
	key := xxhash.Sum64String(e.Destination)
	if last := d.latest[key]; last != nil {
		d.earlier[key] = append(d.earlier[key], last)
	}
	d.latest[key] = e
}

func (d destinations) remove(e *Entry) {
	key := xxhash.Sum64String(e.Destination)
	if d.latest[key] == e {
		delete(d.latest, key)
		return
	}
	d.earlier[key] = slices.DeleteFunc(d.earlier[key], func(other *Entry) bool { return other == e })
	if len(d.earlier[key]) == 0 {
		delete(d.earlier, key)
	}
}

// each visits the entries for a destination, latest first, until visit returns false.
func (d destinations) each(destination string, visit func(*Entry) bool) {
	key := xxhash.Sum64String(destination)
	if e := d.latest[key]; e != nil && e.Destination == destination && !visit(e) {
		return
	}
	for _, e := range slices.Backward(d.earlier[key]) {
		if e.Destination == destination && !visit(e) {
			return
		}
	}
}
