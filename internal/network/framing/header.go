package framing

import (
	"bytes"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/net/http/httpguts"
)

// responseHeader holds the parsed status line and header fields of a response.
type responseHeader struct {
	status int
	http10 bool
	// length is the Content-Length, or -1 if there is none.
	length  int64
	chunked bool
	// digests lists the digest fields declared in the Trailer header.
	digests []string
	// fields holds all fields unrelated to framing.
	fields []field
}

type field struct{ name, value string }

// parseHeader parses a response header whose lines are terminated by LF rather than CRLF.
func parseHeader(lines []byte) (responseHeader, error) {
	if bytes.IndexByte(lines, 0) >= 0 {
		return responseHeader{}, invalid("header contains a NUL byte")
	}
	statusLine, rest, _ := strings.Cut(string(lines), "\n")
	h := responseHeader{length: -1}
	if err := h.parseStatus(statusLine); err != nil {
		return h, err
	}
	fields, err := parseFields(rest)
	if err != nil {
		return h, err
	}
	lengths := make([]string, 0, 1)
	h.fields = fields[:0]
	for _, f := range fields {
		switch {
		case strings.EqualFold(f.name, "Content-Length"):
			lengths = slices.AppendSeq(lengths, strings.SplitSeq(f.value, ","))
		case strings.EqualFold(f.name, "Transfer-Encoding"):
			if err := h.parseCodings(f.value); err != nil {
				return h, err
			}
		case strings.EqualFold(f.name, "Trailer"):
			h.digests = append(h.digests, announcedDigests(f.value)...)
		case !httpguts.ValidHeaderFieldName(f.name):
		default:
			h.fields = append(h.fields, f)
		}
	}
	if h.chunked { // takes precedence (RFC 9112, section 6.3)
		return h, nil
	}
	return h, h.parseLengths(lengths)
}

func (h *responseHeader) parseStatus(line string) error {
	version := line
	rest := ""
	if i := strings.IndexAny(line, " \t"); i >= 0 {
		version = strings.ToUpper(line[:i])
		rest = strings.TrimLeft(line[i:], " \t")
	}
	code := rest[:len(rest)-len(strings.TrimLeft(rest, "0123456789"))]
	if len(code) != 3 || code[0] == '0' {
		return invalid("status line has no three-digit status code")
	}
	h.status, _ = strconv.Atoi(code) // three digits
	// Accept any version number, or none: gateways pass on the HTTP version of the server behind
	// them, and early servers sent no number.
	number, versioned := strings.CutPrefix(version, "HTTP/")
	if version != "HTTP" && (!versioned || len(number) > len("1.1") || strings.Trim(number, ".0123456789") != "") {
		return invalid("status line has an unknown HTTP version")
	}
	h.http10 = number == "1.0" || number == "0.9" || !versioned
	return nil
}

// parseFields joins folded lines, and replaces control characters in values with spaces.
func parseFields(lines string) ([]field, error) {
	fields := make([]field, 0, strings.Count(lines, "\n"))
	for lines != "" {
		end := strings.IndexByte(lines, '\n') + 1
		for end < len(lines) && (lines[end] == ' ' || lines[end] == '\t') {
			end += strings.IndexByte(lines[end:], '\n') + 1
		}
		name, value, found := strings.Cut(lines[:end-1], ":")
		lines = lines[end:]
		name = strings.Trim(name, " \t")
		switch {
		case !found && name == "":
			continue
		case !found:
			return nil, invalid("header line has no colon")
		case strings.ContainsFunc(name, isControl):
			return nil, invalid("header field name contains a control character")
		case strings.ContainsFunc(value, isControl):
			value = withoutControls(value)
		}
		fields = append(fields, field{name, strings.Trim(value, " \t")})
	}
	return fields, nil
}

func isControl(r rune) bool { return (r < ' ' && r != '\t') || r == 0x7f }

// withoutControls unfolds a multi-line header value and replaces control characters with spaces. Invalid UTF-8 is
// preserved.
func withoutControls(value string) string {
	out := make([]byte, 0, len(value))
	for line := range strings.SplitSeq(value, "\n") {
		out = append(append(out, ' '), strings.Trim(line, " \t")...)
	}
	for i, b := range out {
		if isControl(rune(b)) {
			out[i] = ' '
		}
	}
	return string(out)
}

// parseCodings parses a Transfer-Encoding value. It accepts "chunked" any number of times, because
// a gateway may copy the field and add its own while chunking the body only once.
func (h *responseHeader) parseCodings(value string) error {
	for coding := range strings.SplitSeq(strings.ToLower(value), ",") {
		switch coding = strings.Trim(coding, " \t"); {
		case coding == "chunked":
			h.chunked = true
		case coding == "", coding == "identity":
		case slices.Contains([]string{"gzip", "x-gzip", "deflate", "compress", "br", "zstd"}, coding):
			return invalid("unexpected Transfer-Encoding %s", coding)
		default:
			return invalid("unknown Transfer-Encoding")
		}
	}
	return nil
}

// parseLengths parses the Content-Length values. The length may be repeated as long as all values are equal (RFC 9110,
// section 8.6).
func (h *responseHeader) parseLengths(values []string) error {
	for _, value := range values {
		n, err := strconv.ParseUint(strings.Trim(value, " \t"), 10, 63)
		switch {
		case err != nil:
			return invalid("Content-Length is not a decimal number below 2^63")
		case h.length >= 0 && h.length != int64(n):
			return invalid("conflicting Content-Length values %d and %d", h.length, n)
		}
		h.length = int64(n)
	}
	return nil
}

// appendTo appends the header to out in strict HTTP/1.x syntax, omitting the reason phrase.
func (h *responseHeader) appendTo(out []byte) []byte {
	version := "HTTP/1.1 "
	if h.http10 && !h.chunked { // net/http ignores chunked encoding in HTTP/1.0
		version = "HTTP/1.0 "
	}
	out = append(strconv.AppendInt(append(out, version...), int64(h.status), 10), " \r\n"...)
	for _, f := range h.fields {
		out = append(append(append(append(out, f.name...), ": "...), f.value...), "\r\n"...)
	}
	if h.chunked && len(h.digests) > 0 {
		out = append(out, "Trailer: "+strings.Join(h.digests, ",")+"\r\n"...)
	}
	switch {
	case h.chunked && h.http10:
		out = append(out, "Transfer-Encoding: chunked\r\nConnection: close\r\n"...)
	case h.chunked:
		out = append(out, "Transfer-Encoding: chunked\r\n"...)
	case h.length >= 0:
		out = append(strconv.AppendInt(append(out, "Content-Length: "...), h.length, 10), "\r\n"...)
	}
	return append(out, "\r\n"...)
}
