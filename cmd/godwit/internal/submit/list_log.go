package submit

import (
	"bufio"
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"sync"

	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/progress"
	"godwit/internal/manifest"
	pb "godwit/protos/godwit/v1"
)

// resultLog prints failures as they occur and writes the --report and --save-failed files. The printFailure and
// add methods are safe for concurrent use.
type resultLog struct {
	printLine func(string)
	report    *os.File // the --report file, or nil
	failed    *os.File // the --save-failed file, or nil
	// failedPath is the final path of the --save-failed file.
	failedPath string

	mu sync.Mutex // guards err and the output
	// err is the first write error.
	err error
}

// reportLine is one line of the --report file.
type reportLine struct {
	Line   int    `json:"line"`
	Status string `json:"status"`
	Path   string `json:"path"`
	Size   int64  `json:"size"`
	Code   string `json:"code"`
}

// openLog opens the output files up front, so that an invalid path is detected before any download starts.
func (r *Runner) openLog() (_ *resultLog, err error) {
	g := &resultLog{printLine: func(line string) { fmt.Fprintln(r.App.Stderr, line) }}
	if r.FailedFile != "" {
		if err := g.openFailed(r.FailedFile); err != nil {
			return nil, unwritable(err)
		}
	}
	if r.ReportFile != "" {
		if g.report, err = os.OpenFile(r.ReportFile, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o666); err != nil {
			_ = g.failed.Close() // nothing was written
			return nil, unwritable(err)
		}
	}
	return g, nil
}

// openFailed creates the --save-failed file, readable only by the user since URLs may contain secrets.
func (g *resultLog) openFailed(path string) (err error) {
	g.failedPath = path
	// The existing file may also be the input list, so write to a temporary file and rename it later. That way a crash
	// cannot destroy the list.
	if info, err := os.Lstat(path); err != nil || info.Mode().IsRegular() {
		path += ".godwit-new"
	}
	g.failed, err = os.OpenFile(path, os.O_WRONLY|os.O_CREATE, 0o600)
	return err
}

func unwritable(err error) error {
	return &cli.Error{
		Code:    cli.CodeUnreadable,
		Message: "failed to write results: " + cli.Printable(err.Error()),
		Advice:  "Check the paths given for --report and --save-failed.",
	}
}

func (g *resultLog) printFailure(o *outcome) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.printLine(failureLine(o))
}

// add writes the result of a finished transfer to the report.
func (g *resultLog) add(o *outcome) {
	g.mu.Lock()
	defer g.mu.Unlock()
	status := pb.Transfer_COMPLETED
	if o.failure() != nil {
		status = pb.Transfer_FAILED
	}
	if g.report != nil {
		g.writeReport(g.report, o, status, o.failure())
	}
}

func (g *resultLog) writeReport(w io.Writer, o *outcome, status pb.Transfer_Status, cause error) {
	line := reportLine{Status: status.String(), Path: o.path(), Size: o.position}
	if cause != nil {
		line.Code = cli.Describe(cause).GetCode()
	}
	for _, line.Line = range append([]int{int(o.want.Line)}, o.want.notes().Repeats...) {
		g.err = cmp.Or(g.err, json.NewEncoder(w).Encode(line))
	}
}

// close writes the remaining results and closes the files.
func (g *resultLog) close(all []*outcome, status pb.Transfer_Status, cause error) error {
	if g.report != nil {
		w := bufio.NewWriter(g.report)
		for _, o := range all {
			switch {
			case o.logged:
			case o.id == "" && status == pb.Transfer_QUEUED: // never submitted to the server
				g.writeReport(w, o, pb.Transfer_IDLE, cause)
			default:
				g.writeReport(w, o, status, cause)
			}
		}
		g.err = cmp.Or(g.err, w.Flush(), g.report.Close())
	}
	if g.failed != nil {
		_ = g.failed.Truncate(0) // a pipe cannot be truncated
		w := bufio.NewWriter(g.failed)
		for _, o := range all {
			if !o.logged || o.failure() != nil {
				fmt.Fprint(w, o.want.savedText())
			}
		}
		err := cmp.Or(w.Flush(), g.failed.Close())
		if err == nil && g.failed.Name() != g.failedPath {
			err = os.Rename(g.failed.Name(), g.failedPath)
		}
		g.err = cmp.Or(g.err, err)
	}
	if g.err != nil {
		return unwritable(g.err)
	}
	return nil
}

// savedText returns the request's entry for the --save-failed file.
func (r *Request) savedText() string {
	return cmp.Or(r.notes().Text, manifest.Format(manifest.Entry{URL: r.Source}))
}

// failureLine formats the error message for a failed transfer.
func failureLine(o *outcome) string {
	m := cli.Describe(o.failure())
	text := cli.Printable(m.GetMessage())
	if !progress.CodeMisleads(o.last) {
		text += " [" + m.GetCode() + "]"
	}
	if o.want.Source == "" && o.path() == "" {
		return text
	}
	want := o.want.Message()
	if source := displayLocation(want.GetSource()); o.path() == "" || subjectOf(cmp.Or(o.last, want), m) == source {
		text = withSubject(source, text)
	}
	text = withSubject(cli.Printable(o.path()), text)
	if o.want.Line > 0 {
		text = fmt.Sprintf("line %d: %s", o.want.Line, text)
	}
	return text
}
