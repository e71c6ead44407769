package cli

import (
	"net/url"
	"slices"
	"strings"

	"godwit/internal/lazyregexp"
	"godwit/transfer/place"
)

// secretFlag matches the name of a flag whose value can be a credential, including the = that joins them. A short flag
// may follow others, as in -qu. The path of a webhook or resolver is often a secret too.
var secretFlag = lazyregexp.New(`^--([a-z0-9]+-)?(header|cookie|data-raw|data-binary|form|user|pass|proxy|resolver|webhook)(=|$)|^-[A-Za-z]*?[HFbux]`)

// secretInURL matches a URL with a password or a query, even if it has no scheme.
var secretInURL = lazyregexp.New(`^[^/]*://([^/@]*:.*@|.*\?)|^[^/@\s]*:[^/]*@|^[^/\s]+/.*\?.*=`)

// mayBeSecret reports whether an argument is a flag or a URL that can carry a credential.
func mayBeSecret(arg string) bool {
	return secretFlag().MatchString(arg) || isSecretURL(flagValue(arg))
}

// isSecretURL reports whether value may be a URL with userinfo, a query or a fragment.
func isSecretURL(value string) bool {
	if !strings.Contains(value, "://") {
		return secretInURL().MatchString(value)
	}
	u, err := url.Parse(value)
	return err != nil || u.User != nil || u.RawQuery != "" || u.Fragment != ""
}

// flagValue returns the value of "--name=value", and other arguments unchanged.
func flagValue(arg string) string {
	if _, value, found := strings.Cut(arg, "="); found && strings.HasPrefix(arg, "--") {
		return value
	}
	return arg
}

// WithoutSecrets returns a copy of args without the parts that may be secrets. It works on unparsed arguments, so it
// removes too much rather than too little.
func WithoutSecrets(args []string) []string {
	shown := slices.Clone(args)
	isValue := false
	for i, arg := range args {
		flag := secretFlag().FindString(arg)
		switch value := flagValue(arg); {
		case isValue:
			shown[i] = ""
		case flag != "":
			shown[i] = flag
		case isSecretURL(value):
			shown[i] = strings.TrimSuffix(arg, value) + place.RedactURL(value)
		}
		isValue = flag != "" && flag == arg && !strings.HasSuffix(arg, "=")
	}
	return shown
}
