package background

import (
	"godwit/internal/network/cookies"
	"godwit/node"
	"godwit/node/secret"
)

// cookiesName is the name used to encrypt the cookies in tickets.
const cookiesName = "background/cookies"

// sealCookies encrypts a command's cookies and adds them to its ticket. A download's record has only the cookies for
// its own URL, so after a crash a redirect to another host would otherwise lead to a login page
// (TestCookiesSurviveACrash). Storing the cookie file's path would not work, because scripts remove that file after the
// command returns.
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
