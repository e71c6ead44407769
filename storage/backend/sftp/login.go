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

	"godwit/transfer/errcode"
)

// login offers a password and keys to one server, and records what the server has asked for.
type login struct {
	user, password string
	keys           *keyring
	// tried lists the methods that were used. answered lists the questions that were answered with
	// the password.
	tried, answered []string
}

// errAskedAgain ends a keyboard-interactive login whose server has refused the password.
var errAskedAgain = errors.New("the server asks for the password again")

func (c *Client) newLogin(ctx context.Context, h hop) (l *login, err error) {
	l = &login{user: h.User}
	if !h.jump {
		l.password = h.account.password
	}
	l.keys, err = c.findKeys(ctx, h)
	return l, err
}

// methods returns the ways to log in, the password first.
func (l *login) methods() (methods []ssh.AuthMethod) {
	if l.password != "" {
		methods = append(methods, ssh.PasswordCallback(func() (string, error) {
			l.try("the password")
			return l.password, nil
		}), ssh.KeyboardInteractive(l.answer))
	}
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
	for _, question := range questions {
		if slices.Contains(l.answered, question) {
			return nil, errAskedAgain
		}
		l.try("the password")
		answers = append(answers, l.password)
	}
	l.answered = append(l.answered, questions...)
	return answers, nil
}

// disconnects returns patterns that match the text of a disconnect error, because the library has
// no type for it. The first pattern matches any disconnect. The second matches temporary causes,
// such as a server that is busy or stopping.
var disconnects = sync.OnceValues(func() (disconnect, temporary *regexp.Regexp) {
	return regexp.MustCompile(`ssh: disconnect, reason \d+: (.*)`),
		regexp.MustCompile(`(?i)reason 12:|connections|sessions|clients|users|maximum number|time.?out|timed out|try again|later|busy|shut`)
})

// explain describes a refused login, and returns any other error as it is.
func (l *login) explain(err error) error {
	if e, ok := errors.AsType[*errcode.Error](err); ok {
		return e
	}
	var details []string
	if len(l.tried) > 0 {
		details = append(details, "it has refused "+strings.Join(l.tried, " and "))
	}
	disconnect, temporary := disconnects()
	text := err.Error()
	switch said := disconnect.FindStringSubmatch(text); {
	case said != nil && (len(l.tried) == 0 || temporary.MatchString(text)):
		return errcode.Errorf(errcode.StatusRetry, "the server has closed the connection: %.200s", said[1])
	case said != nil && len(l.keys.signers) > 1:
		details = []string{fmt.Sprintf("it has closed the connection with %.200s, perhaps before all %d keys were offered; "+
			"name the key with --key KEY or --key KEY.pub, or with IdentityFile in ~/.ssh/config", said[1], len(l.keys.signers))}
	case said != nil:
		details = append(details, fmt.Sprintf("it has closed the connection with %.200s", said[1]))
	case strings.Contains(text, "agent: "):
		details = []string{"the agent does not sign with the key that the server accepts"}
	case !strings.Contains(text, "unable to authenticate") && !errors.Is(err, errAskedAgain):
		return err
	case len(l.tried) > 0:
	case l.password != "":
		details = append(details, "it accepts no password, and there is no key that it could accept")
	case len(l.keys.signers) > 0:
		details = append(details, "it accepts no keys, and no password was given")
	default:
		details = append(details, "there is no password and no key to try")
	}
	return errcode.Errorf(errcode.Login, "the server does not let %s in; %s", l.user, strings.Join(append(details, l.keys.notes...), "; "))
}
