package manifest

import (
	"bytes"
	"cmp"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/url"
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"
	"unicode"

	"godwit/internal/lazyregexp"
	"godwit/transfer/place"
)

// lineParser reads a list that has one download per line.
type lineParser struct {
	*builder
	// separator is the cell delimiter.
	separator rune
	// columns holds the header row's cells, if there is one.
	columns []string
	// row is the line number of the most recent row. Subsequent option lines apply to that row.
	row int
	// session is set if the list is an aria2 session file.
	session bool
	// hiddenRow is the line number of the first comment that looks like a commented-out row.
	hiddenRow int
}

func (b *builder) parseLines(text []byte) error {
	p := lineParser{builder: b, separator: '\t'}
	text = withoutSignature(text)
	start := p.findHeading(text)
	if name := b.options.URLColumn; name != "" && !slices.ContainsFunc(p.columns, b.isURLColumn) {
		if !p.isSavedList(text) {
			return fmt.Errorf("list has no column %.60q", name)
		}
		b.options.URLColumn = ""
	}
	rowStart := 0
	for n := b.lines + bytes.Count(text[:start], newline) + 1; start < len(text); {
		line := p.nextRow(text[start:])
		invalid := p.line(n, string(line)) // a copy, so that no entry keeps the whole text in memory
		if p.row == n || p.row == 0 {
			rowStart = start
		}
		if invalid != nil {
			if err := p.rejectRow(n, string(text[rowStart:start+len(line)]), invalid); err != nil {
				return err
			}
		}
		n += bytes.Count(line, newline) + 1
		start += len(line) + 1
		b.lines = n - 1
	}
	if p.hiddenRow > 0 {
		p.warn("skipping rows that start with # as comments; the first is line %d; to download such a row, quote its first cell", p.hiddenRow)
	}
	return nil
}

var newline = []byte("\n")

// armor matches the PGP armor before and after a signed list.
var armor = lazyregexp.New(`(?s)^-----BEGIN PGP SIGNED MESSAGE-----.*?\n\n|\n-----BEGIN PGP SIGNATURE-----.*?-----END PGP SIGNATURE-----`)

// withoutSignature replaces PGP armor, which would otherwise be parsed as paths, with empty lines.
func withoutSignature(text []byte) []byte {
	if !bytes.HasPrefix(text, []byte("-----BEGIN PGP")) {
		return text
	}
	return armor().ReplaceAllFunc(text, func(lines []byte) []byte { return bytes.Repeat(newline, bytes.Count(lines, newline)) })
}

// rejectRow rejects the current row, which has the given text, because of an error on line n. If that line is one of
// the row's options, the entries already added for the row are removed, because they would be downloaded without their
// checksum or under the wrong name.
func (p *lineParser) rejectRow(n int, text string, err error) error {
	for p.rowIsValid() {
		p.Entries = p.Entries[:len(p.Entries)-1]
	}
	return p.reject(cmp.Or(p.row, n), text, locate(err, "line", n))
}

// rowIsValid reports whether the current row was accepted, that is, whether it produced the last entry.
func (p *lineParser) rowIsValid() bool {
	return len(p.Entries) > 0 && p.Entries[len(p.Entries)-1].Line == p.row
}

// nextRow returns the first line of text, or several lines if a quoted table cell contains line breaks. If the first
// line and a later one both look like rows, the quotes are probably stray ones, and the first line is returned alone.
func (p *lineParser) nextRow(text []byte) []byte {
	line, _, _ := bytes.Cut(text, newline)
	if len(p.columns) < 2 || bytes.Count(line, []byte(`"`))%2 == 0 || len(line) > maxEntry || isRemark(string(line)) {
		return line
	}
	r := csvReader(bytes.NewReader(text[:min(len(text), maxEntry)]), p.separator)
	if cells, err := r.Read(); err != nil || len(cells) != len(p.columns) {
		return line
	}
	row := bytes.TrimSuffix(text[:r.InputOffset()], newline)
	if cells, _ := p.split(string(line), p.separator); !p.hasURL(cells) {
		return row
	}
	later := row[len(line):]
	if p.separator != '\t' { // a note may list URLs, whereas a stray closing quote is part of a row
		later = row[bytes.LastIndexByte(row, '\n')+1:]
	}
	for inner := range bytes.Lines(later) {
		if cells, _ := p.split(string(inner), p.separator); len(cells) >= len(p.columns) && p.hasURL(cells) {
			return line
		}
	}
	return row
}

