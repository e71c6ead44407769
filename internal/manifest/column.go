package manifest

import (
	"slices"
	"strings"

	"godwit/transfer/place"
)

func (b *builder) isURLColumn(label string) bool {
	return label != "" && strings.EqualFold(label, b.options.URLColumn)
}

// isChosen reports whether a field is in [Options.URLColumn] and has a value.
func isChosen(f field) bool { return f.chosen && !isMissing(f.value) }

// narrow removes URLs outside the chosen column from a row, along with the fields that describe them. Otherwise the
// chosen file would be verified against another file's checksum or fetched from its mirror. chosen is the first field
// in that column.
func (b *builder) narrow(fields []field, chosen field) []field {
	// Fields such as "md5" do not say which file they describe. Assume it is the file that would come first without
	// [Options.URLColumn].
	main := chosen
	isAmbiguous := func(f field) bool { return f.role == roleMirror || (f.subject == "" && f.role != roleOther) }
	if slices.ContainsFunc(fields, func(f field) bool { return !f.chosen && isAmbiguous(f) }) {
		if usual := b.usualSources(fields); len(usual) > 0 && !isSameFile(chosen, fields[usual[0]], fields) {
			main = fields[usual[0]]
		}
	}
	others := make([]string, 0, 16)
	for _, f := range fields {
		hasFiles := f.role == roleURL || (f.role == roleOther && isSource(f.value))
		if hasFiles && f.subject != "" && f.subject != chosen.subject && !slices.Contains(others, f.subject) {
			others = append(others, f.subject)
		}
	}
	isOwn := func(f field) bool { return f.subject != "" && f.subject == chosen.subject }
	hasOwnDigest := slices.ContainsFunc(fields, func(f field) bool { return f.role == roleDigest && isOwn(f) })
	return slices.DeleteFunc(fields, func(f field) bool {
		switch {
		case f.chosen:
			return !isChosen(f)
		case isMirror(f, chosen) && (isOwn(f) || place.FileName(f.value) == place.FileName(chosen.value)):
			return false
		case slices.Contains(others, f.subject):
			return true
		case isSource(f.value):
			return !main.chosen || f.role != roleMirror
		case main.chosen || f.subject != "":
			return false
		}
		ofMain := main.isPlainURL() || (f.role == roleDigest && !f.member && f.column == main.column+1)
		if ofMain && f.role == roleDigest && !hasOwnDigest && !isMissing(f.value) {
			b.warn("%s is not checked: it applies to %s", f, main)
		}
		return ofMain
	})
}

// isSameFile reports whether the fields chosen and main refer to the same file. For example, in a GitHub release, "url"
// points to the metadata of the file that "name" and "digest" describe.
func isSameFile(chosen, main field, fields []field) bool {
	if main.chosen || chosen.alternative {
		return true
	}
	name := place.FileName(chosen.value)
	return slices.ContainsFunc(fields, func(f field) bool {
		return (f.label == main.label || f.role == roleDest) && !f.chosen && (f.value == name || place.FileName(f.value) == name)
	})
}

// isSavedList reports whether a list without a header row contains only URLs and mirrors, as written by [Format]. A
// command that retries such a list still passes the original URL column option.
func (p *lineParser) isSavedList(lines []string) bool {
	if len(p.columns) > 0 || strings.Trim(p.options.URLColumn, "0123456789") == "" { // a number means a position
		return false
	}
	i := slices.IndexFunc(lines, func(line string) bool { return !isComment(strings.TrimFunc(line, isBlank)) })
	return i < 0 || !slices.ContainsFunc(strings.Split(lines[i], "\t"), func(cell string) bool {
		return !isSource(cell) && !p.isRemote(cell)
	})
}
