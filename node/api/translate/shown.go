package translate

import (
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/outgoing"
	"godwit/transfer/place"
	"godwit/transfer/request"
	"godwit/transfer/syncid"
)

// fillShown sets the fields of m that are derived from its other fields for display, such as Kind and DestinationFile.
// Requests do not have these fields, so the CLI calls the functions of the same names instead of reading them.
func fillShown(m *pb.Transfer) {
	m.Kind = new(Kind(m))
	if file := DestinationFile(m); file != m.GetDestination().GetUrl() {
		m.DestinationFile = new(file)
	}
	if name, ok := syncid.SyncOf(m.GetId()); ok {
		m.Sync = new(name)
	}
}

// Kind returns "download", "upload", "copy" or "move".
func Kind(m *pb.Transfer) string {
	switch {
	case m.GetRemoveSource():
		return string(request.KindMove)
	case m.GetUpload().GetStream():
		return string(request.KindUpload)
	}
	source := place.SchemeOf(m.GetSource().GetUrl())
	destination := place.SchemeOf(m.GetDestination().GetUrl())
	return string(request.KindOf(source, destination))
}

// DestinationFile returns the URL of the destination, with the file name if the transfer uploads into
// a folder.
func DestinationFile(m *pb.Transfer) string {
	url := m.GetDestination().GetUrl()
	name := m.GetUpload().GetName()
	protocol := outgoing.Protocol(m.GetUpload().GetChosenProtocol())
	takesName := protocol.AppendsName() || place.SchemeOf(url).ServesFiles()
	if name != "" && takesName {
		return place.BelowURL(url, name)
	}
	return url
}
