package remote

import (
	"testing"

	"godwit/transfer/place"
)

func TestMailboxModeTakesPrecedence(t *testing.T) {
	for _, c := range []struct{ stored, asked, want place.SFTPMode }{
		{place.SFTPAuto, place.SFTPFiles, place.SFTPFiles},
		{place.SFTPFiles, place.SFTPAuto, place.SFTPFiles},
		{place.SFTPFiles, place.SFTPMailbox, place.SFTPMailbox},
		{place.SFTPMailbox, place.SFTPFiles, place.SFTPMailbox},
	} {
		r := Remote{SFTPMode: c.stored}
		if _, n := r.Apply(nil, place.Network{SFTPMode: c.asked}.WithoutRouting()); n.SFTPMode != c.want {
			t.Errorf("a remote with %q and a request with %q give %q, want %q", c.stored, c.asked, n.SFTPMode, c.want)
		}
	}
}
