package sftp

import (
	"strings"

	"godwit/transfer/place"
)

// serverKind is what the client may assume about a server. The zero value assumes nothing.
type serverKind struct {
	// recognized means that the software is known, and serves several open files in a session.
	recognized bool
	// keepsFiles means that reading a file does not remove it. For all other servers, see careful.go.
	keepsFiles bool
	// ordered means that the server executes one request after the other. A request may then be sent before
	// those that it must follow have their responses. The protocol promises that too, for the requests on one
	// file, but servers break the promise.
	ordered bool
	// openSSH means that the server is OpenSSH's SFTP server, 8.6 or later, behind its own sshd.
	openSSH bool
}

// sharesSessions reports whether a session may have several users.
func (k serverKind) sharesSessions() bool { return k.recognized || k.keepsFiles }

// identify returns the kind of the server, as far as the user has not stated it.
func (s *session) identify() serverKind {
	mode := s.conn.account.network.SFTPMode
	if mode == place.SFTPMailbox {
		return serverKind{}
	}
	kind := s.recognize()
	kind.keepsFiles = kind.keepsFiles || mode == place.SFTPFiles
	return kind
}

// recognize identifies the software. The name of a library, such as "Go" or "APACHE-SSHD", proves nothing, because
// mailboxes are built with these libraries too.
func (s *session) recognize() serverKind {
	conn := s.conn
	// Other servers offer some extensions of OpenSSH, and sshd and Dropbear can run any program for SFTP.
	current := s.extensions[extensionLimits] && s.extensions["lsetstat@openssh.com"]
	older := s.extensions["fstatvfs@openssh.com"] && s.extensions[extensionSync]
	runsOpenSSH := (conn.isSSHD() || conn.runs("dropbear")) && (current || older)
	switch {
	case runsOpenSSH, conn.isProFTPD():
		return serverKind{recognized: true, keepsFiles: true, ordered: true, openSSH: conn.isSSHD() && current}
	case conn.runs("rclone/"):
		return serverKind{recognized: true, keepsFiles: true}
	case conn.runs("SFTPGo"), conn.runs("AWS_SFTP_"), conn.runs("AzureSSH_"):
		// These gateways keep files by default, but an operator can have each file removed after its download.
		return serverKind{recognized: true}
	}
	return serverKind{}
}

// runs reports whether the name of the server's SSH software has a prefix.
func (conn *sharedConn) runs(software string) bool {
	return strings.HasPrefix(string(conn.client.ServerVersion()), "SSH-2.0-"+software)
}

// isSSHD reports whether the SSH server is OpenSSH, whichever program it runs for SFTP.
func (conn *sharedConn) isSSHD() bool { return conn.runs("OpenSSH_") }

func (conn *sharedConn) isProFTPD() bool { return conn.runs("mod_sftp") }
