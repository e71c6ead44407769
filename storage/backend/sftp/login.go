package sftp

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"

	"golang.org/x/crypto/ssh"

	"godwit/internal/lazyregexp"
	"godwit/storage/backend"
	"godwit/transfer/errcode"
)

// SSH authentication methods. The first two send a password.
const (
	methodPassword    = "password"
	methodInteractive = "keyboard-interactive"
	methodKey         = "publickey"
)

// thePassword is the text recorded in login.tried when password authentication is attempted.
const thePassword = "the password"

// refusedUnasked is the ssh package's error text for a keyboard-interactive login that is rejected without a prompt.
const refusedUnasked = "unexpected message type 51"

// login offers a password and keys to one server, and records what the server requested.
type login struct {
	address        string
	user, password string
	keys           *keyring
	// preferred lists the password methods in order of preference. allowed lists the methods that the server last
	// offered.
	preferred, allowed []string
	// tried describes the credentials that were used.
	tried []string
	// sentBy is the method that last sent the password. refused is true if that method failed.
	sentBy  string
	refused bool
	// accepted is true if the server accepted the password as one step of a multi-step login.
	accepted bool
	// unanswered is the text of any further prompt that the server sent after the password.
	unanswered string
}

// errAskedAgain aborts a keyboard-interactive login if the server prompts again after the password.
var errAskedAgain = errors.New("server asked for the password again")

func (c *Client) newLogin(ctx context.Context, h hop) (l *login, err error) {
	l = &login{address: h.Address(), user: h.User, preferred: []string{methodPassword, methodInteractive}}
	if h.PrefersInteractive {
		slices.Reverse(l.preferred)
	}
	c.mu.Lock()
	if !h.jump && !c.limitsOf(h.account).keyOnly {
		l.password = h.account.password
	}
	c.mu.Unlock()
	l.keys, err = c.findKeys(ctx, h)
	return l, err
}

