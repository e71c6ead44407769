package hf

import (
	"cmp"
	"os"
	"slices"
	"strings"

	"godwit/transfer/chars"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

const defaultEndpoint = "https://huggingface.co"

// maxTokenFile is the maximum size in bytes of a saved token file. Larger files are ignored.
const maxTokenFile = 64 << 10

// Config specifies a Client's hub and credentials. With the zero value, all requests fail with a temporary error, so
// that a transfer waits until the user reruns the command that supplies the settings.
type Config struct {
	// Endpoint is the URL of the hub. Token is secret, and may be empty.
	Endpoint, Token string
	// SavedIn is the file that Token was read from, or "" if the user provided the token explicitly.
	SavedIn string
	// Shared is true if the token does not belong to the user making the request.
	Shared bool
}

// FromEnvironment returns the settings in HF_ENDPOINT and HF_TOKEN, whose older name is HUGGING_FACE_HUB_TOKEN.
func FromEnvironment() Config {
	return Config{
		Endpoint: cmp.Or(strings.TrimSpace(os.Getenv("HF_ENDPOINT")), defaultEndpoint),
		Token:    strings.TrimSpace(cmp.Or(os.Getenv("HF_TOKEN"), os.Getenv("HUGGING_FACE_HUB_TOKEN"))),
	}
}

// ForUser is like [FromEnvironment], but if HF_TOKEN is not set, it uses the token saved by "hf auth login". That token
// is personal, so a service must not use it for its clients.
func ForUser() Config {
	c := FromEnvironment()
	disabled := strings.ToUpper(os.Getenv("HF_HUB_DISABLE_IMPLICIT_TOKEN"))
	if c.Token != "" || slices.Contains([]string{"1", "ON", "YES", "TRUE"}, disabled) {
		return c
	}
	cache := cmp.Or(os.Getenv("XDG_CACHE_HOME"), "~/.cache")
	folder := cmp.Or(os.Getenv("HF_HOME"), cache+"/huggingface")
	path := ExpandPath(cmp.Or(os.Getenv("HF_TOKEN_PATH"), folder+"/token"))
	// Every command runs this code, so read only regular files: a pipe could block. Errors are ignored, because without
	// a token the hub's error tells the user what to do.
	if info, err := os.Stat(path); err == nil && info.Mode().IsRegular() && info.Size() <= maxTokenFile {
		saved, _ := os.ReadFile(path)
		c.Token = strings.TrimSpace(string(saved))
		c.SavedIn = path
	}
	return c
}

// ExpandPath expands ~/, $NAME and ${NAME} as the official hub client does. Unset variables are not expanded.
func ExpandPath(path string) string {
	if rest, inHome := strings.CutPrefix(path, "~/"); inHome {
		path = "$HOME/" + rest
	}
	return os.Expand(path, func(name string) string {
		if value, isSet := os.LookupEnv(name); isSet {
			return value
		}
		return "$" + name
	})
}

// login returns the Authorization header for the token.
func (c Config) login() place.Header {
	return place.Header{Name: "Authorization", Value: "Bearer " + c.Token}
}

// endpoint validates the settings and returns the hub's URL without a trailing slash.
func (c Config) endpoint() (string, *errcode.Error) {
	if c.Endpoint == "" {
		return "", errcode.Errorf(errcode.StoreUnavailable, "transfer settings are not available from any running command; run the original command again")
	}
	url, e := place.NormalizeURL(c.Endpoint, "")
	switch {
	case e != nil:
		return "", errcode.Errorf(errcode.URLInvalid, "invalid HF_ENDPOINT: %s", e.Message)
	case strings.Contains(url, "?"):
		return "", errcode.Errorf(errcode.URLInvalid, "HF_ENDPOINT must not have a query")
	case strings.ContainsFunc(c.Token, chars.Unprintable):
		return "", errcode.Errorf(errcode.HubDenied, "HF_TOKEN or the saved token contains a control character")
	}
	return strings.TrimRight(url, "/"), nil
}
