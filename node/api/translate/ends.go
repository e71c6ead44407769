package translate

import (
	"cmp"
	"slices"

	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
	"godwit/transfer/hostlimit"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// directionOf returns the request's explicit direction, or else the direction implied by its destination.
func directionOf(m *pb.Transfer) request.Direction {
	return request.Direction(Word(m.GetDirection(), string(request.DirectionTo(place.Of(m.GetDestination().GetUrl())))))
}

// connection is a message with the headers and network settings for one server.
type connection interface {
	GetHeaders() []*pb.Header
	GetNetwork() *pb.Network
}

func hasConnection(c connection) bool { return len(c.GetHeaders()) > 0 || c.GetNetwork() != nil }

// readEnds copies the headers and network settings for the source and destination from m to spec. Settings at the top
// level of the transfer are accepted only if it is clear which server they apply to.
func readEnds(m *pb.Transfer, spec *request.Spec) (e *errcode.Error) {
	if e := refuseConnections(m); e != nil {
		return e
	}
	spec.Source.Account = ToAccount(m.GetSource())
	spec.Destination.Account = ToAccount(m.GetDestination())
	if spec.Source.HostLimits, e = toHostLimits(m.GetSource().GetHostLimits(), "transfer.source"); e != nil {
		return e
	}
	if spec.Destination.HostLimits, e = toHostLimits(m.GetDestination().GetHostLimits(), "transfer.destination"); e != nil {
		return e
	}
	server := m.GetSource()
	serverField := "source"
	other := m.GetDestination()
	otherField := "destination"
	if spec.Direction == request.Upload {
		server, other = other, server
		serverField, otherField = otherField, serverField
	}
	settings := connection(server)
	parent := "transfer." + serverField + "."
	switch {
	case spec.BetweenServers() && hasConnection(m):
		return unsupported("headers", "headers and network are ambiguous in a server-to-server transfer; set them in source and destination")
	case spec.BetweenServers():
		if spec.Source.Headers, spec.Source.Network, e = toConnection(other, "transfer.source."); e != nil {
			return e
		}
	case hasConnection(other) && !repeatsProxy(other, cmp.Or(m.GetNetwork(), server.GetNetwork())):
		return unsupported(otherField, "headers and network cannot be set on a local endpoint")
	case hasConnection(m) && hasConnection(server):
		return unsupported(serverField, "set headers and network either on the transfer or on its "+serverField+", but not both")
	case hasConnection(m):
		settings = m
		parent = "transfer."
	}
	spec.Server().Headers, spec.Server().Network, e = toConnection(settings, parent)
	spec.Server().Network.ProxyS3 = hasConnection(other) && place.SchemeOf(other.GetUrl()).S3
	return e
}

// repeatsProxy reports whether end merely repeats the transfer-level proxy in n. That is the case for an S3 endpoint
// that has the same proxy and no headers.
func repeatsProxy(end *pb.Endpoint, n *pb.Network) bool {
	sameProxy := n.GetProxy() != "" && n.GetProxy() == end.GetNetwork().GetProxy()
	return sameProxy && place.SchemeOf(end.GetUrl()).S3 && len(end.GetHeaders()) == 0
}

func toConnection(c connection, parent string) ([]place.Header, place.Network, *errcode.Error) {
	network, e := toNetwork(c.GetNetwork())
	return ToHeaders(c.GetHeaders()), network, WithField(e, parent)
}

// refuseConnections rejects headers, network settings, limits and accounts on endpoints other than the source and
// destination.
func refuseConnections(m *pb.Transfer) *errcode.Error {
	const why = "headers, network, host limits, remote and S3 settings can only be set on source and destination"
	hasOwn := func(m *pb.Endpoint) bool {
		return hasConnection(m) || !ToAccount(m).IsZero() || m.GetHostLimits() != nil
	}
	if slices.ContainsFunc(m.GetMirrors(), hasOwn) {
		return unsupported("mirrors", why)
	}
	for _, part := range m.GetUpload().GetForm().GetParts() {
		if hasOwn(part.GetSource()) {
			return unsupported("upload.form.parts.source", why)
		}
	}
	switch {
	case hasOwn(m.GetBodySource()):
		return unsupported("bodySource", why)
	case hasOwn(m.GetContinueFrom()):
		return unsupported("continueFrom", why)
	}
	return nil
}

// withSettings copies an endpoint's host limits and non-secret account settings to m and returns m, which may be nil.
func withSettings(m *pb.Endpoint, end place.End) *pb.Endpoint {
	if m != nil {
		m.HostLimits = fromHostLimits(hostlimit.Limits(end.HostLimits))
	}
	return WithAccount(m, end.Account)
}
