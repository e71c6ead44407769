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
		return "the transfer is running: the checksum is being computed before anything is sent"
	case s.Session.Protocol == "":
		return "the transfer is running: the server is being asked which protocol it supports"
	}
	text := fmt.Sprintf("the transfer is running with the protocol %s, because %s", s.Session.Protocol, s.Session.Reason)
	if s.Session.Protocol.Resumes() {
		return text + fmt.Sprintf("; %d of %d bytes have arrived", s.Done(), s.Size())
	}
	return text + "; the number of bytes that have arrived is unknown until the server responds"
}