func csvReader(in io.Reader, separator rune) *csv.Reader {
	r := csv.NewReader(in)
	r.Comma = separator
	r.TrimLeadingSpace = separator != '\t'
	return r
}

// split returns a row's cells without their quotes. Scripts often do not escape quotes, so a row that is not valid CSV
// is accepted if the ends of its cells are clear. A quote is also literal wherever it would join cells of a tab-separated
// table, since most of those have no quoting. Along with an error, split returns the text between the separators.
func (p *lineParser) split(text string, separator rune) ([]string, error) {
	cells := strings.Split(text, string(separator))
	if !strings.Contains(text, `"`) {
		return trimCells(cells), nil
	}
	text = strings.TrimRight(text, " ")
	quoted, err := csvReader(strings.NewReader(text), separator).Read()
	joinsCells := separator == '\t' && len(quoted) < min(len(cells), len(p.columns))
	if err == nil && !joinsCells {
		return trimCells(quoted), nil
	}
	hasOpenQuote := slices.ContainsFunc(cells, leavesQuoteOpen)
	quoted = splitLazily(text, separator)
	fitsTable := len(quoted) == len(p.columns) || (len(p.columns) == 0 && hasOpenQuote)
	switch {
	case quoted != nil && (len(quoted) == len(cells) || fitsTable):
		return trimCells(quoted), nil
	case hasOpenQuote && separator != '\t':
		return cells, errors.New(`invalid quoting: enclose the whole cell in quotes, and write a quote inside it as ""`)
	}
	return trimCells(cells), nil
}

// splitLazily splits a row that has unescaped quotes. It returns nil if the last cell has no closing quote.
func splitLazily(text string, separator rune) []string {
	r := csvReader(strings.NewReader(text+"\n"), separator)
	r.LazyQuotes = true
	cells, err := r.Read()
	if err != nil || strings.HasSuffix(cells[len(cells)-1], "\n") {
		return nil
	}
	return cells
}

func leavesQuoteOpen(cell string) bool {
	return strings.HasPrefix(strings.TrimSpace(cell), `"`) && strings.Count(cell, `"`)%2 == 1
}

// hasURL reports whether a row has a URL in a column that can be a download source.
func (p *lineParser) hasURL(cells []string) bool {
	hasURLColumn := slices.ContainsFunc(p.columns, func(label string) bool { return p.nameOf(label).role == roleURL })
	for i, cell := range cells[:min(len(cells), len(p.columns))] {
		f := field{fieldName: p.nameOf(p.columns[i]), label: p.columns[i], value: cell}
		if hasURLColumn && f.role != roleURL {
			continue
		}
		mayBePath := f.role != roleOther && cell != "" && cell != f.label
		isPath := mayBePath && (p.base != nil || p.isRemote(cell))
		if f.isAddress() || isPath {
			return true
		}
	}
	return false
}

// isRemark reports whether text starts with one or more # followed by a space.
func isRemark(text string) bool {
	return strings.HasPrefix(text, "#") && strings.HasPrefix(strings.TrimLeft(text, "#"), " ")
}

