package manifest

import (
	"bytes"
	"slices"
	"strings"

	"godwit/transfer/place"
)

func (b *builder) isURLColumn(label string) bool {
	return label != "" && strings.EqualFold(label, b.options.URLColumn)
}

// isChosen reports whether f is a non-empty value in the column that the user selected with [Options.URLColumn].
func isChosen(f field) bool { return f.chosen && !isMissing(f.value) }

// narrow reduces a row that lists several files to the file in the column selected with [Options.URLColumn]. It removes
// the other files' URLs and the fields that describe them, so that the selected file is not verified against another
// file's checksum or fetched from its mirror. chosen is the first field in the selected column.
func (b *builder) narrow(fields []field, chosen field) []field {
	// A field such as "md5" does not say which file it describes. Assume that it describes the file that would be
	// picked first if [Options.URLColumn] were not set.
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
		followsMain := f.isDigestCell() && f.column == main.column+1
		ofMain := main.isPlainURL() || followsMain
		if ofMain && f.hasDigest() && !hasOwnDigest {
			b.warn("%s is not checked: it applies to %s", f, main)
		}
		return ofMain
	})
}

// isSameFile reports whether the URL fields chosen and main refer to the same file. For example, the "url" field of a
// GitHub release asset points to metadata, but its "name" and "digest" fields describe the file at the download URL.
func isSameFile(chosen, main field, fields []field) bool {
	if main.chosen || chosen.alternative {
		return true
	}
	name := place.FileName(chosen.value)
	return slices.ContainsFunc(fields, func(f field) bool {
		namesMainFile := f.label == main.label || f.role == roleDest
		if !namesMainFile || f.chosen {
			return false
		}
		return f.value == name || place.FileName(f.value) == name
	})
}

// isSavedList reports whether a list looks like a saved list of failed downloads, as written by [Format]: it has no
// header row and contains only URLs and mirrors. The command that retries such a list still names the original list's
// URL column, so the missing column must not be an error.
func (p *lineParser) isSavedList(text []byte) bool {
	if len(p.columns) > 0 || strings.Trim(p.options.URLColumn, "0123456789") == "" { // a number means a position
		return false
	}
	for raw := range bytes.SplitSeq(text, newline) {
		if line := string(raw); !isComment(strings.TrimFunc(line, isBlank)) {
			return !slices.ContainsFunc(strings.Split(line, "\t"), func(cell string) bool { return !isSource(cell) && !p.isRemote(cell) })
		}
	}
	return true
}
