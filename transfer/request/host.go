package request

import (
	"godwit/transfer/hostlimit"
	"godwit/transfer/place"
)

// HostKey returns the key of the host whose connection limits apply to the transfer. It is empty for a copy between
// local folders.
func (s *Spec) HostKey() hostlimit.Key { return hostlimit.KeyOf(s.limitedEnd().Place) }

// limitedEnd returns the side whose host limits apply to the transfer: [Spec.Server] if it is remote, and the
// destination otherwise.
func (s *Spec) limitedEnd() *place.End {
	if server := s.Server(); server.Scheme().OverNetwork() {
		return server
	}
	return &s.Destination
}