// isRowWithHash reports whether line n is a data row whose first cell starts with #, such as an order number or "#N/A",
// rather than a comment. A line that may be a commented-out row is treated as a comment, and recorded for a warning.
func (p *lineParser) isRowWithHash(n int, text string) bool {
	if len(p.columns) < 2 || !strings.HasPrefix(strings.TrimLeftFunc(text, isBlank), "#") {
		return false
	}
	cells, _ := p.split(text, p.separator)
	first := p.nameOf(p.columns[0]).role
	fillsURLColumn := first == roleURL && !isMissing(cells[0])
	beginsWithURL := fillsURLColumn || strings.Contains(cells[0], "://")
	if beginsWithURL || len(cells) < 2 || !p.hasURL(cells) {
		return false
	}
	beginsWithName := first == roleDest && !isMissing(cells[0])
	if isRemark(cells[0]) || beginsWithName {
		p.hiddenRow = cmp.Or(p.hiddenRow, n)
		return false
	}
	return true
}

// isBlank reports whether r should be trimmed: any Unicode white space or a zero-width character.
func isBlank(r rune) bool {
	return unicode.IsSpace(r) || strings.ContainsRune("\u200B\u2060\uFEFF", r)
}

func isComment(trimmed string) bool {
	isCondaMarker := strings.TrimSpace(trimmed) == "@EXPLICIT"
	return strings.Trim(trimmed, ",;\t ") == "" || strings.HasPrefix(trimmed, "#") || isCondaMarker
}

func (p *lineParser) line(n int, text string) error {
	trimmed := strings.TrimFunc(text, isBlank)
	indented := !strings.HasPrefix(text, trimmed)
	if len(text) > maxEntry {
		if !indented || !isOption(trimmed) {
			p.row = n
		}
		return errOverlong("a line")
	}
	if isComment(trimmed) && !p.isRowWithHash(n, text) {
		return nil
	}
	if len(p.columns) > 0 && p.separator == '\t' && !isOption(trimmed) && strings.Count(text, "\t") == len(p.columns)-1 {
		return p.addRow(n, text) // a leading tab follows an empty cell
	}
	if !indented || startsWithURL(trimmed) {
		return p.addRow(n, trimmed)
	}
	return p.option(trimmed)
}

// maxCells limits the number of cells per row. Each takes about 100 bytes of memory.
const maxCells = 1 << 20

// joinedCells matches a line that is probably a row of several cells, such as URL,NAME. It looks for a comma or
// semicolon that precedes a second URL, follows a file extension, or appears in the query before a file name. Such a
// line cannot be split safely, because /a.js,b.js is also a valid URL path.
var joinedCells = sync.OnceValue(func() *regexp.Regexp {
	const extension = `\.[[:alpha:]][[:alnum:]]{0,6}`
	return regexp.MustCompile(`^[^?]*[,;] ?"?\w+://|^[^?]*` + extension + `[,;][^=?]*$|\?.*[,;][^=&]*` + extension + `"?$`)
})

// addRow adds the downloads of a row.
func (p *lineParser) addRow(n int, text string) error {
	p.row = n
	if fields := p.checksumFields(text); fields != nil {
		return p.add(n, fields)
	}
	if len(p.columns) == 0 && strings.Contains(text, "data/") { // bagRow is too slow to try on every line
		if row := bagRow().FindStringSubmatch(text); row != nil {
			return p.addBagRow(n, row[1], row[2], row[3])
		}
	}
	if source := unquoteValue(text); source != text && len(p.columns) == 0 && !strings.Contains(text, "\t") {
		return p.add(n, []field{{fieldName: fieldName{role: roleURL}, value: source, column: 1}})
	}
	cells, guessed, err := p.cells(text)
	if err != nil {
		return err
	}
	if len(cells) > maxCells {
		return fmt.Errorf("row must have at most %d cells", maxCells)
	}
	lacksColumns := len(p.columns) == 0 && (len(cells) == 1 || guessed)
	if lacksColumns && strings.ContainsAny(text, ",;") && joinedCells().MatchString(text) {
		p.warn("list has no header, so commas and semicolons are treated as part of the URL; " +
			"if they separate columns, add a header such as url,name")
	}
	if guessed && !slices.ContainsFunc(cells, LooksLikeDigest) {
		if err := p.checkGuessedName(cells[0], cells[1]); err != nil {
			return err
		}
	}
	return p.add(n, p.fields(cells))
}

