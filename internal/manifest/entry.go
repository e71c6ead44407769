package manifest

import (
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// field is a table cell or a value in a JSON entry.
type field struct {
	fieldName
	// label is the column name or JSON member path, or "" for an unnamed column.
	label, value string
	// column is the position of a cell, or of a value in a JSON array, counted from 1.
	column int
	// member is set if the field is a JSON member rather than a table cell.
	member bool
	// object identifies the nested JSON object that contains the field. It is 0 for the entry's top-level object.
	object int32
	// item identifies the array elements that the field is nested in, as a dotted path such as "1.4.". Fields in
	// different elements of an array describe different files.
	item string
}

// String returns a description of the field for use in messages.
func (f field) String() string {
	switch {
	case f.member:
		return fmt.Sprintf("field %.60q", f.label)
	case f.label == "":
		return fmt.Sprintf("column %d", f.column)
	}
	return fmt.Sprintf("column %.60q", f.label)
}

// isPlainURL reports whether the field's name marks it as the entry's URL.
func (f field) isPlainURL() bool { return f.role == roleURL && f.subject == "" }

// isDigestCell reports whether the field is a table cell that holds a digest.
func (f field) isDigestCell() bool { return f.role == roleDigest && !f.member }

// isBeside reports whether two fields may describe the same file. Fields that belong to different elements of an array
// never do.
func (f field) isBeside(other field) bool {
	return strings.HasPrefix(f.item, other.item) || strings.HasPrefix(other.item, f.item)
}

// file holds the download entries produced by one field of a row. There is usually one, but there may be several if the
// field contains URLs separated by semicolons.
type file struct {
	// source is the index of the field that contains the URL.
	source  int
	subject string
	entries []Entry
}

// add adds the entries from a line or JSON object. Tables from data archives may list several files per row, each with
// its own columns.
func (b *builder) add(n int, fields []field) error {
	b.handOver()
	chosen := slices.IndexFunc(fields, isChosen)
	if chosen >= 0 {
		b.hasChosen = true
		fields = b.narrow(fields, fields[chosen])
	} else if b.options.URLColumn != "" || hasNoFiles(fields) {
		if !b.hasSkipped {
			b.warn("skipping rows without a URL in %.60s; the first is line %d", cmp.Or(b.options.URLColumn, "any column"), n)
		}
		b.hasSkipped = true
		return nil
	}
	nameAlgorithms(fields)
	files, err := b.findFiles(n, fields)
	if err != nil {
		return err
	}
	// Make two passes, leaving digests with an unsupported algorithm for the second. Whether those are an error depends
	// on whether the entry has another digest.
	for _, late := range []bool{false, true} {
		for i, f := range fields {
			_, isFile := slices.BinarySearchFunc(files, i, func(x file, i int) int { return x.source - i })
			if isFile || f.value == "" || hasUnsupportedPrefix(f) != late {
				continue
			}
			if err := b.use(files, fields, f); err != nil {
				return err
			}
		}
	}
	for _, x := range files {
		b.Entries = append(b.Entries, x.entries...)
	}
	return nil
}

// hasNoFiles reports whether a row from a data archive lists no files, because columns such as "fastq_ftp" and
// "fastq_md5" are all empty.
func hasNoFiles(fields []field) bool {
	return slices.ContainsFunc(fields, func(f field) bool { return f.role == roleURL }) && !slices.ContainsFunc(fields, func(f field) bool {
		if f.member || f.isPlainURL() {
			return true
		}
		describesFile := f.role != roleOther || strings.Contains(f.value, "/")
		return describesFile && !isMissing(f.value)
	})
}

func hasUnsupportedPrefix(f field) bool {
	if f.role != roleDigest {
		return false
	}
	algorithm, _ := cutPrefix(f.value)
	return algorithm != "" && !isSupported(algorithm)
}

// nameAlgorithms applies the algorithm from a field such as "checksum_type" to the matching digest fields.
func nameAlgorithms(fields []field) {
	for _, naming := range fields {
		if naming.role != roleAlgorithm {
			continue
		}
		algorithm, _ := cutAlgorithm(splitWords(naming.value))
		for i, f := range fields {
			needsAlgorithm := f.role == roleDigest && f.algorithm == ""
			inScope := f.object == naming.object || naming.object == 0
			if needsAlgorithm && inScope && f.subject == naming.subject {
				fields[i].algorithm = algorithm
			}
		}
	}
}

// findFiles returns the files of a row.
func (b *builder) findFiles(n int, fields []field) ([]file, error) {
	var files []file
	for _, i := range b.findSources(fields) {
		f := fields[i]
		x := file{source: i, subject: f.subject}
		for _, source := range splitSources(f, fields) {
			if hasURLAfterQuery(source) {
				b.warn("treating a URL after a semicolon as part of the query string; if it is a separate file, put it on its own row")
			}
			e := Entry{Line: n, URL: b.resolve(source)}
			if f.member && !isSource(e.URL) {
				return nil, errors.New("missing URL")
			}
			var invalid *errcode.Error
			if e.Checksums, invalid = FragmentChecksums(e.URL); invalid != nil {
				return nil, invalid
			}
			x.entries = append(x.entries, e)
		}
		if len(files) == 0 || !isFurtherURL(f, fields[files[0].source], fields) {
			files = append(files, x)
		}
	}
	if len(files) == 0 {
		return nil, errors.New("missing URL")
	}
	return files, nil
}

// isFurtherURL reports whether f is a mirror of first rather than a separate file. For URLs in the same JSON array, as
// in the lists used by build tools, the file names must match. If they do, f is a mirror if one checksum covers the
// whole array, or if the URLs are on different servers and have no checksums, names or sizes of their own.
func isFurtherURL(f, first field, fields []field) bool {
	if !f.member || f.label != first.label {
		return isMirror(f, first)
	}
	if f.item != first.item || !isMirror(f, first) {
		return false
	}
	oneFile := place.OriginOf(f.value) != place.OriginOf(first.value)
	for _, d := range fields {
		switch {
		case d.subject != f.subject || !d.isBeside(f) || isMissing(d.value):
		case d.role == roleDigest && d.column == 0:
			return true
		case d.column > 0 && d.hasRole(roleDigest, roleDest, roleSize):
			oneFile = false
		}
	}
	return oneFile
}

// findSources returns the indexes of the fields that name files, in ascending order.
func (b *builder) findSources(fields []field) []int {
	if b.options.URLColumn == "" {
		return b.usualSources(fields)
	}
	return withSiblings(fields, slices.IndexFunc(fields, isChosen))
}

// withSiblings returns the indexes of the URL field i and of the later fields that belong with it: other values of the
// same JSON member, and other fields in [Options.URLColumn].
func withSiblings(fields []field, i int) []int {
	found := []int{i}
	for n := i + 1; n < len(fields); n++ {
		if f := fields[n]; f.chosen || (f.member && f.label == fields[i].label && !isMissing(f.value)) {
			found = append(found, n)
		}
	}
	return found
}

// usualSources returns the indexes of the fields that hold the URLs to download if the user has not selected a column
// with [Options.URLColumn]. If a field is named "url" or something similar, all other fields are ignored.
func (b *builder) usualSources(fields []field) []int {
	// Try the rules in order and use the first one that matches a field.
	for _, rule := range []func(f field) bool{
		func(f field) bool { return strings.EqualFold(f.label, "url") && isSource(f.value) },
		func(f field) bool { return f.isPlainURL() && f.isAddress() },
		func(f field) bool { return f.isPlainURL() && f.value != "" && (b.base != nil || f.label == "") },
	} {
		if i := slices.IndexFunc(fields, rule); i >= 0 {
			return withSiblings(fields, i)
		}
	}
	var found []int
	if !slices.ContainsFunc(fields, func(f field) bool { return f.isPlainURL() && f.value == "" }) {
		hasURLColumn := slices.ContainsFunc(fields, func(f field) bool { return f.role == roleURL })
		for i, f := range fields {
			named := f.role == roleURL && f.isAddress()
			served := f.hasRole(roleOther, roleDest) && onServer(f.value)
			inBucket := f.role == roleOther && isSource(f.value) && !hasURLColumn
			if named || (!f.member && (served || inBucket)) {
				found = append(found, i)
			}
		}
	}
	for _, rule := range []func(f field) bool{
		func(f field) bool { return f.role == roleMirror && onServer(f.value) },
		func(f field) bool { return f.isPlainURL() && f.value != "" },
		func(f field) bool { return f.role == roleDest && f.value != "" && b.base != nil },
	} {
		if i := slices.IndexFunc(fields, rule); i >= 0 && found == nil {
			return []int{i}
		}
	}
	return found
}

// isHostPath reports whether a field such as "fastq_ftp" has an FTP URL without a scheme.
func isHostPath(f field) bool {
	host, _, found := strings.Cut(f.value, "/")
	return found && strings.Contains(strings.Trim(host, "."), ".") && strings.HasSuffix(strings.ToLower(f.label), "ftp")
}

// isAddress reports whether the value locates a source, with or without a scheme.
func (f field) isAddress() bool { return isSource(f.value) || isHostPath(f) }

// hasSourceURL reports whether f is a URL field that holds a source.
func (f field) hasSourceURL() bool { return f.role == roleURL && isSource(f.value) }

func (f field) hasRole(roles ...role) bool { return slices.Contains(roles, f.role) }

// splitSources returns the URLs in a field. Since a URL may contain semicolons, they are treated as separators only if
// the field has no scheme, is the chosen column, or has as many values as a digest field.
func splitSources(f field, fields []field) []string {
	sources := strings.Split(f.value, ";")
	if isHostPath(f) {
		for i := range sources {
			sources[i] = "ftp://" + sources[i]
		}
		return sources
	}
	paired := func(d field) bool { return d.role == roleDigest && strings.Count(d.value, ";") == len(sources)-1 }
	areURLs := !slices.ContainsFunc(sources, func(s string) bool { return !isSource(s) })
	if len(sources) == 1 || (areURLs && (f.chosen || slices.ContainsFunc(fields, paired))) {
		return sources
	}
	return []string{f.value}
}

// hasURLAfterQuery reports whether source may be two URLs joined by a semicolon. A server would ignore the second as an
// unknown query parameter and send the first file.
func hasURLAfterQuery(source string) bool {
	_, query, _ := strings.Cut(source, "?")
	_, rest, found := strings.Cut(query, ";")
	return found && slices.ContainsFunc(strings.Split(rest, ";"), startsWithURL)
}

// resolve makes a relative URL absolute if there is a base.
func (b *builder) resolve(source string) string {
	if b.base == nil || strings.Contains(source, "://") {
		return source
	}
	if base := b.base.String(); place.SchemeOf(base).HasBuckets() { // keys are not percent-encoded
		return b.base.Scheme + "://" + b.base.Host + strings.TrimSuffix(b.base.Path, "/") + "/" + strings.TrimPrefix(source, "/")
	}
	if b.baseHasName && !strings.HasPrefix(source, "/") {
		b.baseHasName = false // one warning is enough
		b.warn("base URL does not end in a slash, so relative URLs replace its last segment; if that segment is a folder, add a slash")
	}
	reference, err := url.Parse(source)
	if err != nil || reference.Scheme != "" {
		reference = &url.URL{Path: source}
	}
	return b.base.ResolveReference(reference).String()
}

// isMirror reports whether f holds an alternative URL for the same file as source. Other links, such as to a home page
// or license, must not be used as a fallback when the source fails.
func isMirror(f, source field) bool {
	switch {
	case !onServer(f.value):
		return false
	case f.role == roleMirror, !f.member && f.label == source.label, !f.member && f.label == "":
		return true
	}
	return f.role == roleURL && strings.Trim(f.subject, "0123456789") == "" && place.FileName(f.value) == place.FileName(source.value)
}

// use applies an additional field of a row, such as a checksum, size, name or mirror, to the file that it describes. It
// warns if the field looks relevant but cannot be used.
func (b *builder) use(files []file, fields []field, f field) error {
	entries := entriesOf(files, fields, f)
	switch {
	case isMirror(f, fields[files[0].source]) && (entries != nil || len(files) == 1 || !f.member):
		e := &files[0].entries[0]
		if entries != nil {
			e = &entries[0]
		}
		e.Mirrors = append(e.Mirrors, f.value)
		// Warn if a mirror looks more like a download link than the source does. In a GitHub folder listing, for
		// example, "url" ends in the file's name but points to its metadata.
		if f.role == roleURL && promisesFile(f.label) && !promisesFile(fields[files[0].source].label) && b.options.URLColumn == "" {
			b.warn("%s is used only as a mirror; to download its URLs, pass --url-column %.60q", f, f.label)
		}
		if first := fields[files[0].source]; f.label == "" && first.label != "" && place.FileName(f.value) != place.FileName(e.URL) {
			b.warn("%s has no header, so its URLs are used only as mirrors; if they are separate files, put each on its own row", f)
		}
	case f.hasRole(roleDigest, roleSize) && entries != nil:
		return b.describe(entries, f)
	case f.isUnusedURL():
		b.warnOfURLs(f)
	case f.role == roleDest && len(entries) == 1:
		return b.name(&entries[0], fields, f)
	case f.role == roleDest, f.role == roleOption, f.role == roleMirror && f.subject == "" && !isMissing(f.value):
		b.warn("%s is ignored", f)
	default:
		b.warnIfDigest(f)
	}
	return nil
}

// isUnusedURL reports whether a field that is not used as a source or mirror contains a URL that may have been intended
// as one.
func (f field) isUnusedURL() bool {
	switch f.role {
	case roleDigest, roleOption:
		return false
	case roleDest: // a destination may be in a bucket
		isName := f.member && strings.EqualFold(f.label, "name")
		return onServer(f.value) && !isName
	}
	return onServer(f.value) || f.hasSourceURL()
}

func (b *builder) warnOfURLs(f field) {
	b.warn("ignoring URLs in %s; select the URLs to download with --url-column, or rename the column to \"mirror\"", f)
}

// entriesOf returns the entries that a field describes, or nil if that is ambiguous.
func entriesOf(files []file, fields []field, f field) []Entry {
	if f.subject == "" && !slices.ContainsFunc(files, func(x file) bool { return x.subject == "" }) {
		if len(files) == 1 || (f.isDigestCell() && fields[files[0].source].column == f.column-1) {
			return files[0].entries // the only file, or the one right before this column
		}
	}
	var found *file
	for i, x := range files {
		source := &fields[x.source]
		switch {
		case f.isDigestCell() && strings.HasSuffix(x.subject, " "+f.subject): // md5_1 and fastq_1
			return x.entries
		case x.subject != f.subject || !f.isBeside(*source):
		case !f.member, f.role != roleMirror && f.column > 0 && f.column == source.column: // parallel arrays
			return x.entries
		case found == nil:
			found = &files[i]
		case fields[found.source].label == source.label && f.column == 0:
			return nil // one value for several URLs
		}
	}
	if found == nil || (f.column > 0 && len(files) > 1 && fields[found.source].column > 0) {
		return nil
	}
	return found.entries
}

// describe sets the checksum or size of the entries from a field. If there are several entries, the field must have one
// semicolon-separated value for each.
func (b *builder) describe(entries []Entry, f field) error {
	values := []string{f.value}
	if len(entries) > 1 && !isMissing(f.value) {
		if values = strings.Split(f.value, ";"); len(values) != len(entries) {
			return fmt.Errorf("%s has %d values for %d URLs", f, len(values), len(entries))
		}
	}
	for i, value := range values {
		f.value = value
		if f.role == roleSize {
			b.addSize(&entries[i], f)
		} else if err := b.addDigest(&entries[i], f); err != nil {
			return err
		}
	}
	return nil
}

func (b *builder) addSize(e *Entry, f field) {
	size, err := strconv.ParseInt(strings.TrimSuffix(f.value, ".0"), 10, 64)
	switch {
	case isMissing(f.value):
	case err != nil:
		b.unreadableSize = true
		b.warn("sizes are not checked: %s must be a whole number of bytes in every entry", f)
	default:
		b.hasSizes = true
		e.Size = cmp.Or(max(0, size), e.Size)
	}
}

// name sets the destination of an entry. In JSON, only the member "name" sets the destination, and
// the value cannot include folders.
func (b *builder) name(e *Entry, fields []field, f field) error {
	isName := func(f field) bool { return strings.EqualFold(f.label, "name") && f.value != "" }
	switch {
	case !f.member && e.Dest != "":
		return errors.New("entry has two destinations")
	case !f.member:
		e.Dest = f.value
	case isName(f):
		e.Dest = place.SafeName(f.value)
	case !slices.ContainsFunc(fields, isName) && f.value != place.FileName(e.URL):
		b.warn("%s is ignored; put the file name in \"name\"", f)
	}
	return nil
}
