package request

import "godwit/transfer/errcode"

// maxNetwork bounds the texts of a Network together, in bytes.
const maxNetwork = 512 << 10

// checkNetwork bounds what a record holds. What proxies and certificates are is
// for those to judge who use them.
func checkNetwork(s *Spec) *errcode.Error {
	n := &s.Network
	if n.FirstByteTimeout < 0 {
		return errcode.Invalid(errcode.Duration, "network", "the time for the first byte cannot be negative")
	}
	if size := len(n.Proxy) + len(n.HTTPProxy) + len(n.HTTPSProxy) + len(n.FTPProxy) + len(n.SFTPProxy) + len(n.NoProxy) +
		len(n.Authorities) + len(n.Certificate) + len(n.Key) + len(n.HostKey) + len(n.SSHConfig); size > maxNetwork {
		return errcode.Invalid(errcode.Network, "network", "proxies and certificates together have at most %d bytes, not %d", maxNetwork, size)
	}
	return nil
}