// bagRow matches a line of a BagIt fetch.txt (RFC 8493): a URL, a size or "-", and a path in the payload folder.
var bagRow = lazyregexp.New(`^(\w+://\S+)[ \t]+([0-9]+|-)[ \t]+(?:\.?/)?(data/[^\t]+)$`)

// bagEscapes decodes the only characters that BagIt percent-encodes in paths.
var bagEscapes = strings.NewReplacer("%25", "%", "%0A", "\n", "%0a", "\n", "%0D", "\r", "%0d", "\r")

func (p *lineParser) addBagRow(n int, source, size, name string) error {
	if !strings.HasPrefix(path.Clean(name), "data/") {
		return errors.New("path must stay inside the bag's data folder")
	}
	return p.add(n, []field{
		{role: roleURL, value: source, column: 1},
		{role: roleSize, value: size, column: 2},
		{role: roleDest, value: bagEscapes.Replace(name), column: 3},
	})
}

// checksumFields parses a line in SHA256SUMS format, whose path is relative to the base URL. It returns nil for any
// other line. The path's folders are kept, unless they lead out of the destination.
func (p *lineParser) checksumFields(text string) []field {
	if digits, name, _ := strings.Cut(text, "\t"); LooksLikeDigest(digits) && name != "" {
		text = digits + " " + name
	}
	if p.base == nil || len(p.columns) > 0 {
		return nil
	}
	if !strings.Contains(text, " ") || strings.Contains(text, "\t") || strings.Contains(text, "://") {
		return nil
	}
	algorithm, digits, name := splitChecksumLine(text, "")
	if name == "" || !LooksLikeDigest(digits) {
		return nil
	}
	name = path.Clean(name)
	dest := ""
	if strings.Contains(name, "/") && fs.ValidPath(name) {
		dest = "./" + name // a colon must not make it the name of a remote
	}
	if !place.SchemeNamed(p.base.Scheme).HasBuckets() {
		name = (&url.URL{Path: name}).String() // a file name may contain % and #
	}
	return []field{
		{fieldName: fieldName{role: roleDigest, algorithm: algorithm}, value: digits, column: 1},
		{fieldName: fieldName{role: roleURL}, value: name, column: 2},
		{fieldName: fieldName{role: roleDest}, value: dest, column: 3},
	}
}

// checkGuessedName checks a line of the form "URL NAME", which could also be a single URL that contains a space. It
// warns if that is plausible. The rest of such a URL can even look like an absolute path, as in "/pub/Reports /a.pdf",
// so an absolute name is an error unless its top-level folder exists.
func (p *lineParser) checkGuessedName(source, name string) error {
	if !strings.Contains(source, "?") && strings.Contains(place.FileName(source), ".") {
		return nil
	}
	if below, isAbsolute := strings.CutPrefix(name, "/"); isAbsolute {
		if top, _, _ := strings.Cut(below, "/"); p.options.IsFolder == nil || !p.options.IsFolder("/"+top) {
			return errors.New("file name after the URL is outside the destination folder; " +
				"encode spaces in URLs as %20, or put a tab before the name")
		}
	}
	p.warn("using the word after the URL as the file name; encode spaces in URLs as %%20")
	return nil
}

func (p *lineParser) isRemote(name string) bool {
	return p.options.IsRemote != nil && p.options.IsRemote(name)
}

// startsWithURL reports whether text starts with a URL, ignoring quotes.
func startsWithURL(text string) bool { return isSource(strings.TrimLeft(text, `"'<“‘ `)) }

// findHeading parses the last header row before the first download, and returns the offset after it. Lines above the
// header are treated as a title.
func (p *lineParser) findHeading(text []byte) (end int) {
	previous := ""
	for n, start := 0, 0; n < maxTitleLines && start < len(text); n++ {
		raw, _, _ := bytes.Cut(text[start:], newline)
		if len(raw) > maxHeading {
			break
		}
		line := string(raw)
		next := min(start+len(line)+1, len(text))
		switch trimmed := strings.TrimFunc(line, isBlank); {
		case isComment(trimmed):
		case p.heading(line):
			end = next
		case hasAddress(trimmed):
			if end == 0 && (p.commentedHeading(previous, line) || p.unknownHeading(previous, line)) {
				return start
			}
			return end
		}
		previous = line
		start = next
	}
	return end
}

