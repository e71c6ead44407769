package manifest

import (
	"encoding/base64"
	"errors"
	"path"
	"slices"
	"strings"
	"sync/atomic"

	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// algorithmsBySize maps digest sizes in bytes to the supported algorithms.
var algorithmsBySize = map[int]string{16: "md5", 20: "sha1", 32: "sha256", 48: "sha384", 64: "sha512"}

func isSupported(algorithm string) bool {
	for _, name := range algorithmsBySize {
		if name == algorithm {
			return true
		}
	}
	return false
}

// isMissing reports whether a value is a common placeholder for an empty cell, such as "n/a".
func isMissing(value string) bool {
	return len(value) <= 4 && slices.Contains([]string{"", "-", ".", "na", "n/a", "#n/a", "nan", "null", "none", `\n`}, strings.ToLower(value))
}

// cutPrefix splits a value such as "sha256:HEX", "SHA-1=HEX" or "sha384-BASE64" into its algorithm and digest. The
// algorithm is "" if the value has no such prefix.
func cutPrefix(value string) (algorithm, digits string) {
	const longestName = len("blake2b-256")
	for i := min(len(value)-1, longestName); i > 0; i-- {
		if strings.ContainsRune(":=- ", rune(value[i])) {
			if name := algorithmOfPrefix(value[:i]); name != "" {
				return name, strings.TrimSpace(value[i+1:])
			}
		}
	}
	return "", value
}

// lastPrefix caches the last argument and result of algorithmOfPrefix, since values in a list tend to share a prefix.
var lastPrefix atomic.Pointer[[2]string]

// algorithmOfPrefix returns the digest algorithm that prefix names, or "" if prefix is anything other than an algorithm
// name.
func algorithmOfPrefix(prefix string) string {
	if last := lastPrefix.Load(); last != nil && last[0] == prefix {
		return last[1]
	}
	name, rest := cutAlgorithm(splitWords(prefix))
	if strings.TrimSpace(rest) != "" || strings.ContainsAny(prefix, ":=") {
		name = ""
	}
	lastPrefix.Store(&[2]string{prefix, name})
	return name
}

// base64Algorithm infers the algorithm from the length of a padded Base64 digest. It returns "" if none matches.
func base64Algorithm(text string) string {
	if !strings.HasSuffix(text, "=") {
		return ""
	}
	sum, err := base64.StdEncoding.DecodeString(strings.NewReplacer("-", "+", "_", "/").Replace(text))
	if err != nil {
		return ""
	}
	return algorithmsBySize[len(sum)]
}

const (
	hexDigits    = "0123456789abcdefABCDEF"
	alphanumeric = hexDigits + "ghijklmnopqrstuvwxyzGHIJKLMNOPQRSTUVWXYZ"
	// shortestDigest is the minimum length of a value that is treated as a truncated digest. An MD5 has 32 characters.
	shortestDigest = 30
)

// LooksLikeDigest reports whether a value appears to be a digest, even a truncated or mistyped one.
func LooksLikeDigest(value string) bool {
	if onServer(value) { // fast path
		return false
	}
	if algorithm, digits := cutPrefix(value); algorithm != "" {
		// Without ":" or "=", an algorithm prefix alone does not make the value a digest, because a file may be called
		// "md5-test" or "sha256 notes".
		explicit := strings.ContainsAny(value[:len(value)-len(digits)], ":=")
		looksEncoded := len(digits) >= 22 && strings.Trim(digits, alphanumeric+"+/=") == ""
		return explicit || looksEncoded
	}
	if base64Algorithm(value) != "" {
		return true
	}
	if len(value) < shortestDigest || strings.Trim(value, alphanumeric) != "" {
		return false
	}
	mistyped := 0
	for _, r := range value {
		if !strings.ContainsRune(hexDigits, r) {
			mistyped++
		}
	}
	hasTypo := mistyped <= 2 && algorithmsBySize[len(value)/2] != ""
	return mistyped == 0 || hasTypo
}

// isBlobName reports whether a value has the form "sha256-HEX", which content-addressed stores use
// for file names.
func isBlobName(value string) bool {
	name, digits, _ := strings.Cut(value, "-")
	return isSupported(name) && algorithmsBySize[len(digits)/2] == name && strings.Trim(digits, hexDigits) == ""
}

// errUnsupported is returned for an unsupported digest algorithm.
var errUnsupported = errors.New("algorithm must be sha256, sha512, sha384, sha1 or md5")

// readDigest parses one digest. algorithm comes from the field name and may be "".
func readDigest(algorithm, value string) (content.Checksum, error) {
	if own, digits := cutPrefix(value); own != "" {
		algorithm = own
		value = digits
	}
	if algorithm == "" {
		algorithm = base64Algorithm(value)
	}
	var sum content.Checksum
	var e *errcode.Error
	switch {
	case algorithm == "":
		sum, e = content.ReadChecksum(value)
	case isSupported(algorithm):
		sum, e = content.DecodeChecksum(algorithm, value)
	default:
		return sum, errUnsupported
	}
	if e != nil {
		return sum, errors.New(e.Message)
	}
	return sum, nil
}

// splitDigests splits a value that contains several digests, as in Subresource Integrity.
func splitDigests(value string) []string {
	values := strings.FieldsFunc(value, func(r rune) bool { return strings.ContainsRune(" ,;", r) })
	if len(values) < 2 || slices.ContainsFunc(values, func(v string) bool { return !LooksLikeDigest(v) || len(v) < 8 }) {
		return []string{value}
	}
	return values
}

// addDigest adds the digests in a field to an entry. If they use an unsupported algorithm and the entry has no other
// digest, it returns an error, because the user expects the content to be verified. There is no error if the field's
// name itself specifies the unsupported algorithm.
func (b *builder) addDigest(e *Entry, f field) error {
	if isMissing(f.value) {
		return nil
	}
	unsupported := false
	for _, value := range splitDigests(f.value) {
		sum, err := readDigest(f.algorithm, value)
		if errors.Is(err, errUnsupported) {
			unsupported = true
			continue
		}
		if err != nil {
			return errcode.Errorf(errcode.Checksum, "%s is not a valid checksum: %v", f, err)
		}
		all, conflict := e.Checksums.Add(sum)
		if conflict != nil {
			return conflict
		}
		e.Checksums = all
	}
	if !unsupported {
		return nil
	}
	mayBeSupported := f.algorithm == "" || isSupported(f.algorithm)
	if len(e.Checksums) == 0 && mayBeSupported {
		return errcode.Errorf(errcode.Checksum, "%s cannot be checked: %v", f, errUnsupported)
	}
	b.warn("%s is not checked: %v", f, errUnsupported)
	return nil
}

// warnIfDigest warns about an unused field that looks like a digest by its name or its value.
func (b *builder) warnIfDigest(f field) {
	if f.hasDigest() || LooksLikeDigest(f.value) {
		b.warn("%s looks like a checksum, but is not checked; put each file's checksum in its \"checksum\" field", f)
	}
}

// hasDigest reports whether f is a checksum field that is filled in.
func (f field) hasDigest() bool { return f.role == roleDigest && !isMissing(f.value) }

// archiveExtensions lists the files whose URL may end in a bare digest, as in conda's lists. In other URLs, such a
// fragment may be an anchor or a commit.
var archiveExtensions = []string{".conda", ".bz2", ".gz", ".tgz", ".xz", ".zst", ".tar", ".zip", ".whl", ".jar"}

// FragmentChecksums returns the digest in a web URL's fragment: "#sha256=HEX" as package indexes write it, or
// "#sha256:HEX" or a bare MD5 or SHA-256 as conda does. It fails with checksum.invalid if the digest is malformed.
func FragmentChecksums(url string) (content.Checksums, *errcode.Error) {
	file, fragment, _ := strings.Cut(url, "#")
	if fragment == "" || !isWeb(url) {
		return nil, nil
	}
	bare, _ := content.ReadChecksum(fragment)
	isUsual := bare.Algorithm == "md5" || bare.Algorithm == "sha256"
	if isUsual && slices.Contains(archiveExtensions, path.Ext(place.FileName(file))) {
		return content.Checksums{bare}, nil
	}
	for parameter := range strings.SplitSeq(fragment, "&") {
		if i := strings.IndexAny(parameter, "=:"); i >= 0 && isSupported(parameter[:i]) {
			sum, e := content.DecodeChecksum(parameter[:i], parameter[i+1:])
			if e != nil {
				return nil, errcode.Errorf(e.Code, "URL fragment is not a valid checksum: %s", e.Message)
			}
			return content.Checksums{sum}, nil
		}
	}
	return nil, nil
}
