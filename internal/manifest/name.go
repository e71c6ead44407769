package manifest

import (
	"slices"
	"strings"
	"unicode"

	"godwit/internal/lazyregexp"
)

// role is the purpose of a field in a download entry.
type role uint8

const (
	roleOther role = iota
	roleURL
	roleMirror
	roleDest
	roleDigest
	// roleAlgorithm marks a field such as "checksum_type" that names the digest algorithm of another field.
	roleAlgorithm
	roleSize
	// roleOption marks a field that has the name of an option. Such a field cannot set the option; only an indented
	// line can.
	roleOption
)

// fieldName is a parsed column or JSON member name.
type fieldName struct {
	// subject is the part of the name that identifies which file the field describes, such as "fastq" in "FASTQ_MD5".
	// It is "" for names such as "md5sum" and "file_md5".
	subject string
	// algorithm is the digest algorithm in the name, "" for none. It may be unsupported.
	algorithm string
	role      role
	// chosen is set for the field selected by [Options.URLColumn]. alternative is set if that field's name, such as
	// "mirror" or "download_url", suggests that it is another URL for the row's main file.
	chosen, alternative bool
}

// Keywords that are recognized in field names, in lower case.
var (
	urlNames    = []string{"source", "download", "address"}
	destNames   = []string{"name", "file", "file name", "dest", "destination", "out", "output", "path", "target"}
	optionNames = []string{"dir", "header", "headers", "referer", "user agent"}

	urlWords       = []string{"url", "urls", "uri", "link", "links", "href", "ftp", "http", "https", "s3"}
	mirrorWords    = []string{"mirror", "mirrors", "backup", "fallback", "alt", "alternate", "alternative"}
	digestWords    = []string{"checksum", "checksums", "hash", "hashes", "digest", "digests", "shasum", "integrity", "sri"}
	algorithmWords = []string{"type", "algorithm", "algo", "alg", "method", "function", "name"}
	sizeWords      = []string{"size", "bytes"}
	// neutralWords are words in a field name that do not indicate which file the field describes.
	neutralWords = []string{
		"file", "download", "source", "content", "data", "object", "asset", "artifact", "of", "the", "in",
		"check", "sum", "sums", "value", "hex", "base64", "b64", "expected", "computed", "supplied",
		"meta", "metadata", "info", "properties", "attributes", "verification", "dist", "lfs",
	}
)

var (
	// algorithmName matches the name of a digest algorithm in a string of space-separated words.
	algorithmName = lazyregexp.New(`sha ?3 ?(?:224|256|384|512)|sha ?512 ?(?:224|256)|sha ?(?:2 )?(?:224|256|384|512|1)|md ?5|` +
		`\b(?:md[24]|blake ?[23][bs]?(?: ?\d{3})?|b[23]sum|cksum|crc ?(?:32 ?c?|64 ?(?:nvme)?)?|adler ?32|xxh(?:ash)?\d*|` +
		`(?:ripemd|rmd) ?\d+|whirlpool|streebog ?\d*|sm3|ed2k|btih|e ?tag)\b`)
	// joinedWords matches two words that are usually written as one.
	joinedWords = lazyregexp.New(`\b(file|download|url|link|mirror)(hash|checksum|digest|size|name|url|\d+)\b`)
)

// splitWords returns the words of a label in lower case, separated by single spaces.
func splitWords(label string) string {
	var b strings.Builder
	previous := ' '
	for _, r := range label {
		switch {
		case !unicode.IsLetter(r) && !unicode.IsDigit(r):
			r = ' '
		case unicode.IsUpper(r) && (unicode.IsLower(previous) || (unicode.IsDigit(previous) && r != 'B')): // BLAKE2B
			b.WriteByte(' ')
		}
		b.WriteRune(unicode.ToLower(r))
		previous = r
	}
	return joinedWords().ReplaceAllString(strings.Join(strings.Fields(b.String()), " "), "$1 $2")
}

// cutAlgorithm extracts the algorithm name from words, or "" if there is none, and returns the remaining words.
func cutAlgorithm(words string) (algorithm, rest string) {
	at := algorithmName().FindStringIndex(words)
	if at == nil {
		return "", words
	}
	algorithm = strings.NewReplacer("sha2 ", "sha", "sha 2 ", "sha", " ", "").Replace(words[at[0]:at[1]])
	return algorithm, words[:at[0]] + " " + words[at[1]:]
}

func (b *builder) nameOf(label string) fieldName {
	name, known := b.names[label]
	if !known {
		name = parseName(label)
		if b.isURLColumn(label) {
			name.alternative = name.role == roleMirror || promisesFile(label)
			name.role = roleURL
			name.chosen = true
		}
		b.names[label] = name
	}
	return name
}

// promisesFile reports whether a label such as "download_url" suggests a direct link to the file.
func promisesFile(label string) bool { return strings.Contains(strings.ToLower(label), "download") }

// parseName interprets a column name or JSON member path.
func parseName(label string) fieldName {
	text := splitWords(label)
	algorithm, rest := cutAlgorithm(text)
	words := strings.Fields(rest)
	has := func(set []string) bool {
		return slices.ContainsFunc(words, func(w string) bool { return slices.Contains(set, w) })
	}
	named := func(r role, own ...[]string) fieldName {
		known := slices.Concat(append(own, neutralWords)...)
		subject := slices.DeleteFunc(slices.Clone(words), func(w string) bool { return slices.Contains(known, w) })
		return fieldName{role: r, subject: strings.Join(subject, " "), algorithm: algorithm}
	}
	isDigest := algorithm != "" || has(digestWords)
	switch {
	case slices.Contains(urlNames, text):
		return fieldName{role: roleURL}
	case slices.Contains(destNames, text):
		return fieldName{role: roleDest}
	case slices.Contains(optionNames, text), strings.HasPrefix(text, "headers "):
		return fieldName{role: roleOption}
	case algorithm == "" && has(algorithmWords) && (isDigest || strings.HasPrefix(text, "alg")):
		return named(roleAlgorithm, digestWords, algorithmWords)
	case isDigest && strings.HasSuffix(text, " file") && !strings.Contains(text, " of "):
		return fieldName{role: roleDigest, subject: text, algorithm: algorithm} // the name of a checksum file
	case isDigest:
		return named(roleDigest, digestWords)
	case has(mirrorWords):
		return named(roleMirror, mirrorWords, urlWords)
	case has(urlWords):
		return named(roleURL, urlWords)
	case text == "content length":
		return fieldName{role: roleSize}
	case has(sizeWords):
		return named(roleSize, sizeWords)
	}
	return named(roleOther)
}
