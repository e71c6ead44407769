package explain

import (
	"fmt"

	"godwit/transfer"
)

// sending describes the current activity of a running upload.
func sending(s *transfer.State) string {
	wantsDigest := s.Spec.WantSHA256 || s.Spec.SHA256 != "" || s.Spec.Outgoing.DigestHeaders
	switch {
	case wantsDigest && s.SHA256 == "":
		return "the transfer is running: computing the checksum before uploading"
	case s.Session.Protocol == "":
		return "the transfer is running: detecting the server's upload protocol"
	}
	text := fmt.Sprintf("the transfer is running with protocol %s because %s", s.Session.Protocol, s.Session.Reason)
	if s.Session.Protocol.Resumes() {
		return text + fmt.Sprintf("; %d of %d bytes uploaded", s.Done(), s.Size())
	}
	return text + "; progress is unknown until the server responds"
}
