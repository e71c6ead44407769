package create

import (
	"net/url"
	"os"
	"slices"
	"strings"

	"github.com/spf13/pflag"
	"google.golang.org/protobuf/proto"

	"godwit/cmd/godwit/address"
	"godwit/cmd/godwit/cli"
	"godwit/cmd/godwit/login"
	"godwit/cmd/godwit/session"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/place"
)

func (f *networkFlags) addSSH(fs *pflag.FlagSet) {
	fs.StringVar(&f.sshFlags.ConfigFile, "ssh-config", "", "read SSH settings from this `file`, or none (default ~/.ssh/config, except with --server)")
	fs.StringArrayVar(&f.sshFlags.Options, "ssh-option", nil, "SSH setting `NAME=VALUE` as for ssh -o, such as ProxyJump=HOST or Ciphers=+aes128-cbc (repeatable)")
	fs.StringVar(&f.sshFlags.PassphraseFile, "pass-file", "", "read the passphrase of the SSH key from this `file` (default: ask on the terminal)")
	fs.StringVar(&f.sshFlags.Passphrase, "pass", "", "`passphrase` of the SSH key; other users can see it, so prefer --pass-file")
}

// sshSettings returns the SSH settings of the command, which the copies of f share.
func (f *networkFlags) sshSettings(a *cli.App, t *session.Target) *login.SSHSettings {
	if f.ssh == nil {
		f.ssh = &login.SSHSettings{SSHFlags: f.sshFlags, App: a, Personal: len(t.Servers) == 0}
	}
	return f.ssh
}

// hasSSHKey reports whether --key is for SSH and not for TLS.
func (f *networkFlags) hasSSHKey() bool {
	return f.keyFile != "" && (f.certFile == "" || login.IsSSHCertificate(f.certFile))
}

// applySSH adds the SSH settings for the server of a transfer and for its mirrors. The transfer has its
// login already.
func (f *networkFlags) applySSH(t *pb.Transfer, server *pb.Endpoint) error {
	user, password, _ := place.BasicLogin(toHeaders(t.GetHeaders()))
	var hosts []string
	for i, end := range slices.Concat([]*pb.Endpoint{server}, t.GetMirrors()) {
		u, err := url.Parse(place.OriginOf(end.GetUrl()))
		if err != nil || !place.SchemeOf(end.GetUrl()).SSH || slices.Contains(hosts, u.Hostname()) {
			continue
		}
		hosts = append(hosts, u.Hostname())
		target := login.SSHTarget{URL: u, Mirror: i > 0}
		if i == 0 {
			target.User, target.HasKey, target.HasPassword = user, f.keyFile != "", password != "" || end.GetRemote() != ""
		}
		config, keys, err := f.ssh.Resolve(target)
		if err != nil {
			return err
		}
		if config+keys != "" {
			n := &pb.Network{}
			proto.Merge(n, t.GetNetwork())
			n.SshConfig += config
			if keys != "" {
				n.ClientKey += "\n" + keys
			}
			t.Network = n
		}
	}
	return nil
}

func toHeaders(headers []*pb.Header) (all []place.Header) {
	for _, h := range headers {
		all = append(all, place.Header{Name: h.GetName(), Value: h.GetValue()})
	}
	return all
}

// expandHost converts HOST:PATH to a URL if the SSH configuration names the host and no remote or
// file has that name. Otherwise it returns arg unchanged.
func (f *networkFlags) expandHost(a *cli.App, t *session.Target, places *address.Places, arg string) string {
	host, path, ok := strings.Cut(arg, ":")
	if !ok || host == "" || strings.ContainsAny(host, "/@ ") || strings.HasPrefix(path, "//") {
		return arg
	}
	if port, _, _ := strings.Cut(path, "/"); port != "" && strings.Trim(port, "0123456789") == "" {
		return arg // the address of a web server
	}
	if _, err := os.Lstat(arg); err == nil || !f.sshSettings(a, t).Names(host) || places.Names(arg) {
		return arg
	}
	if !strings.HasPrefix(path, "/") {
		path = "/~/" + strings.TrimPrefix(path, "~/")
	}
	return "sftp://" + host + path
}

func (g *getCommand) expandHost(arg string) string {
	return g.spec.network.expandHost(g.App, &g.Target, &g.spec.places, arg)
}
