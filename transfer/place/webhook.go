package place

import (
	"slices"
	"strings"

	"godwit/internal/lazyregexp"
)

// RedactWebhook is like [RedactURL], but also masks path segments that may be secret. For the
// webhooks of Slack, Discord, Teams and many others, the path is the only credential.
func RedactWebhook(raw string) string {
	shown := RedactURL(raw)
	origin := OriginOf(shown)
	path, found := strings.CutPrefix(shown, origin)
	if !found {
		return shown
	}
	segments := strings.Split(path, "/")
	for i, segment := range segments {
		if LooksSecret(segment) {
			segments[i] = redacted
		}
	}
	return origin + strings.Join(segments, "/")
}

// Maximum lengths, in bytes, of path segments and words that can be considered harmless rather than secret.
const (
	maxShortSegment    = 4
	maxReadableSegment = 40
	maxWord            = 15
)

var (
	// alphanumeric matches the parts of a segment between punctuation.
	alphanumeric = lazyregexp.New(`[\pL\pN]+`)
	// readablePart matches either a small number, or lowercase or camel-case words optionally followed by a small
	// number. It is unanchored, because compiling an anchored pattern would slow down every command.
	readablePart = lazyregexp.New(`\p{Lu}?\p{Ll}{2,}(?:\p{Lu}\p{Ll}{2,})*\d{0,2}|\d{1,4}`)
	// unpronounceable matches a run of consonants that is too long for a real word.
	unpronounceable = lazyregexp.New(`(?i)[b-df-hj-np-tv-xz]{6}`)
	// camelWord matches each word of a part in camel case.
	camelWord = lazyregexp.New(`\p{Lu}?\p{Ll}+`)
)

// LooksSecret reports whether a segment of a path may be a token or a random id. A segment counts
// as harmless only if it is very short or consists of words and small numbers.
func LooksSecret(segment string) bool {
	segment = unescapeIfValid(segment)
	if len(segment) <= maxShortSegment {
		return false
	}
	if len(segment) > maxReadableSegment {
		return true
	}
	abbreviations := 0 // such as "n8n", "v2" or "CI"
	for _, part := range alphanumeric().FindAllString(segment, -1) {
		switch {
		case isReadable(part):
		case len(part) < maxShortSegment && abbreviations == 0:
			abbreviations++
		default:
			return true
		}
	}
	return false
}

// isReadable reports whether an alphanumeric string consists of words or a small number.
func isReadable(part string) bool {
	if readablePart().FindString(part) != part || unpronounceable().MatchString(part) {
		return false
	}
	words := camelWord().FindAllString(part, -1)
	return !slices.ContainsFunc(words, func(word string) bool {
		return len(word) > maxWord || (len(words) > 1 && !strings.ContainsAny(word, "aeiouyAEIOUY"))
	})
}
