package background

import (
	"godwit/internal/network/cookies"
	"godwit/node"
	"godwit/node/secret"
)

// cookiesName is the record name passed to the sealer when encrypting and decrypting a ticket's cookies.
const cookiesName = "background/cookies"

// sealCookies encrypts a command's cookies and stores them in its ticket. A download's record holds only the cookies
// for its own URL, so without these, a download resumed after a crash would get a login page when redirected to another
// host (TestCookiesSurviveACrash). Storing just the path would not work, because scripts delete the cookie file once
// the command returns.
func (f Folder) sealCookies(t *Ticket, c node.Cookies) error {
	if count, _ := new(cookies.Jar).Load(string(c.File)); count == 0 {
		return nil
	}
	sealer, err := secret.LoadSealer("", f.DataDir)
	if err != nil {
		return err
	}
	t.SealedCookies, err = sealer.Seal(cookiesName, c.File)
	return err
}

// openCookies decrypts a ticket's cookies. If the key is lost, [Ticket.Lacks] reports it.
func (f Folder) openCookies(t *Ticket) {
	if t.SealedCookies == nil {
		return
	}
	if sealer, _ := secret.FindSealer("", f.DataDir); sealer != nil {
		t.cookies, _ = sealer.Open(cookiesName, t.SealedCookies)
	}
}
