package sftp

import (
	"bufio"
	"bytes"
	"context"
	"io"

	"golang.org/x/crypto/cryptobyte"

	"godwit/transfer/errcode"
)

const protocolVersion = 3

// handshake negotiates the protocol version and returns the server's extensions.
func handshake(requests *bufio.Writer, responses *bufio.Reader) (map[string]bool, error) {
	_, _ = requests.Write([]byte{0, 0, 0, 5, packetInit, 0, 0, 0, protocolVersion})
	_ = requests.Flush() // if the channel is closed, its output may explain why
	if err := rejectGreeting(responses); err != nil {
		return nil, err
	}
	kind, offered, size, err := readHeader(responses)
	switch {
	case err != nil:
		return nil, err
	case kind != packetVersion:
		return nil, errMalformed
	case offered > protocolVersion:
		const text = "server requires SFTP version %d; ask its operator to allow version %d"
		return nil, errcode.Errorf(errcode.Protocol, text, offered, protocolVersion)
	}
	in := make(cryptobyte.String, size)
	if _, err := io.ReadFull(responses, in); err != nil {
		return nil, errLost
	}
	extensions := map[string]bool{}
	var name, data string
	for readString(&in, &name) && readString(&in, &data) {
		extensions[name] = true
	}
	return extensions, nil
}

// rejectGreeting returns an error if the server sends text instead of a packet. The first byte of a packet is always 0.
func rejectGreeting(responses *bufio.Reader) error {
	first, err := responses.Peek(1)
	if err != nil {
		return errcode.Errorf(errcode.Reset, "connection lost while starting SFTP; if this persists, ask the "+
			"server's operator whether this user may use SFTP version %d", protocolVersion)
	}
	if first[0] == 0 {
		return nil
	}
	received, _ := responses.Peek(responses.Buffered()) // cannot fail
	greeting, _, _ := bytes.Cut(received, []byte{0})
	return errcode.Errorf(errcode.Protocol, "remote shell printed %.100q instead of starting SFTP; "+
		"remove that output from startup files such as ~/.bashrc, or ask the server's operator", bytes.TrimSpace(greeting))
}

// askLimits requests the server's limits, if it supports that extension. A server that processes requests in order
// responds before it opens the first file, so this adds no round trip.
func (s *session) askLimits(ctx context.Context) error {
	if !s.extensions[extensionLimits] {
		return nil
	}
	s.limits = &call{ctx: context.WithoutCancel(ctx), request: newPacket(packetExtended, extensionLimits)}
	s.enqueue(s.limits)
	if s.ordered {
		return nil
	}
	return s.await(ctx, s.limits, 0)
}

// blockSize returns how many bytes to read or write in one request.
func (s *session) blockSize() int {
	if s.limits == nil || !s.limits.isDone() || s.limits.response != packetExtendedReply {
		return min(s.block, smallBlock)
	}
	return min(s.block, parseLimits(s.limits.content))
}

// parseLimits returns the largest block, up to largeBlock, that a response to extensionLimits allows.
func parseLimits(in cryptobyte.String) int {
	var packetSize, readSize, writeSize uint64
	if !in.ReadUint64(&packetSize) || !in.ReadUint64(&readSize) || !in.ReadUint64(&writeSize) {
		return smallBlock
	}
	block := uint64(largeBlock)
	for _, limit := range []uint64{packetSize - min(headroom, packetSize/2), readSize, writeSize} {
		if limit > 0 { // 0 means no limit
			block = min(block, limit)
		}
	}
	return int(block)
}
