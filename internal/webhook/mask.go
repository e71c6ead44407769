package webhook

import (
	"bytes"
	"cmp"
	"net/url"
	"slices"
	"strings"

	"godwit/transfer/place"
)

// minMasked is the minimum length in bytes of a secret that is masked in a response. Shorter strings could match by
// chance.
const minMasked = 5

// maskSecrets redacts a delivery's secrets from the response body, which is stored and displayed. Many servers echo the
// request in error pages: "Cannot POST /hooks/TOKEN".
func maskSecrets(body []byte, d Delivery) []byte {
	var forms []string
	for _, secret := range secretsOf(d) {
		if decoded, err := url.PathUnescape(secret); err == nil {
			forms = append(forms, decoded, url.QueryEscape(decoded))
		}
		forms = append(forms, secret)
	}
	// Mask longer secrets first, because a secret may contain a shorter one.
	slices.SortFunc(forms, func(a, b string) int { return cmp.Compare(len(b), len(a)) })
	for _, form := range forms {
		if len(form) >= minMasked {
			body = bytes.ReplaceAll(body, []byte(form), []byte("REDACTED"))
		}
	}
	return body
}

// secretsOf returns the parts of a delivery's URL and headers that may be secret.
func secretsOf(d Delivery) []string {
	path, query, _ := strings.Cut(strings.TrimPrefix(d.URL, place.OriginOf(d.URL)), "?")
	secrets := slices.DeleteFunc(strings.Split(path, "/"), func(segment string) bool { return !place.LooksSecret(segment) })
	for parameter := range strings.SplitSeq(query, "&") {
		name, value, _ := strings.Cut(parameter, "=")
		secrets = append(secrets, cmp.Or(value, name))
	}
	for _, h := range d.Headers {
		if place.IsCredential(h.Name) {
			secrets = append(secrets, h.Value[strings.LastIndexByte(h.Value, ' ')+1:], h.Value)
		}
	}
	if _, password, ok := place.BasicLogin(d.Headers); ok {
		secrets = append(secrets, password)
	}
	return secrets
}
