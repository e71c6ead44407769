package ftp

import (
	"bufio"
	"crypto/tls"
	"sync/atomic"
)

// startTLS secures the control connection. Many servers accept a data connection only if it resumes
// the session of the control connection, which proves that both come from the same client.
func (c *conn) startTLS() error {
	config, err := c.transport.TLS(c.account.network, c.account.host)
	if err != nil {
		return err
	}
	tickets := &lastSession{}
	config.ClientSessionCache = tickets
	record := &handshakeRecord{Conn: c.wire}
	control := config.Clone()
	control.KeyLogWriter = &record.keyLog
	secured := tls.Client(record, control)
	if err := secured.HandshakeContext(c.ctx); err != nil {
		return err
	}
	// Discard any buffered plaintext.
	c.out = secured
	c.in = bufio.NewReader(secured)
	c.dataTLS = func() *tls.Config { return config }
	if state := secured.ConnectionState(); state.Version < tls.VersionTLS13 && tickets.Load() == nil {
		if resume := record.resumeByID(config, state); resume != nil {
			c.dataTLS = resume
		}
	}
	return nil
}

// lastSession is a [tls.ClientSessionCache] for a single server. It keeps the cached session even after a failed
// handshake, because the handshake on a data connection normally fails when the server rejects the transfer command.
type lastSession struct {
	atomic.Pointer[tls.ClientSessionState]
}

// Get implements [tls.ClientSessionCache].
func (s *lastSession) Get(string) (*tls.ClientSessionState, bool) {
	session := s.Load()
	return session, session != nil
}

// Put implements [tls.ClientSessionCache].
func (s *lastSession) Put(_ string, session *tls.ClientSessionState) {
	if session != nil {
		s.Store(session)
	}
}
