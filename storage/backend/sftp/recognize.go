package sftp

import (
	"strings"

	"godwit/transfer/place"
)

// serverKind is what the client may assume about a server. The zero value assumes nothing.
type serverKind struct {
	// recognized is true if the server software is known and supports several open files per session.
	recognized bool
	// keepsFiles is true if the server is known not to delete files after they are read. See careful.go for how other
	// servers are handled.
	keepsFiles bool
	// ordered is true if the server executes requests sequentially, so that dependent requests can be pipelined. The
	// protocol guarantees this for requests on the same file, but not all servers comply.
	ordered bool
	// openSSH is true if the server is OpenSSH's SFTP server, 8.6 or later, running under OpenSSH's sshd.
	openSSH bool
}

// sharesSessions reports whether multiple operations may use a session concurrently.
func (k serverKind) sharesSessions() bool { return k.recognized || k.keepsFiles }

// identify returns the server's kind, applying the user's SFTP mode setting if there is one.
func (s *session) identify() serverKind {
	mode := s.conn.account.network.SFTPMode
	if mode == place.SFTPMailbox {
		return serverKind{}
	}
	kind := s.recognize()
	kind.keepsFiles = kind.keepsFiles || mode == place.SFTPFiles
	return kind
}

// recognize identifies the server software. A library name such as "Go" or "APACHE-SSHD" is not sufficient, because
// delete-on-read servers are built with these libraries too.
func (s *session) recognize() serverKind {
	conn := s.conn
	// Check both the banner and the extensions, because other servers offer some of OpenSSH's extensions, and sshd and
	// Dropbear can run any program as their SFTP subsystem.
	current := s.extensions[extensionLimits] && s.extensions["lsetstat@openssh.com"]
	older := s.extensions["fstatvfs@openssh.com"] && s.extensions[extensionSync]
	hasExtensions := current || older
	isKnownDaemon := conn.isSSHD() || conn.runs("dropbear")
	runsOpenSSH := isKnownDaemon && hasExtensions
	switch {
	case runsOpenSSH, conn.isProFTPD():
		return serverKind{recognized: true, keepsFiles: true, ordered: true, openSSH: conn.isSSHD() && current}
	case conn.runs("rclone/"):
		return serverKind{recognized: true, keepsFiles: true}
	case conn.runs("SFTPGo"), conn.runs("AWS_SFTP_"), conn.runs("AzureSSH_"):
		// These gateways keep files by default, but can be configured to delete each file after it is downloaded.
		return serverKind{recognized: true}
	}
	return serverKind{}
}

// runs reports whether the server's SSH software version starts with the given prefix.
func (conn *sharedConn) runs(software string) bool {
	return strings.HasPrefix(string(conn.client.ServerVersion()), "SSH-2.0-"+software)
}

// isSSHD reports whether the SSH server is OpenSSH, whichever program it runs for SFTP.
func (conn *sharedConn) isSSHD() bool { return conn.runs("OpenSSH_") }

func (conn *sharedConn) isProFTPD() bool { return conn.runs("mod_sftp") }