// rememberLogin is called after a successful login. If the server rejected the password and accepted a key instead, it
// records that, so that later connections don't send the password.
func (c *Client) rememberLogin(to account, l *login) {
	if !l.refused || l.accepted {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.changeLimits(to, func(l *limits) { l.keyOnly = true })
}

// passwordMethod is an [ssh.ClientAuthCallback] that offers the password before the keys. A rejected password is not
// retried with another method, because each failure counts toward an account lockout.
func (l *login) passwordMethod(state *ssh.ClientAuthContext) (ssh.AuthMethod, error) {
	l.allowed = state.AllowedMethods
	l.refused = slices.Contains(state.TriedMethods, l.sentBy)
	l.accepted = l.accepted || slices.Contains(state.PartialSuccessMethods, l.sentBy)
	used := slices.Concat(state.TriedMethods, state.PartialSuccessMethods)
	isOpen := func(method string) bool { return slices.Contains(l.allowed, method) && !slices.Contains(used, method) }
	keyIsNext := l.accepted && len(l.keys.signers) > 0 && isOpen(methodKey)
	i := slices.IndexFunc(l.preferred, isOpen)
	switch {
	case l.password == "", l.refused, keyIsNext, i < 0:
		return nil, nil
	case l.preferred[i] == methodInteractive:
		return ssh.KeyboardInteractive(l.answer), nil
	}
	return ssh.Password(l.passwordFor(methodPassword)), nil
}

// passwordFor returns the password and records that it was sent with the given method.
func (l *login) passwordFor(method string) string {
	l.try(thePassword)
	l.sentBy = method
	return l.password
}

// keyMethods returns the method that offers the keys, if there are any.
func (l *login) keyMethods() (methods []ssh.AuthMethod) {
	if n := len(l.keys.signers); n > 0 {
		methods = append(methods, ssh.PublicKeysCallback(func() ([]ssh.Signer, error) {
			if n == 1 {
				l.try("1 key")
			} else {
				l.try(fmt.Sprintf("%d keys", n))
			}
			return l.keys.signers, nil
		}))
	}
	return methods
}

func (l *login) try(method string) { l.tried = union(l.tried, []string{method}) }

// answer is an [ssh.KeyboardInteractiveChallenge].
func (l *login) answer(_, _ string, questions []string, _ []bool) (answers []string, err error) {
	if len(questions) > 0 && l.sentBy == methodInteractive {
		l.unanswered = questions[0]
		return nil, errAskedAgain
	}
	for range questions {
		answers = append(answers, l.passwordFor(methodInteractive))
	}
	return answers, nil
}

// disconnects returns regular expressions for recognizing disconnect errors by their text, since the ssh package does
// not export a type for them. The first matches any disconnect. The second matches temporary causes, such as a server
// that is busy or shutting down.
var disconnects = sync.OnceValues(func() (disconnect, temporary *regexp.Regexp) {
	return regexp.MustCompile(`ssh: disconnect, reason \d+: (.*)`),
		regexp.MustCompile(`(?i)reason 12:|connections|sessions|clients|users|maximum number|time.?out|timed out|try again|later|busy|shut`)
})

// lockout returns a pattern that matches disconnects caused by failed logins, even if the message also says to try
// again later.
var lockout = lazyregexp.New(`(?i)\blocked\b|failed (log[io]n|attempt)|(log[io]n|authentication|password) (attempts|failures)|` +
	`(wrong|invalid|incorrect) password`)

// outcomes describes which credentials the server accepted and rejected.
func (l *login) outcomes() (details []string) {
	refused := slices.Clone(l.tried)
	if l.accepted {
		details = append(details, fmt.Sprintf("server accepted the password, but also requires %.100q", strings.Join(l.allowed, " or ")))
		refused = slices.DeleteFunc(refused, func(tried string) bool { return tried == thePassword })
	}
	if len(refused) > 0 {
		details = append(details, "it has refused "+strings.Join(refused, " and "))
	}
	return details
}

// explain converts a login failure to a user-facing error. It returns other errors unchanged.
func (l *login) explain(err error) error {
	if e, ok := errors.AsType[*errcode.Error](err); ok {
		return e
	}
	details := l.outcomes()
	wantsPassword := !l.accepted && slices.Contains(l.tried, thePassword)
	disconnect, temporary := disconnects()
	text := err.Error()
	isBusy := temporary.MatchString(text) && !lockout().MatchString(text)
	mayRetry := len(l.tried) == 0 || isBusy
	switch said := disconnect.FindStringSubmatch(text); {
	case said != nil && mayRetry:
		closed := errcode.Errorf(errcode.StatusRetry, "server closed the connection: %.200s", said[1])
		if isBusy {
			closed.Err = backend.ErrBusy
		}
		return closed
	case said != nil && len(l.keys.signers) > 1:
		details = []string{fmt.Sprintf("server closed the connection with %.200s, possibly before all %d keys were offered; "+
			"select a key with --key KEY, --key KEY.pub, or IdentityFile in ~/.ssh/config", said[1], len(l.keys.signers))}
		wantsPassword = false
	case said != nil:
		details = append(details, fmt.Sprintf("server closed the connection with %.200s", said[1]))
	case strings.Contains(text, "agent: "):
		details = []string{"SSH agent failed to sign with the accepted key"}
		wantsPassword = false
	case !strings.Contains(text, "unable to authenticate") && !strings.Contains(text, refusedUnasked) && !errors.Is(err, errAskedAgain):
		return err
	case l.unanswered != "":
		details = append(details, fmt.Sprintf("server prompted for %.100q after the password", l.unanswered))
	case l.refused && l.sentBy == methodPassword && l.preferred[0] == methodPassword && slices.Contains(l.allowed, methodInteractive):
		details = append(details, "if the password is correct, try --ssh-option PreferredAuthentications="+methodInteractive)
	case len(l.tried) > 0:
	case l.password != "":
		details = append(details, "password authentication is disabled, and no usable key was found")
	case len(l.keys.signers) > 0:
		details = append(details, "key authentication is disabled, and no password was given")
		wantsPassword = len(l.keys.notes) == 0
	default:
		details = append(details, "there is no password and no key to try")
		wantsPassword = len(l.keys.notes) == 0
	}
	e := errcode.Errorf(errcode.Login, "server denied login for %s; %s", l.user, strings.Join(append(details, l.keys.notes...), "; "))
	if wantsPassword {
		e.Reason = errcode.PasswordRefused
	}
	return e
}
