package request

import "godwit/transfer/errcode"

// maxNetwork limits the total size of the strings in a Network, in bytes.
const maxNetwork = 512 << 10

// checkNetwork limits the size of the network settings in a record. Proxies and certificates are validated by the code
// that uses them.
func checkNetwork(s *Spec) *errcode.Error {
	n := &s.Server().Network
	if n.FirstByteTimeout < 0 {
		return errcode.Invalid(errcode.Duration, "network", "first-byte timeout must not be negative")
	}
	if size := len(n.Proxy) + len(n.HTTPProxy) + len(n.HTTPSProxy) + len(n.FTPProxy) + len(n.SFTPProxy) + len(n.NoProxy) +
		len(n.Authorities) + len(n.Certificate) + len(n.Key) + len(n.HostKey) + len(n.SSHConfig); size > maxNetwork {
		return errcode.Invalid(errcode.Network, "network", "proxy settings and certificates must not exceed %d bytes in total, got %d", maxNetwork, size)
	}
	return nil
}
