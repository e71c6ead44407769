package content

import (
	"encoding/base64"
	"encoding/hex"
	"slices"
	"strings"

	"godwit/transfer/errcode"
)

// Checksum is a declared digest of content. The zero value means no checksum.
type Checksum struct {
	// Algorithm is one of md5, sha1, sha256, sha384 or sha512. Digits is the digest in lowercase hex.
	Algorithm, Digits string
}

// String returns the checksum in the form "sha512:HEX", or "" for the zero value.
func (c Checksum) String() string {
	if c.Algorithm == "" {
		return ""
	}
	return c.Algorithm + ":" + c.Digits
}

// ParseChecksum parses a declared SHA-256: 64 hexadecimal digits, alone or after "sha256:" or
// "sha-256=". It returns them in lower case, or fails with checksum.invalid.
func ParseChecksum(s string) (string, *errcode.Error) {
	c, err := ReadChecksum(s)
	if err == nil && c.Algorithm != "sha256" {
		err = errcode.Invalid(errcode.Checksum, "checksum", "checksum algorithm must be sha256")
	}
	if err != nil {
		return "", err
	}
	return c.Digits, nil
}

// ReadChecksum parses a digest in one of the commonly published formats: "sha512:HEX", "sha-512=HEX", "sha512-BASE64",
// "sha512:BASE64", or bare hex digits, whose length determines the algorithm. It fails with checksum.invalid.
func ReadChecksum(s string) (Checksum, *errcode.Error) {
	if name, text, found := strings.Cut(s, "-"); found && digestSize(name) > 0 {
		return DecodeChecksum(name, text)
	}
	if i := strings.IndexAny(s, ":="); i >= 0 {
		return DecodeChecksum(strings.ReplaceAll(s[:i], "-", ""), s[i+1:])
	}
	for _, a := range algorithms {
		if len(s) == 2*a.size {
			return decodeHex(a.name, s)
		}
	}
	return Checksum{}, invalidChecksum("invalid checksum length: expected 64 (SHA-256), 128 (SHA-512), 96 (SHA-384), 40 (SHA-1) or 32 (MD5) hex digits, got %d", len(s))
}

// DecodeChecksum reads a digest of a known algorithm, in hexadecimal or in any variant of Base64. It
// fails with checksum.invalid.
func DecodeChecksum(algorithm, text string) (Checksum, *errcode.Error) {
	algorithm = strings.ToLower(algorithm)
	size := digestSize(algorithm)
	if size == 0 {
		return Checksum{}, invalidChecksum("checksum algorithm must be sha256, sha512, sha384, sha1 or md5")
	}
	if len(text) == 2*size {
		return decodeHex(algorithm, text)
	}
	// Do not try Base64 on text that has only hex digits. A hex digest of the wrong length could otherwise be accepted
	// as valid Base64.
	if strings.Trim(text, hexDigits) != "" {
		for _, encoding := range []*base64.Encoding{base64.RawStdEncoding, base64.RawURLEncoding} {
			if sum, err := encoding.Strict().DecodeString(strings.TrimRight(text, "=")); err == nil && len(sum) == size {
				return Checksum{algorithm, hex.EncodeToString(sum)}, nil
			}
		}
	}
	return Checksum{}, invalidChecksum("invalid %s checksum: expected %d hex digits, got %d", algorithm, 2*size, len(text))
}

const hexDigits = "0123456789abcdefABCDEF"

func decodeHex(algorithm, digits string) (Checksum, *errcode.Error) {
	if rest := strings.TrimLeft(digits, hexDigits); rest != "" {
		return Checksum{}, invalidChecksum("invalid checksum: character %d is not a hex digit", len(digits)-len(rest)+1)
	}
	return Checksum{algorithm, strings.ToLower(digits)}, nil
}

func invalidChecksum(format string, args ...any) *errcode.Error {
	return errcode.Invalid(errcode.Checksum, "checksum", format, args...)
}

// Checksums is a list of digests of the same content, with at most one per algorithm. [Checksums.Add] keeps the
// strongest first.
type Checksums []Checksum

// Add returns the union of c and more, without modifying c. It fails with checksum.mismatch if two
// checksums of the same algorithm differ.
func (c Checksums) Add(more ...Checksum) (Checksums, *errcode.Error) {
	c = slices.Clone(c)
	for _, sum := range more {
		i, found := slices.BinarySearchFunc(c, sum, func(a, b Checksum) int { return digestSize(b.Algorithm) - digestSize(a.Algorithm) })
		if !found {
			c = slices.Insert(c, i, sum)
		} else if c[i] != sum {
			return nil, errcode.Errorf(errcode.Mismatch, "conflicting checksums %s and %s", c[i], sum)
		}
	}
	return c, nil
}

// String returns the checksums separated by commas.
func (c Checksums) String() string {
	texts := make([]string, len(c))
	for i, sum := range c {
		texts[i] = sum.String()
	}
	return strings.Join(texts, ",")
}

// Digits returns the digest in the given algorithm, or "" if there is none.
func (c Checksums) Digits(algorithm string) string {
	if i := slices.IndexFunc(c, func(sum Checksum) bool { return sum.Algorithm == algorithm }); i >= 0 {
		return c[i].Digits
	}
	return ""
}

// Strongest returns the strongest checksum, or the zero value if there is none.
func (c Checksums) Strongest() Checksum {
	if len(c) == 0 {
		return Checksum{}
	}
	return c[0]
}
