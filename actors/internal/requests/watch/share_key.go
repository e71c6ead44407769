package watch

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"net/http" //nolint:depguard // only for constants: no request is made here
	"slices"
	"strconv"

	"godwit/transfer"
	"godwit/transfer/namespace"
	"godwit/transfer/place"
)

// maxChanges is the number of times a transfer may restart and still share a download with others. After that it
// downloads the content itself, so that another transfer's bad checksum cannot make it fail.
const maxChanges = 1

// keyOf returns a key for a transfer's request, such that transfers with equal keys get the same
// response. It returns nil for a transfer that must not share a download, because its response may
// be private, or because it receives its bytes at a different rate or in a different order.
func keyOf(s *transfer.State) []byte {
	spec := &s.Spec
	switch {
	case spec.NoShare, s.Window() > 0, spec.IgnoreSize, spec.HasRateLimit(), spec.RandomAccess, !spec.ContinueFrom.IsZero(), s.SourceIndex > 0, s.Changes > maxChanges:
		return nil
	case !spec.Source.Scheme().OverHTTP():
		return nil
	case spec.Method != "" && spec.Method != http.MethodGet, spec.HasBody():
		return nil
	case !spec.Source.Account.IsZero(), spec.Source.Network.Certificate != "", slices.ContainsFunc(spec.Source.Headers, isPrivate):
		return nil
	}
	fields := []string{
		spec.Source.URL(),
		networkKey(spec.Source.Network),
		strconv.Itoa(s.Changes), // transfers that found changed content or a wrong checksum share only among themselves
		namespace.Of(spec.ID),   // namespaces differ in their networks and files
	}
	for _, h := range spec.Source.Headers {
		fields = append(fields, h.Name, h.Value)
	}
	text := make([]byte, 0, 512)
	for _, field := range fields {
		text = binary.AppendUvarint(text, uint64(len(field)))
		text = append(text, field...)
	}
	sum := sha256.Sum256(text)
	return sum[:]
}

// networkKey encodes the network settings that can change a response.
func networkKey(network place.Network) string {
	network.FirstByteTimeout = 0
	if network == (place.Network{}) {
		return ""
	}
	text, err := json.Marshal(network)
	if err != nil {
		panic(err) // strings can always be encoded
	}
	return string(text)
}

func isPrivate(h place.Header) bool { return place.IsCredential(h.Name) }
