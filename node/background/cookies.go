package background

import (
	"godwit/internal/network/cookies"
	"godwit/node"
	"godwit/node/secret"
)

// cookiesName is the name under which the cookies of tickets are sealed.
const cookiesName = "background/cookies"

// sealCookies adds the cookies of a command to its ticket. The record of a download has only those for its own URL, so
// after a crash a redirect to another host would otherwise lead to a login page (TestCookiesSurviveACrash). The path
// of the cookie file would not do, because a script removes that file when its command has returned.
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

// openCookies decrypts the cookies of a ticket. If the key is lost, [Ticket.Lacks] says so.
func (f Folder) openCookies(t *Ticket) {
	if t.SealedCookies == nil {
		return
	}
	if sealer, _ := secret.FindSealer("", f.DataDir); sealer != nil {
		t.cookies, _ = sealer.Open(cookiesName, t.SealedCookies)
	}
}
