// Package manifest parses download lists: plain URL lists, tables exported from spreadsheets and data archives,
// Metalink documents, JSON, and Windows ContentPrefetcher XML.
package manifest

import (
	"bytes"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"godwit/internal/textfile"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// Entry is one download of a list. Missing texts are "".
type Entry struct {
	// Line is where the entry begins, counted from 1; in a document, the number of the entry.
	Line int
	// URL and Mirrors have the same content.
	URL     string
	Mirrors []string
	// Dest is the name or location of the result, Dir the folder that it is relative to.
	Dest, Dir string
	// Checksums are all digests that the list has for the content.
	Checksums content.Checksums
	Headers   []string
	// Size is in bytes, 0 if it is not known.
	Size int64
}

// List is the content of a list.
type List struct {
	Entries []Entry
	// Warnings has one message for each field that is ignored although the list's author may expect
	// it to be used. The messages do not contain the values of fields.
	Warnings []string
	// Metalink reports whether the list is a Metalink document.
	Metalink bool
	// Invalid has the lines that were skipped because of [Options.SkipInvalid].
	Invalid []InvalidLine
}

// InvalidLine is an entry that cannot be read. Err names the line with the mistake.
type InvalidLine struct {
	Line int
	Err  error
	// Text is the entry with its options, as the list has it.
	Text string
}

// Options say how a list is read.
type Options struct {
	// Base is the URL that relative URLs are resolved against, "" for none.
	Base string
	// MaxBytes bounds the text that [Read] reads, and that of a compressed list.
	MaxBytes int64
	// URLColumn is the only column or JSON member whose URLs are downloaded, in any case. If it is "", the names
	// and values decide.
	URLColumn string
	// SkipInvalid continues after a line or a JSON entry that cannot be read.
	SkipInvalid bool
	// IsRemote, if not nil, reports whether a destination has the form REMOTE:PATH.
	IsRemote func(name string) bool
	// IsFolder, if not nil, reports whether a local folder exists.
	IsFolder func(path string) bool
	// Take, if not nil, receives the first entries of a long list in parts, so that they need not be in memory
	// together. [Parse] then returns only the rest. Take may change a part, but must not keep it.
	Take func(part List)
}

// Parse reads a list in UTF-8 or UTF-16, which may be compressed with gzip. Documents are recognized
// by their beginning; everything else is read line by line. A line has a URL and, after tabs, a
// destination, checksums or mirrors; indented lines below it are options in the syntax of aria2.
// Tables have a heading or quotes, and may then use commas or semicolons. Empty lines are skipped, and so
// are lines that begin with #, unless they are rows of a table.
//
// Errors name the line and the field, but no value except a checksum. An error in a checksum is an
// [errcode.Error].
func Parse(saved []byte, o Options) (List, error) {
	text, err := decode(saved, o)
	if err != nil {
		return List{}, err
	}
	b := &builder{options: o, names: map[string]fieldName{}}
	if o.Base != "" {
		if b.base, err = url.Parse(o.Base); err != nil || !isSource(o.Base) {
			return List{}, errors.New("invalid base URL")
		}
		b.baseHasName = b.base.Path != "" && !strings.HasSuffix(b.base.Path, "/")
	}
	switch {
	case LooksLikeMetalink(text):
		err = b.parseMetalink(text)
	case looksLikePrefetchList(text):
		err = b.parsePrefetchList(text)
	case looksLikeJSON(withoutComments(text)):
		err = b.parseJSON(text)
	case looksLikeHTML(text):
		err = errors.New("list is a web page; to download the files on an index page, use get -r")
	default:
		err = b.parseLines(text)
	}
	if err != nil {
		return List{}, err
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

func isCompressed(saved []byte) bool { return bytes.HasPrefix(saved, []byte("\x1f\x8b")) }

// decode returns the text of a saved list.
func decode(saved []byte, o Options) (_ []byte, err error) {
	if isCompressed(saved) {
		if saved, err = Read(bytes.NewReader(saved), 0, o, func() error { return nil }); err != nil {
			return nil, err
		}
	}
	return textfile.Decode(saved)
}

// builder collects the entries and warnings of a list.
type builder struct {
	List
	options Options
	base    *url.URL
	// names caches [parseName].
	names map[string]fieldName
	// unreadableSize is set if a size in the list is not a plain number of bytes. The other sizes
	// may then not be in bytes either.
	unreadableSize bool
	// hasSizes is set if an entry has a size, which is not final until the end of the list.
	hasSizes bool
	// hasSkipped is set after a row without files, and hasChosen after one with a URL in [Options.URLColumn].
	hasSkipped, hasChosen bool
	// baseHasName is set until a relative URL has replaced the last segment of the base.
	baseHasName bool
}

// partSize is the number of entries that [Options.Take] receives at a time, at least.
const partSize = 1024

// handOver passes the entries to [Options.Take] if they are enough. They must not get further options.
func (b *builder) handOver() {
	if b.options.Take != nil && len(b.Entries) >= partSize && !b.hasSizes {
		b.options.Take(List{Entries: b.Entries})
		b.Entries = b.Entries[:0]
	}
}

// maxWarnings bounds the number of warnings of a list.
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

// reject records the error of an entry if such entries are skipped, and otherwise returns it.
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

// locate prefixes an error with the line or entry that it concerns.
func locate(err error, unit string, n int) error {
	if coded, ok := errors.AsType[*errcode.Error](err); ok {
		return errcode.Errorf(coded.Code, "%s %d: %s", unit, n, coded.Message)
	}
	return fmt.Errorf("%s %d: %w", unit, n, err)
}

// isSource reports whether a text is a URL that any list may name.
func isSource(s string) bool { return place.SchemeOf(s).OverNetwork() }

// onServer reports whether a text is the URL of a file on a server.
func onServer(s string) bool { return place.SchemeOf(s).HasHost() }

// isWeb reports whether a text is the URL of a web server.
func isWeb(s string) bool { return place.SchemeOf(s).TakesHTTPOptions() }
