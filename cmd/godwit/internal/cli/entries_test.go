package cli

import (
	"bytes"
	"iter"
	"strings"
	"syscall"
	"testing"

	pb "godwit/protos/godwit/v1"
)

func listingOf(entries ...*pb.Entry) iter.Seq2[*pb.Entry, error] {
	return func(yield func(*pb.Entry, error) bool) {
		for _, entry := range entries {
			if !yield(entry, nil) {
				return
			}
		}
	}
}

func TestEntriesAreHarmlessOnATerminal(t *testing.T) {
	const name = "a\x1b[2J\n\u009b\u202e\x7f"
	listing := listingOf(&pb.Entry{Path: name, Target: new(name)}, &pb.Entry{Path: "\uFFFD", RawPath: []byte("\x9b")},
		&pb.Entry{Path: name, Error: &pb.Error{Code: "list.name", Message: name}})
	for _, format := range []string{Table, JSON, YAML} {
		var out bytes.Buffer
		a := &App{Stdout: &out, Stderr: &out, Format: format}
		if exit := ExitOf(Describe(a.PrintEntries(listing, ListStyle{})).GetCode()); exit != 7 {
			t.Errorf("%s: exit code %d", format, exit)
		}
		text := out.String()
		if strings.ContainsAny(text, "\x1b\u009b\u202e\x7f") || bytes.IndexByte(out.Bytes(), 0x9b) >= 0 || (format != YAML && strings.Count(text, "\n") != 3) {
			t.Errorf("the listing as %s is %q, want no control characters and, except in YAML, 3 lines", format, text)
		}
	}
}

type failingWriter struct{ err error }

func (w failingWriter) Write([]byte) (int, error) { return 0, w.err }

func TestOnlyAClosedPipeEndsAListingQuietly(t *testing.T) {
	endless := func(yield func(*pb.Entry, error) bool) {
		for more := true; more; {
			more = yield(&pb.Entry{Path: "a"}, nil)
		}
	}
	for cause, quiet := range map[error]bool{syscall.EPIPE: true, syscall.ENOSPC: false} {
		a := &App{Stdout: failingWriter{cause}, Format: Table}
		if err := a.PrintEntries(endless, ListStyle{}); (err == nil) != quiet {
			t.Errorf("%v: got %v", cause, err)
		}
	}
}
