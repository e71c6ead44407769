package watch

import (
	"crypto/sha256"
	"encoding/json"
	"net/http" //nolint:depguard // only for constants: no request is made here
	"slices"

	"godwit/transfer"
	"godwit/transfer/namespace"
	"godwit/transfer/place"
)

// maxChanges is how many times a transfer may have started over and still share a download. Beyond
// that it fetches for itself, so that it cannot fail because of other transfers' wrong checksums.
const maxChanges = 1

// keyOf returns a key for a transfer's request, such that transfers with equal keys get the same
// response. It returns nil for a transfer that must not share a download, because its response may
// be private, or because it receives its bytes at a different rate or in a different order.
func keyOf(s *transfer.State) []byte {
	spec := &s.Spec
	switch {
	case spec.NoShare, spec.IgnoreSize, spec.HasRateLimit(), spec.RandomAccess, !spec.ContinueFrom.IsZero(), s.SourceIndex > 0, s.Changes > maxChanges:
		return nil
	case !spec.Source.Scheme().OverHTTP():
		return nil
	case spec.Method != "" && spec.Method != http.MethodGet, len(spec.Body) > 0, !spec.BodySource.IsZero():
		return nil
	case !spec.Source.Account.IsZero(), spec.Source.Network.Certificate != "", slices.ContainsFunc(spec.Source.Headers, isPrivate):
		return nil
	}
	network := spec.Source.Network
	network.FirstByteTimeout = 0
	// The key includes s.Changes, so that transfers that found changed content or a wrong checksum
	// share only among themselves.
	headers := append([]place.Header{}, spec.Source.Headers...) // a record has nil in place of none
	fields := []any{spec.Source.URL(), headers, network, s.Changes}
	if spec.Settings.Local != "" { // commands may differ in their logins and trusted CAs
		fields = append(fields, spec.Settings.Local)
	}
	if ns := namespace.Of(spec.ID); ns != namespace.Default { // namespaces differ in their networks and files
		fields = append(fields, ns)
	}
	text, err := json.Marshal(fields)
	if err != nil {
		panic(err) // strings can always be encoded
	}
	sum := sha256.Sum256(text)
	return sum[:]
}

func isPrivate(h place.Header) bool { return place.IsCredential(h.Name) }
