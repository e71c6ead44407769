package remote

import "time"

// Network has the network settings for a server. All of them are secret: proxies have passwords,
// and there may be a private key.
type Network struct {
	// Proxy is the URL of the proxy for every host that NoProxy does not name.
	// Without one, the others are for URLs of their schemes (FTPProxy also for ftps), but
	// never for this machine.
	Proxy, HTTPProxy, HTTPSProxy, FTPProxy, SFTPProxy string
	// NoProxy are hosts, domains and networks, separated by commas, that are
	// connected to directly; "*" is all.
	NoProxy string
	// Authorities are PEM certificates that are trusted besides those of the system.
	Authorities string
	// Certificate and Key are in PEM, for servers that request them. A Key alone is for SSH, and may
	// have several keys, public keys and SSH certificates.
	Certificate, Key string
	// HostKey are the SHA-256 fingerprints, separated by commas, of which an SSH server
	// must have one; "" for what the node knows of it.
	HostKey string
	// SSHConfig has settings for SSH servers in the format of ssh_config.
	SSHConfig string
	// InsecureTLS accepts any certificate of the server, ProxyInsecure of an https proxy.
	InsecureTLS, ProxyInsecure bool
	// FirstByteTimeout is how long the server may take to begin an answer, 0 for the
	// default.
	FirstByteTimeout time.Duration
}
