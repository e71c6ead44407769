package cli

import (
	"bufio"
	"errors"
	"fmt"
	"iter"
	"os"
	"os/signal"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"google.golang.org/protobuf/proto"

	"godwit/client"
	pb "godwit/protos/godwit/v1"
)

// flushDelay is the maximum time a line of a listing stays buffered.
const flushDelay = 10 * time.Millisecond

// ListStyle holds the options for [App.PrintEntries].
type ListStyle struct {
	// Total adds a line with totals. Human prints sizes with units.
	Total, Human bool
	// Buckets reports whether the listed folders are buckets.
	Buckets bool
}

// Structured reports whether the output is JSON or YAML.
func (a *App) Structured() bool { return a.Format == JSON || a.Format == YAML }

// PrintEntries streams a listing to standard output and per-entry errors to standard error. It returns nil if the
// reader closes the pipe.
func (a *App) PrintEntries(entries iter.Seq2[*pb.Entry, error], style ListStyle) error {
	return a.stream(func(out *lineBuffer) error {
		failed := 0
		totals := &pb.EntryTotals{}
		for entry, err := range entries {
			if err != nil {
				return err
			}
			if entry.GetError() != nil {
				failed++
				_ = out.flush() // a later flush returns the error again
				a.PrintEntryError(entry)
				continue
			}
			CountEntry(totals, entry)
			if err := a.writeEntry(out, entry, style.Human); err != nil {
				return err
			}
		}
		if style.Total {
			if err := a.writeTotals(out, totals, style); err != nil {
				return err
			}
		}
		if failed > 0 {
			return &Error{
				Code:    CodeSomeFailed,
				Message: fmt.Sprintf("incomplete listing: failed to list %d of the entries", failed),
			}
		}
		return nil
	})
}

// Stream calls produce with a function that writes lines to standard output. It returns nil if the reader closes the
// pipe.
func (a *App) Stream(produce func(write func(line string) error) error) error {
	return a.stream(func(out *lineBuffer) error { return produce(out.write) })
}

func (a *App) stream(produce func(*lineBuffer) error) error {
	// Catch SIGPIPE so that the command can stop its node and exit with 0.
	broken := make(chan os.Signal, 1)
	signal.Notify(broken, syscall.SIGPIPE)
	defer signal.Stop(broken)
	out := &lineBuffer{w: bufio.NewWriterSize(a.Stdout, 64<<10)}
	ended := produce(out)
	switch err := out.flush(); {
	case errors.Is(err, syscall.EPIPE):
		return nil
	case err != nil:
		return &Error{Code: CodeUnwritable, Message: "failed to write listing: " + err.Error(), Err: err}
	}
	return ended
}

// PrintEntryError writes an entry's error to standard error.
func (a *App) PrintEntryError(entry *pb.Entry) {
	if a.Format == JSON {
		fmt.Fprintln(a.Stderr, CompactJSON(entry))
		return
	}
	e := entry.GetError()
	fmt.Fprintf(a.Stderr, "godwit: %s: %s\n", ShownPath(client.EntryPath(entry)), Printable(e.GetMessage()+" ["+e.GetCode()+"]"))
}

// WriteItem writes one message of a stream: as a line of JSON, or as a YAML document.
func (a *App) WriteItem(write func(string) error, m proto.Message) error {
	if a.Format != YAML {
		return write(CompactJSON(m) + "\n")
	}
	text, err := asYAML(encode(m))
	if err != nil {
		return err
	}
	return write("---\n" + string(text))
}

func (a *App) writeTotals(out *lineBuffer, totals *pb.EntryTotals, style ListStyle) error {
	text := TotalsText(totals, style.Human)
	switch {
	case a.Structured():
		return a.WriteItem(out.write, totals)
	case style.Buckets:
		text = Counted(int(totals.GetFolders()), "bucket", "buckets")
	case totals.GetFolders() > 0: // recursive listings contain no folders
		text += " (use -r to include subfolders)"
	}
	return out.write("total: " + text + "\n")
}

func (a *App) writeEntry(out *lineBuffer, entry *pb.Entry, human bool) error {
	if a.Structured() {
		return a.WriteItem(out.write, entry)
	}
	size := "-"
	modified := "-"
	link := ""
	if entry.Size != nil && human {
		size = HumanBytes(entry.GetSize())
	} else if entry.Size != nil {
		size = strconv.FormatInt(entry.GetSize(), 10)
	}
	if entry.GetModTime() != nil {
		modified = entry.GetModTime().AsTime().Format(time.RFC3339)
	}
	if entry.GetLink() {
		link = " -> ?"
	}
	if entry.GetTarget() != "" {
		link = " -> " + ShownPath(entry.GetTarget())
	}
	return out.write(fmt.Sprintf("%12s  %-20s  %s%s\n", size, modified, ShownPath(client.EntryPath(entry)), link))
}

// ShownPath returns a path for display. The path is quoted if it is not printable or could be
// mistaken for a quoted string.
func ShownPath(path string) string {
	if Printable(path) != path || strings.HasPrefix(path, `"`) {
		return strconv.Quote(path)
	}
	return path
}

// lineBuffer writes lines in batches, but delays no line longer than flushDelay. After a write
// error all calls return that error.
type lineBuffer struct {
	mu sync.Mutex // guards the fields below
	w  *bufio.Writer
	// due is the timer for the next flush, or nil if none is pending.
	due *time.Timer
}

func (b *lineBuffer) write(line string) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.due == nil {
		b.due = time.AfterFunc(flushDelay, func() { _ = b.flush() })
	}
	_, err := b.w.WriteString(line)
	return err
}

func (b *lineBuffer) flush() error {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.due != nil {
		b.due.Stop()
		b.due = nil
	}
	return b.w.Flush()
}
