package ftp

import (
	"bytes"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/hex"
	"net"
	"strings"
	"time"

	"golang.org/x/crypto/cryptobyte"
)

// A TLS 1.2 session is resumed with either a ticket or its session ID (RFC 5246, section 7.3). Package crypto/tls
// caches only sessions that have a ticket, and ProFTPD issues none by default. This file supplies the two missing
// pieces: the session state, and the session ID in the ClientHello. It relies on two crypto/tls implementation details,
// both covered by tests: the encoding of a tls.SessionState, and the order in which a handshake reads random numbers.
// The handshake and all its checks are still performed by crypto/tls.

const (
	// sessionIDSize is the fixed size of the session IDs that crypto/tls sends.
	sessionIDSize = 32
	// recordedSize is how many bytes from the server are recorded, enough for a ServerHello.
	recordedSize = 1024

	recordHandshake      = 22
	typeServerHello      = 2
	extendedMasterSecret = 23
	clientSessionState   = 2
)

// handshakeRecord is a connection that records what is needed to resume its session.
type handshakeRecord struct {
	net.Conn
	received []byte
	// keyLog receives the master secret, as a line "CLIENT_RANDOM <random> <secret>".
	keyLog bytes.Buffer
}

// Read implements io.Reader.
func (h *handshakeRecord) Read(p []byte) (int, error) {
	n, err := h.Conn.Read(p)
	h.received = append(h.received, p[:min(n, recordedSize-len(h.received))]...)
	return n, err
}

// resumeByID returns a function that creates the configuration for one connection that resumes the
// recorded session. It returns nil if the session cannot be resumed.
func (h *handshakeRecord) resumeByID(base *tls.Config, state tls.ConnectionState) func() *tls.Config {
	id, extended := parseServerHello(h.received)
	logged := strings.Fields(h.keyLog.String())
	if len(id) != sessionIDSize || len(logged) != 3 {
		return nil
	}
	secret, err := hex.DecodeString(logged[2])
	if err != nil {
		return nil
	}
	session, err := restoreSession(state, secret, extended)
	if err != nil {
		return nil
	}
	return func() *tls.Config {
		cache := &lastSession{}
		cache.Store(session)
		config := base.Clone()
		config.MaxVersion = state.Version
		config.ClientSessionCache = cache
		config.Rand = &sessionIDSource{id: id} //nolint:staticcheck // there is no other way to set the session ID
		return config
	}
}

// parseServerHello returns the session ID from the first bytes that a server sent, or nil if there
// is none, and whether the session has an extended master secret (RFC 7627).
func parseServerHello(received cryptobyte.String) (id []byte, extended bool) {
	const version, length, random, cipherSuite, compression = 2, 2, 32, 2, 1
	var record, message uint8
	var hello, sessionID, extensions cryptobyte.String
	isHandshake := received.ReadUint8(&record) && record == recordHandshake && received.Skip(version+length)
	isHello := isHandshake && received.ReadUint8(&message) && message == typeServerHello
	if !isHello || !received.ReadUint24LengthPrefixed(&hello) {
		return nil, false
	}
	if !hello.Skip(version+random) || !hello.ReadUint8LengthPrefixed(&sessionID) || !hello.Skip(cipherSuite+compression) {
		return nil, false
	}
	for more := hello.ReadUint16LengthPrefixed(&extensions); more && !extended; {
		var kind uint16
		var value cryptobyte.String
		more = extensions.ReadUint16(&kind) && extensions.ReadUint16LengthPrefixed(&value)
		extended = more && kind == extendedMasterSecret
	}
	return sessionID, extended
}

// restoreSession returns a session without a ticket. The format is described at [tls.SessionState].
func restoreSession(state tls.ConnectionState, secret []byte, extended bool) (*tls.ClientSessionState, error) {
	var b cryptobyte.Builder
	addCertificate := func(b *cryptobyte.Builder, c *x509.Certificate) {
		b.AddUint24LengthPrefixed(func(b *cryptobyte.Builder) { b.AddBytes(c.Raw) })
	}
	b.AddUint16(state.Version)
	b.AddUint8(clientSessionState)
	b.AddUint16(state.CipherSuite)
	b.AddUint64(uint64(time.Now().Unix()))
	b.AddUint8LengthPrefixed(func(b *cryptobyte.Builder) { b.AddBytes(secret) })
	b.AddUint24(0) // no extra data
	if extended {
		b.AddUint8(1)
	} else {
		b.AddUint8(0)
	}
	b.AddUint8(0) // no early data
	b.AddUint24LengthPrefixed(func(b *cryptobyte.Builder) {
		for _, c := range state.PeerCertificates {
			addCertificate(b, c)
			b.AddUint16(0) // no extensions
		}
	})
	b.AddUint24LengthPrefixed(func(b *cryptobyte.Builder) {
		for _, chain := range state.VerifiedChains {
			b.AddUint24LengthPrefixed(func(b *cryptobyte.Builder) {
				for _, c := range chain[1:] {
					addCertificate(b, c)
				}
			})
		}
	})
	b.AddUint16(uint16(state.CurveID))
	encoded, err := b.Bytes()
	if err != nil {
		return nil, err
	}
	session, err := tls.ParseSessionState(encoded)
	if err != nil {
		return nil, err
	}
	return tls.NewResumptionState(nil, session)
}

// sessionIDSource is a source of randomness that injects a session ID into one handshake. The client first reads its
// random value and then the session ID, which is public and need not be random.
type sessionIDSource struct {
	id    []byte
	reads int
}

// Read implements io.Reader.
func (s *sessionIDSource) Read(p []byte) (int, error) {
	s.reads++
	if s.reads == 2 && len(p) == len(s.id) {
		return copy(p, s.id), nil
	}
	return rand.Read(p)
}
