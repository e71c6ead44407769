// Package manifest parses download lists: plain URL lists, tables exported from spreadsheets and data archives,
// Metalink documents, JSON, and Windows ContentPrefetcher XML.
package manifest

import (
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// Entry is one download in a list. Absent string fields are "".
type Entry struct {
	// Line is the 1-based line number where the entry starts, or its position in a JSON or XML document.
	Line int
	// URL is the file's primary source, and Mirrors are alternative URLs for the same content.
	URL     string
	Mirrors []string
	// Dest is the destination name or path, relative to the folder Dir.
	Dest, Dir string
	// Checksums holds all digests listed for the file.
	Checksums content.Checksums
	Headers   []string
	// Size is the file size in bytes, or 0 if unknown.
	Size int64
}

// List is a parsed download list.
type List struct {
	Entries []Entry
	// Warnings has a message for each ignored field that the list's author may have expected to be used. The messages
	// never include field values.
	Warnings []string
	// Metalink reports whether the list is a Metalink document.
	Metalink bool
	// Invalid holds the lines skipped because of [Options.SkipInvalid].
	Invalid []InvalidLine
}

// InvalidLine is an entry that cannot be parsed. Err includes the offending line's number.
type InvalidLine struct {
	Line int
	Err  error
	// Text is the entry's original text, including its options.
	Text string
}

// Options configures list parsing.
type Options struct {
	// Base is the URL against which relative URLs are resolved. It may be empty.
	Base string
	// MaxBytes limits the size of a list after decompression.
	MaxBytes int64
	// URLColumn is the case-insensitive name of the only column or JSON member to download from. If it is "", the
	// column is inferred from names and values.
	URLColumn string
	// SkipInvalid skips lines and JSON entries that cannot be parsed, instead of failing.
	SkipInvalid bool
	// IsRemote, if not nil, reports whether a destination has the form REMOTE:PATH.
	IsRemote func(name string) bool
	// IsFolder, if not nil, reports whether a local folder exists.
	IsFolder func(path string) bool
	// Take, if not nil, receives a long list's entries in batches to limit memory use. [Parse] then returns only the
	// remainder. Take may modify a batch but must not retain it.
	Take func(part List)
}

// Parse parses a list in UTF-8 or UTF-16, optionally compressed with gzip. JSON and XML are detected from the start of
// the text; anything else is parsed line by line. A line has a URL followed by an optional tab-separated destination,
// checksums or mirrors. Indented lines below it are options in aria2 syntax. Tables with a header row or quotes may
// also use commas or semicolons. Empty lines are skipped, as are lines that start with #, unless they are table rows.
//
// Errors identify the line and field but contain no values other than checksums. A checksum error is an
// [errcode.Error].
func Parse(saved []byte, o Options) (List, error) { return ParsePages([][]byte{saved}, o) }

// ParsePages is like [Parse] for the result of [ReadPages]. Lines and entries are numbered through all pages.
func ParsePages(pages [][]byte, o Options) (_ List, err error) {
	b := &builder{names: map[string]fieldName{}}
	if o.Base != "" {
		if b.base, err = url.Parse(o.Base); err != nil || !isSource(o.Base) {
			return List{}, errors.New("invalid base URL")
		}
		b.baseHasName = b.base.Path != "" && !strings.HasSuffix(b.base.Path, "/")
	}
	for _, saved := range pages {
		b.options = o // parsing a page may change URLColumn
		if err := b.parsePage(saved, len(pages) == 1); err != nil {
			return List{}, err
		}
	}
	if b.hasSkipped && !b.hasChosen && o.URLColumn != "" { // it is probably the wrong column
		return List{}, fmt.Errorf("no list entry has a URL in %.60q", o.URLColumn)
	}
	if b.unreadableSize {
		for i := range b.Entries {
			b.Entries[i].Size = 0
		}
	}
	return b.List, nil
}

func (b *builder) parsePage(saved []byte, isOnlyPage bool) error {
	text, err := decode(saved, b.options.MaxBytes)
	if err != nil {
		return err
	}
	switch p := pagingOf(text); {
	case !isOnlyPage && (p.entries == 0 || p.isPastEnd()):
		return nil
	case isOnlyPage && (p.nextURL() != "" || p.hasMore(true)):
		b.warn("list is only one page of a longer list; to read all pages, pass its URL")
	}
	switch {
	case LooksLikeMetalink(text):
		return b.parseMetalink(text)
	case looksLikePrefetchList(text):
		return b.parsePrefetchList(text)
	case looksLikeJSON(text):
		return b.parseJSON(text)
	case looksLikeHTML(text):
		return errors.New("list is a web page; to download the files on an index page, use get -r")
	}
	return b.parseLines(text)
}

// builder collects the entries and warnings of a list.
type builder struct {
	List
	options Options
	base    *url.URL
	// lines is the number of lines or entries on earlier pages.
	lines int
	// names caches [parseName].
	names map[string]fieldName
	// unreadableSize is set if any size in the list is not a plain number of bytes, which suggests that the other sizes
	// may not be in bytes either.
	unreadableSize bool
	// hasSizes is set if any entry has a size. Sizes are not final until the whole list is parsed.
	hasSizes bool
	// hasSkipped is set once a row has been skipped because it lists no files. hasChosen is set once a row has had a
	// URL in [Options.URLColumn].
	hasSkipped, hasChosen bool
	// baseHasName is set if the base URL does not end in a slash, in which case relative URLs replace its last element.
	// It is cleared once the user has been warned about that.
	baseHasName bool
}

// partSize is the minimum batch size for [Options.Take].
const partSize = 1024

// handOver passes the collected entries to [Options.Take] once there is a full batch. The entries must be complete,
// since option lines can no longer be applied to them afterward.
func (b *builder) handOver() {
	if b.options.Take != nil && len(b.Entries) >= partSize && !b.hasSizes {
		b.options.Take(List{Entries: b.Entries})
		b.Entries = b.Entries[:0]
	}
}

// maxWarnings is the maximum number of warnings reported for a list.
const maxWarnings = 20

func (b *builder) warn(format string, args ...any) {
	if len(b.Warnings) > maxWarnings {
		return
	}
	text := fmt.Sprintf(format, args...)
	switch {
	case slices.Contains(b.Warnings, text):
	case len(b.Warnings) == maxWarnings:
		b.Warnings = append(b.Warnings, "additional fields are ignored")
	default:
		b.Warnings = append(b.Warnings, text)
	}
}

// reject records an entry's error if [Options.SkipInvalid] is set, and otherwise returns it.
func (b *builder) reject(line int, text string, err error) error {
	if !b.options.SkipInvalid {
		return err
	}
	if len(text) > maxEntry {
		text = fmt.Sprintf("%.200s...", text)
	}
	b.Invalid = append(b.Invalid, InvalidLine{line, err, text})
	return nil
}

// locate prefixes an error with its line or entry number.
func locate(err error, unit string, n int) error {
	if coded, ok := errors.AsType[*errcode.Error](err); ok {
		return errcode.Errorf(coded.Code, "%s %d: %s", unit, n, coded.Message)
	}
	return fmt.Errorf("%s %d: %w", unit, n, err)
}

// isSource reports whether s is a network URL. Such URLs are allowed as sources in every kind of list.
func isSource(s string) bool { return place.SchemeOf(s).OverNetwork() }

// onServer reports whether s is the URL of a file on a server.
func onServer(s string) bool { return place.SchemeOf(s).HasHost() }

// isWeb reports whether s is the URL of a web server.
func isWeb(s string) bool { return place.SchemeOf(s).TakesHTTPOptions() }
