package sftp_test

import (
	"errors"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"golang.org/x/crypto/ssh"
	"golang.org/x/text/encoding/unicode"

	"godwit/storage/backend"
	"godwit/storage/backend/sftp"
	"godwit/storage/backend/sftp/sftptest"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

const preferInteractive = "PreferredAuthentications=keyboard-interactive"

// refusePasswords makes a server count and refuse all passwords. Its interactive method asks some questions in turn.
func refusePasswords(sent *atomic.Int32, plain bool, questions ...string) func(*ssh.ServerConfig) {
	refusal := errors.New("refused")
	return func(c *ssh.ServerConfig) {
		c.PasswordCallback = nil
		if plain {
			c.PasswordCallback = func(ssh.ConnMetadata, []byte) (*ssh.Permissions, error) {
				sent.Add(1)
				return nil, refusal
			}
		}
		c.KeyboardInteractiveCallback = func(_ ssh.ConnMetadata, ask ssh.KeyboardInteractiveChallenge) (*ssh.Permissions, error) {
			for _, question := range questions {
				answers, _ := ask("", "", []string{question}, []bool{false})
				sent.Add(int32(len(answers)))
			}
			return nil, refusal
		}
	}
}

func TestRefusedPasswordIsSentOnce(t *testing.T) {
	for name, tc := range map[string]struct {
		plain        bool
		questions    []string
		config, says string
		sent         int32
	}{
		"both methods":          {plain: true, questions: []string{"Password:"}, says: preferInteractive, sent: 1},
		"interactive first":     {plain: true, questions: []string{"Password:"}, config: preferInteractive, sent: 1},
		"no question":           {plain: true, sent: 1},
		"no question first":     {plain: true, config: preferInteractive, sent: 1},
		"no question, no other": {says: "password authentication is disabled"},
		"another question":      {questions: []string{"Password:", "Try again:"}, says: "Try again:", sent: 1},
	} {
		var sent atomic.Int32
		s := sftptest.New(t, t.TempDir(), nil, refusePasswords(&sent, tc.plain, tc.questions...))
		connection{config: personal, network: pinOf(s, tc.config), code: errcode.Login, says: []string{tc.says}}.try(t, name, s.Addr)
		if sent.Load() != tc.sent {
			t.Errorf("%s: the password was sent %d times, want %d", name, sent.Load(), tc.sent)
		}
	}
}

func TestRefusedPasswordBesideKey(t *testing.T) {
	var sent atomic.Int32
	key := newIdentity(nil)
	s := sftptest.New(t, t.TempDir(), key.PublicKey(), refusePasswords(&sent, true, "Password:"))
	end := place.End{Place: place.Of("sftp://" + s.Addr + "/~/none"), Headers: login(sftptest.User, "old"), Network: pinOf(s, "")}
	end.Network.Key = key.text
	client := newClient(t, "")
	for range 2 {
		if _, err := client.Stat(t.Context(), backend.Location{End: end}); !errcode.IsMissing(err) {
			t.Fatal(err)
		}
		client.Close()
	}
	if sent.Load() != 1 || s.Logins.Load() != 2 {
		t.Errorf("the password was sent %d times in %d logins", sent.Load(), s.Logins.Load())
	}
}

func TestPasswordMethods(t *testing.T) {
	s := sftptest.New(t, t.TempDir(), nil, func(c *ssh.ServerConfig) { c.PasswordCallback = nil })
	connection{config: personal, network: pinOf(s, "")}.try(t, "only keyboard-interactive", s.Addr)

	s = sftptest.New(t, t.TempDir(), nil, func(c *ssh.ServerConfig) {
		partial := &ssh.PartialSuccessError{Next: ssh.ServerAuthCallbacks{PasswordCallback: c.PasswordCallback}}
		c.PublicKeyCallback = func(ssh.ConnMetadata, ssh.PublicKey) (*ssh.Permissions, error) { return nil, partial }
		c.PasswordCallback = nil
		c.KeyboardInteractiveCallback = nil
	})
	both := connection{config: personal, network: pinOf(s, "")}
	both.network.Key = newIdentity(nil).text
	both.try(t, "a key and then a password", s.Addr)
}

// Some servers keep offering all methods after one has succeeded.
func TestPasswordAndThenKey(t *testing.T) {
	var sent atomic.Int32
	key := newIdentity(nil)
	s := sftptest.New(t, t.TempDir(), key.PublicKey(), refusePasswords(&sent, false, "Password:"), func(c *ssh.ServerConfig) {
		partial := &ssh.PartialSuccessError{}
		c.PasswordCallback = func(ssh.ConnMetadata, []byte) (*ssh.Permissions, error) {
			sent.Add(1)
			return nil, partial
		}
		partial.Next.PasswordCallback = c.PasswordCallback
		partial.Next.KeyboardInteractiveCallback = c.KeyboardInteractiveCallback
		partial.Next.PublicKeyCallback = c.PublicKeyCallback
		c.PublicKeyCallback = nil
	})
	both := connection{config: personal, network: pinOf(s, "")}
	both.network.Key = key.text
	both.try(t, "with the key", s.Addr)
	if sent.Load() != 1 {
		t.Errorf("the password was sent %d times", sent.Load())
	}
	says := []string{"accepted the password", "publickey"}
	connection{config: personal, network: pinOf(s, ""), code: errcode.Login, says: says}.try(t, "without the key", s.Addr)
}

func TestLostLoginIsNoRefusal(t *testing.T) {
	var s atomic.Pointer[sftptest.Server]
	s.Store(sftptest.New(t, t.TempDir(), nil, func(c *ssh.ServerConfig) {
		c.PasswordCallback = func(ssh.ConnMetadata, []byte) (*ssh.Permissions, error) {
			s.Load().Cut()
			return nil, nil
		}
	}))
	connection{config: personal, network: pinOf(s.Load(), ""), code: errcode.Reset}.try(t, "a cut", s.Load().Addr)
}

func TestEncodingsOfKnownHosts(t *testing.T) {
	s := sftptest.New(t, t.TempDir(), nil)
	file := filepath.Join(t.TempDir(), "known")
	wide := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder()
	for name, tc := range map[string]struct{ text, says string }{
		"byte order mark": {text: "\ufeff" + s.KnownHost()},
		"concatenated":    {text: "\ufeff# first\r\n\ufeff" + s.KnownHost()},
		"UTF-16":          {text: checked(wide.String(s.KnownHost()))},
		"revoked":         {"\ufeff@revoked " + s.KnownHost() + s.KnownHost(), "revoked"},
		"authority":       {"\ufeff@cert-authority * " + newIdentity(nil).shown, "presented no certificate"},
		"another key":     {"\ufeff" + strings.Fields(s.KnownHost())[0] + " " + newIdentity(nil).shown, file + ", line 1"},
		"invalid":         {"\ufeffinvalid", file},
	} {
		c := connection{config: sftp.Config{Personal: true, KnownHosts: []string{write(t, file, []byte(tc.text))}}}
		if tc.says != "" {
			c.code = errcode.HostKey
			c.says = []string{tc.says}
		}
		c.try(t, name, s.Addr)
	}
}
