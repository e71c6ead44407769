package ftp

import (
	"bufio"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"godwit/internal/lazyregexp"
	"godwit/transfer/chars"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

// These reply codes have a specific meaning beyond that of their class (RFC 959, section 4.2).
const (
	codeOK                = 200
	codeNeedAccount       = 332
	codeClosing           = 421
	codeNoDataConnection  = 425
	codeFileBusy          = 450
	codeNoSpace           = 452
	codeUnknownCommand    = 500
	codeNotImplemented    = 502
	codeNotLoggedIn       = 530
	codeFileUnavailable   = 550
	codePageTypeUnknown   = 551
	codeStorageAllocation = 552
)

// Reply classes, given by the first digit of the code.
const (
	preliminary = iota + 1
	completed
	intermediate
	transientFailure
	permanentFailure
	// protectedReply is a reply encoded by an RFC 2228 security mechanism, which godwit never requests.
	protectedReply
)

// maxReply is the maximum size of a reply in bytes. maxQuote limits how much of it is quoted in error messages.
const (
	maxReply = 256 << 10
	maxQuote = 200
)

// reply is a reply from a server. It is also used as the error for an unexpected reply.
type reply struct {
	code int
	// lines holds the text of the reply's lines, without the reply codes.
	lines []string
}

func (r *reply) class() int { return r.code / 100 }

func (r *reply) text() string { return strings.Join(r.lines, "\n") }

// Error quotes the reply.
func (r *reply) Error() string {
	text := strings.Join(strings.Fields(r.text()), " ")
	return chars.Printable(strings.TrimSpace(fmt.Sprintf("%d %.*s", r.code, maxQuote, text)))
}

// codeOf returns the reply code in err, or 0 if err is not a reply.
func codeOf(err error) int {
	if r, ok := errors.AsType[*reply](err); ok {
		return r.code
	}
	return 0
}

// refusesFile reports whether a reply code says that a file is unavailable, permanently or for now.
func refusesFile(code int) bool { return code == codeFileUnavailable || code == codeFileBusy }

// isRefusal reports whether the server rejected a command without closing the connection.
func isRefusal(err error) bool { return codeOf(err) != 0 && codeOf(err) != codeClosing }

// ignoreRefusal returns nil if isRefusal(err), and err otherwise.
func ignoreRefusal(err error) error {
	if isRefusal(err) {
		return nil
	}
	return err
}

// isPermanent reports whether err is a permanent failure (5xx) reply.
func isPermanent(err error) bool { return codeOf(err)/100 == permanentFailure }

// readReply reads the next reply. Like curl, it skips lines without a code before a reply, and lets
// a different code of the same class end a multiline reply.
func readReply(in *bufio.Reader) (*reply, error) {
	r := &reply{}
	line := []byte(nil)
	for size := 0; ; {
		fragment, err := in.ReadSlice('\n')
		size += len(fragment)
		if size > maxReply {
			return nil, errcode.Errorf(errcode.Status, "FTP reply exceeds %d bytes", maxReply)
		}
		line = append(line, fragment...)
		if errors.Is(err, bufio.ErrBufferFull) {
			continue
		} else if err != nil {
			return nil, err
		}
		code, last, text := cutCode(strings.TrimRight(string(line), "\r\n"))
		line = line[:0]
		precedesReply := r.code == 0 && code == 0
		otherProtocol := strings.HasPrefix(text, "SSH-") || strings.HasPrefix(text, "HTTP/")
		switch {
		case precedesReply && otherProtocol:
			return nil, errcode.Errorf(errcode.Status, "not an FTP server; check the port, which responded with %.40q", text)
		case precedesReply:
			continue
		case r.code == 0:
			r.code = code
		}
		r.lines = append(r.lines, text)
		if last && code/100 == r.class() {
			return r, nil
		}
	}
}

// cutCode splits a reply line into its code and text. The code is 0 if the line has none. last reports whether the line
// can end a reply.
func cutCode(line string) (code int, last bool, text string) {
	if len(line) < 3 || (len(line) > 3 && line[3] != ' ' && line[3] != '-') {
		return 0, false, line
	}
	code, err := strconv.Atoi(line[:3])
	if err != nil || code/100 < preliminary || code/100 > protectedReply {
		return 0, false, line
	}
	return code, !strings.HasPrefix(line[3:], "-"), line[min(len(line), 4):]
}

var (
	// passivePort matches the port in a reply to EPSV, "(|||1234|)", or to PASV, "h1,h2,h3,h4,p1,p2".
	passivePort = lazyregexp.New(`\([^\d\s]{3}(\d+)[^\d\s]\)|(?:\d+, ?){4}(\d{1,3}), ?(\d{1,3})\b`)
	// announcedSize matches the usual preliminary reply to RETR: "150 Opening ... (1234 bytes)".
	announcedSize = lazyregexp.New(`.*\((\d+) [Bb]ytes\)`)
)

// port returns the port in a reply to EPSV or PASV, or 0. The address in the reply is never used.
func (r *reply) port() int {
	m := passivePort().FindStringSubmatch(r.text())
	if m == nil {
		return 0
	}
	if port, err := strconv.ParseUint(m[1], 10, 16); err == nil {
		return int(port)
	}
	high, err := strconv.ParseUint(m[2], 10, 8)
	low, err2 := strconv.ParseUint(m[3], 10, 8)
	if err != nil || err2 != nil {
		return 0
	}
	return int(high<<8 | low)
}

// announced returns the size in a preliminary reply to RETR, or content.UnknownSize.
func (r *reply) announced() int64 {
	if m := announcedSize().FindStringSubmatch(r.text()); m != nil {
		return parseSize(m[1])
	}
	return content.UnknownSize
}

// size returns the size in a reply to SIZE, or content.UnknownSize.
func (r *reply) size() int64 { return parseSize(r.value()) }

// modified returns the time in a reply to MDTM in whole seconds, or the zero time.
func (r *reply) modified() time.Time {
	modified, err := time.Parse(timeLayout, r.value())
	if err != nil {
		return time.Time{}
	}
	return modified.Truncate(time.Second)
}

// timeLayout is the format of times in UTC (RFC 3659, section 2.3).
const timeLayout = "20060102150405"

// value returns the first word of the last line.
func (r *reply) value() string {
	word, _, _ := strings.Cut(strings.TrimSpace(r.lines[len(r.lines)-1]), " ")
	return word
}

// folder returns the quoted path in a reply to PWD, or "".
func (r *reply) folder() string {
	_, rest, _ := strings.Cut(r.text(), `"`)
	for name := ""; ; {
		part, after, closed := strings.Cut(rest, `"`)
		if !closed {
			return ""
		}
		var doubled bool
		if rest, doubled = strings.CutPrefix(after, `"`); !doubled {
			return name + part
		}
		name += part + `"`
	}
}

// offers reports whether a FEAT reply lists the given feature.
func (r *reply) offers(feature string) bool {
	return slices.ContainsFunc(r.lines, func(line string) bool {
		name, _, _ := strings.Cut(strings.TrimSpace(line), " ")
		return strings.EqualFold(name, feature)
	})
}

// mentions reports whether the reply contains any of the phrases, ignoring case. The phrases must be lowercase.
func (r *reply) mentions(phrases ...string) bool {
	text := strings.ToLower(r.text())
	return slices.ContainsFunc(phrases, func(phrase string) bool { return strings.Contains(text, phrase) })
}
