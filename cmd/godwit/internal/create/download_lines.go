package create

import (
	"cmp"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/submit"
	"godwit/internal/manifest"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// maxInvalidShown is the maximum number of invalid lines printed when a list is rejected.
const maxInvalidShown = 20

// listError converts an error from package manifest to a command error.
func listError(err error) error {
	if coded, ok := errors.AsType[*errcode.Error](err); ok {
		return &cli.Error{Code: string(coded.Code), Message: cli.Printable(coded.Message), Advice: "Fix the list and try again."}
	}
	return cli.Usagef("%s", cli.Printable(err.Error()))
}

func atLine(err error, line int) error { return cli.WithLocation(err, fmt.Sprintf("line %d", line)) }

func byLine(a, b *submit.Request) int { return cmp.Compare(a.Line, b.Line) }

// reject records an invalid entry. err should mention the line number.
func (dl *downloader) reject(e manifest.Entry, err error) {
	dl.rejectText(e.Line, manifest.Format(e), err)
}

func (dl *downloader) rejectText(line int, text string, err error) {
	r := &submit.Request{Line: int32(line), Options: &dl.transfer, Notes: &submit.Notes{Err: err}}
	if dl.FailedFile != "" {
		// Comment out the invalid entry so that the list written by --save-failed is itself valid.
		for line := range strings.Lines(cli.Describe(err).GetMessage() + "\n" + strings.TrimSpace(text)) {
			r.Notes.Text += "# " + strings.TrimSuffix(line, "\n") + "\n"
		}
	}
	dl.rejected = append(dl.rejected, r)
}

// checkRejected returns an error if there are invalid entries, unless --skip-invalid applies.
func (dl *downloader) checkRejected() error {
	all := dl.rejected
	skipsLines := dl.skipInvalid && dl.input != ""
	if len(all) == 0 || skipsLines {
		return nil
	}
	slices.SortStableFunc(all, byLine)
	if len(all) == 1 || dl.input == "" {
		return all[0].Notes.Err
	}
	for _, r := range all[:min(len(all), maxInvalidShown)] {
		fmt.Fprintln(dl.App.Stderr, cli.Printable(cli.Describe(r.Notes.Err).GetMessage()))
	}
	return &cli.Error{
		Code:    cli.Describe(all[0].Notes.Err).GetCode(),
		Message: fmt.Sprintf("list contains %d invalid lines", len(all)),
		Advice:  "Fix the list, or use --skip-invalid to download the valid entries.",
	}
}

// lineRequests returns the requests for the input file's valid and rejected entries, in line order.
func (dl *downloader) lineRequests(all []*file) []*submit.Request {
	for _, f := range all {
		needsText := f.extras != nil || f.askedName
		if dl.FailedFile != "" && needsText {
			f.note().Text = manifest.Format(f.savedEntry())
		}
		f.request.Line = f.line
	}
	requests := append(requestsOf(all), dl.rejected...)
	slices.SortStableFunc(requests, byLine)
	return requests
}

// savedEntry returns the entry for --save-failed.
func (f *file) savedEntry() manifest.Entry {
	e := f.read().entry
	e.Checksums = f.read().listed
	if f.askedName && !f.nameless && lacksName(e) {
		// Save the file name explicitly. It may include a hash that was added to avoid a collision, and that collision
		// may not recur when only the failed entries are retried.
		name := path.Base(place.NameInStore(f.request.Destination()))
		e.Dest = destinationOf(manifest.Entry{Dest: "./" + name}, e.Dest)
	}
	return e
}
