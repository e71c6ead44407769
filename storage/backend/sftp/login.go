package sftp

import (
	"context"
	"errors"
	"net"
	"os"
	"strings"

	"golang.org/x/crypto/ssh"
	"golang.org/x/crypto/ssh/agent"

	"godwit/transfer/errcode"
)

// methods are the ways to log in: with the password if there is one, and with the key of
// the request or else those of the agent and in files. Done ends the use of the agent.
func (c *Client) methods(ctx context.Context, to account) (methods []ssh.AuthMethod, done func(), err error) {
	done = func() {}
	if to.password != "" {
		methods = append(methods, ssh.Password(to.password), ssh.KeyboardInteractive(
			func(_, _ string, questions []string, _ []bool) ([]string, error) {
				answers := make([]string, len(questions))
				for i := range answers {
					answers[i] = to.password
				}
				return answers, nil
			}))
	}
	if to.network.Key != "" {
		signer, err := ssh.ParsePrivateKey([]byte(to.network.Key))
		if err != nil {
			return nil, done, unusableKey(err)
		}
		return append(methods, ssh.PublicKeys(signer)), done, nil
	}
	var signers []ssh.Signer
	if c.config.Agent != "" {
		var d net.Dialer
		if socket, err := d.DialContext(ctx, "unix", c.config.Agent); err == nil {
			done = func() { _ = socket.Close() }
			// One that does not answer has no keys.
			signers, _ = agent.NewClient(socket).Signers()
		}
	}
	for _, name := range c.config.Keys {
		text, err := os.ReadFile(name)
		if err != nil {
			continue
		}
		// One with a passphrase is of use through the agent only.
		if signer, err := ssh.ParsePrivateKey(text); err == nil {
			signers = append(signers, signer)
		}
	}
	if len(signers) > 0 {
		methods = append(methods, ssh.PublicKeys(signers...))
	}
	return methods, done, nil
}

func unusableKey(err error) error {
	var locked *ssh.PassphraseMissingError
	if errors.As(err, &locked) {
		return errcode.Errorf(errcode.Network, "the private key has a passphrase; add it to ssh-agent and leave --key out, or use a key without one")
	}
	return errcode.Errorf(errcode.Network, "the private key is in no form that SSH knows")
}

// unauthorized says why there is no connection after all.
func unauthorized(err error, to account) error {
	var e *errcode.Error
	var none *ssh.AlgorithmNegotiationError
	switch {
	case errors.As(err, &e):
		return e
	case errors.As(err, &none):
		return &errcode.Error{Code: errcode.TLSHandshake, Message: "the server offers only algorithms that are not safe any more"}
	case strings.Contains(err.Error(), "unable to authenticate"): // it has no type
		tried := "no password and no key was there to try"
		if _, list, found := strings.Cut(err.Error(), "attempted methods ["); found && list != "none]" {
			methods, _, _ := strings.Cut(list, "]")
			tried = "tried were: " + strings.TrimPrefix(methods, "none ")
		}
		return errcode.Errorf(errcode.Login, "the server does not let %s in; %s", to.user, tried)
	}
	return err
}
