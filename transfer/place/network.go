package place

import (
	"slices"
	"strings"
	"time"
)

// Network holds the network settings for a server. All of them are treated as secret, since proxy URLs may contain
// passwords and there may be a private key.
type Network struct {
	// Proxy is the URL of the proxy for all hosts that are not in NoProxy. If it is empty, the per-scheme proxies below
	// are used instead, with FTPProxy also covering ftps. The per-scheme proxies are never used for the local machine.
	Proxy      string `option:"proxy"`
	HTTPProxy  string `option:"http_proxy"`
	HTTPSProxy string `option:"https_proxy"`
	FTPProxy   string `option:"ftp_proxy"`
	SFTPProxy  string `option:"sftp_proxy"`
	// NoProxy is a comma-separated list of hosts, domains and networks that bypass the proxy. "*" matches all.
	NoProxy string `option:"no_proxy"`
	// ProxyS3 is set if Proxy also applies to requests to S3 when the transfer copies between this server and S3.
	ProxyS3 bool `record:"proxy_s3" json:",omitempty"`
	// Authorities are PEM CA certificates that are trusted in addition to those of the system.
	Authorities string `api:"ca_certificates" record:"authorities"`
	// Certificate and Key are in PEM, for servers that request a client certificate. A Key without
	// a Certificate is for SSH, and may contain several keys, public keys and SSH certificates.
	Certificate string `api:"client_certificate" record:"certificate"`
	Key         string `api:"client_key" record:"key"`
	// HostKey is a comma-separated list of SHA-256 fingerprints. An SSH server's key must match one of them. If HostKey
	// is empty, the node's known host keys are used.
	HostKey string `option:"host_key"`
	// SSHConfig holds settings for SSH servers in ssh_config format.
	SSHConfig string `option:"ssh_config"`
	// SFTPMode specifies whether an SFTP server keeps a file after it is read. The stored keys of shared
	// downloads depend on the omitempty tag.
	SFTPMode SFTPMode `option:"sftp_mode" json:",omitempty"`
	// InsecureTLS disables verification of the server's certificate. ProxyInsecure does the same for an HTTPS proxy.
	InsecureTLS   bool `option:"insecure_tls"`
	ProxyInsecure bool `option:"proxy_insecure"`
	// DigestOnly restricts HTTP authentication to the Digest scheme, so that the password is never sent with Basic
	// authentication.
	DigestOnly bool `option:"digest_only"`
	// FirstByteTimeout is how long the server may take to begin a response; 0 means the default.
	FirstByteTimeout time.Duration `option:"first_byte_timeout"`
}

// WithoutRouting returns a copy of n without the settings that control how a server is reached or verified, such as
// proxies and certificates. The remaining settings cannot be used to leak a secret to a third party.
func (n Network) WithoutRouting() Network {
	return Network{DigestOnly: n.DigestOnly, FirstByteTimeout: n.FirstByteTimeout, SFTPMode: n.SFTPMode}
}

// TakeProxyVariables replaces e's per-scheme proxies with those in variables. It does nothing if e is not on a server
// or has a proxy for all schemes. Existing NoProxy entries are kept, because the user may have specified them for this
// job.
func (e *End) TakeProxyVariables(variables *Network) {
	n := &e.Network
	if !e.Scheme().HasHost() || n.Proxy != "" {
		return
	}
	n.HTTPProxy = variables.HTTPProxy
	n.HTTPSProxy = variables.HTTPSProxy
	n.FTPProxy = variables.FTPProxy
	n.SFTPProxy = variables.SFTPProxy
	if !strings.Contains(","+n.NoProxy+",", ","+variables.NoProxy+",") {
		n.NoProxy = strings.Trim(n.NoProxy+","+variables.NoProxy, ",")
	}
}

// HostKeyProblem returns the reason that a [Network.HostKey] value can never match a server, or "" if it can.
func HostKeyProblem(hostKey string) string {
	isFingerprint := func(pin string) bool { return strings.HasPrefix(strings.TrimSpace(pin), "SHA256:") }
	if hostKey == "" || slices.ContainsFunc(strings.Split(hostKey, ","), isFingerprint) {
		return ""
	}
	return "invalid host key: expected only the SHA256:… fingerprint printed by 'ssh-keygen -lf KEY.pub'"
}

// SFTPMode specifies whether an SFTP server keeps a file after it is read.
type SFTPMode string

const (
	// SFTPAuto detects the mode from the server's software.
	SFTPAuto SFTPMode = ""
	// SFTPFiles is for a server that keeps its files.
	SFTPFiles SFTPMode = "files"
	// SFTPMailbox is for a delete-on-read server, which may deliver a file only once.
	SFTPMailbox SFTPMode = "mailbox"
)

// SFTPModeWords lists the user-facing names of the modes.
var SFTPModeWords = []string{"auto", string(SFTPFiles), string(SFTPMailbox)}