// commentedHeading parses a header row that starts with #, as in many archive indexes. It is used only if the next row
// has the same number of tab-separated cells.
func (p *lineParser) commentedHeading(comment, row string) bool {
	names, isComment := strings.CutPrefix(comment, "#")
	cells, _ := p.split(strings.TrimLeft(names, "# "), '\t')
	mayBeHeader := isComment && !strings.Contains(names, "://")
	fitsRow := len(cells) > 1 && len(cells) == strings.Count(row, "\t")+1
	if mayBeHeader && fitsRow && p.namesColumns(cells) {
		p.columns = cells
	}
	return len(p.columns) > 0
}

// unknownHeading parses a header row without any known column name, as in a sample sheet. It is used only if it cannot
// be a row with a relative URL, and the next row has the same number of cells, including a URL.
func (p *lineParser) unknownHeading(line, row string) bool {
	for _, separator := range separators {
		names, _ := p.split(line, separator)
		cells, _ := p.split(row, separator)
		fits := len(names) > 1 && len(names) == len(cells) && slices.ContainsFunc(cells, isSource)
		if fits && p.base == nil && !isComment(line) && !strings.Contains(line, ".") {
			p.separator = separator
			p.columns = names
		}
	}
	return len(p.columns) > 0
}

const (
	// maxTitleLines is how many lines are searched for a header row.
	maxTitleLines = 1000
	// maxHeading limits the size of a header row in bytes, because its cells are examined many times.
	maxHeading = 4 << 20
)

// hasAddress reports whether a line appears to contain a URL or path, that is, whether the first word of any cell has a
// slash.
func hasAddress(line string) bool {
	return slices.ContainsFunc(strings.FieldsFunc(line, func(r rune) bool { return strings.ContainsRune(separators, r) }), func(cell string) bool {
		word, _, _ := strings.Cut(strings.TrimLeft(cell, "-*• "), " ")
		return strings.Contains(word, "/")
	})
}

const separators = "\t,;|"

// heading parses column names from a line and reports whether it is a header row.
func (p *lineParser) heading(text string) bool {
	if separator, found := strings.CutPrefix(strings.ToLower(strings.TrimSpace(text)), "sep="); found && len(separator) == 1 {
		p.separator = rune(separator[0])
		return true
	}
	if strings.Contains(text, "://") {
		return false
	}
	var best []string
	for _, separator := range separators {
		if cells, _ := p.split(text, separator); len(cells) > len(best) && p.namesColumns(cells) {
			p.separator = separator
			p.columns = cells
			best = cells
		}
	}
	return best != nil
}

// namesColumns reports whether cells look like column names rather than paths.
func (p *lineParser) namesColumns(cells []string) bool {
	return slices.ContainsFunc(cells, p.isURLColumn) || slices.ContainsFunc(cells, func(cell string) bool {
		name := p.nameOf(cell)
		isKnown := name.role == roleURL || name.role == roleDigest
		if strings.ContainsAny(cell, "/.") || !isKnown {
			return false
		}
		isPlainURL := name.role == roleURL && name.subject == ""
		mayBeHeader := len(cells) > 1 && !strings.ContainsAny(cells[0], "/.")
		return isPlainURL || mayBeHeader
	})
}

func trimCells(cells []string) []string {
	for i, cell := range cells {
		cells[i] = unquote(strings.TrimFunc(cell, isBlank))
	}
	return cells
}

// unquote removes quotes and brackets around a URL or a name.
func unquote(s string) string {
	for _, marks := range [][2]string{{`"`, `"`}, {"'", "'"}, {"<", ">"}, {"“", "”"}, {"‘", "’"}} {
		if inner, found := strings.CutPrefix(s, marks[0]); found && strings.HasSuffix(inner, marks[1]) {
			return strings.TrimFunc(strings.TrimSuffix(inner, marks[1]), isBlank)
		}
	}
	return s
}

// cells splits a line into cells. URLs may contain commas and semicolons, so these are separators only if the header
// row or quoting shows that they are. guessed is true if the line was split at a space.
func (p *lineParser) cells(text string) (cells []string, guessed bool, err error) {
	separator := p.separator
	if len(p.columns) < 2 && strings.HasPrefix(text, `"`) && !strings.Contains(text, "\t") {
		for _, candidate := range ";," {
			if strings.Contains(text, `"`+string(candidate)) {
				separator = candidate
			}
		}
	}
	if words := strings.Fields(text); len(p.columns) == 0 && len(words) == 2 && areCells(words) {
		words[1] = unquote(words[1])
		return words, !strings.Contains(text, "\t"), nil
	}
	cells, err = p.split(text, separator)
	return cells, false, err
}

// areCells reports whether two space-separated words are separate cells: a URL and a digest in either order, or a URL
// and a name. Only web URLs may be followed by a name, because other URLs can contain spaces.
func areCells(words []string) bool {
	if slices.ContainsFunc(words, onServer) && slices.ContainsFunc(words, LooksLikeDigest) {
		return true
	}
	return isWeb(words[0]) && !isSource(words[1]) && !strings.HasPrefix(words[1], "#")
}

// fields assigns roles to a row's cells from the header row or, without one, from their values.
func (p *lineParser) fields(cells []string) []field {
	fields := make([]field, len(cells))
	for i, cell := range cells {
		f := field{value: cell, column: i + 1}
		switch {
		case i < len(p.columns):
			f.label = p.columns[i]
			f.fieldName = p.nameOf(p.columns[i])
		case onServer(cell):
			f.role = roleMirror
		case isBlobName(cell):
			f.role = roleDest
			p.warn("using %s as a file name; write checksums as ALGORITHM:HEX", f)
		case LooksLikeDigest(cell):
			f.role = roleDigest
		case i == 0 && (place.SchemeOf(cell).IsStore() || p.base != nil || !slices.ContainsFunc(cells, onServer)):
			f.role = roleURL
		default:
			f.role = roleDest
		}
		fields[i] = f
	}
	return fields
}

func isOption(text string) bool {
	key, _, found := strings.Cut(text, "=")
	return found && strings.Trim(key, "abcdefghijklmnopqrstuvwxyz-") == "" && !strings.Contains(text, "\t")
}

// option applies an aria2-style option line to the last entry.
func (p *lineParser) option(text string) error {
	if p.row == 0 {
		return errors.New("option appears before the first URL")
	}
	if !p.rowIsValid() {
		if last := len(p.Invalid) - 1; last >= 0 && p.Invalid[last].Line == p.row {
			p.Invalid[last].Text += "\n  " + text
		}
		return nil
	}
	e := &p.Entries[len(p.Entries)-1]
	key, value, found := strings.Cut(text, "=")
	if !found {
		return errors.New("invalid option: expected name=value")
	}
	value = unquoteValue(value)
	switch key {
	case "out":
		e.Dest = value
	case "dir":
		e.Dir = value
	case "checksum":
		return p.addDigest(e, field{label: key, value: value, member: true})
	case "header":
		e.Headers = append(e.Headers, value)
	case "referer":
		e.Headers = append(e.Headers, "Referer: "+value)
	case "user-agent":
		e.Headers = append(e.Headers, "User-Agent: "+value)
	case "size":
		p.addSize(e, field{label: key, value: value, member: true})
	case "gid":
		p.session = true
	default:
		if !p.session {
			return fmt.Errorf("unknown option %.40q; use out, dir, checksum, size, header, referer or user-agent", key)
		}
		p.warn("ignoring aria2 option %.40q", key) // aria2 saves all its options in a session file
	}
	return nil
}
