package hf

import (
	"cmp"
	"os"
	"strings"

	"godwit/transfer/chars"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

const defaultEndpoint = "https://huggingface.co"

// Config specifies the hub that a Client reads and the credentials that it uses. With the zero
// value all requests fail temporarily, so that a transfer waits for the command that has its
// settings.
type Config struct {
	// Endpoint is the URL of the hub. Token is secret, and may be empty.
	Endpoint, Token string
	// Shared means that the token does not belong to the user who makes the request.
	Shared bool
}

// FromEnvironment returns the settings in HF_ENDPOINT and HF_TOKEN.
func FromEnvironment() Config {
	return Config{
		Endpoint: cmp.Or(strings.TrimSpace(os.Getenv("HF_ENDPOINT")), defaultEndpoint),
		Token:    strings.TrimSpace(os.Getenv("HF_TOKEN")),
	}
}

// endpoint checks the settings, and returns the URL of the hub without a final slash.
func (c Config) endpoint() (string, *errcode.Error) {
	if c.Endpoint == "" {
		return "", errcode.Errorf(errcode.StoreUnavailable, "no running command has the settings of this transfer; run its command again")
	}
	url, e := place.NormalizeURL(c.Endpoint, "")
	switch {
	case e != nil:
		return "", errcode.Errorf(errcode.URLInvalid, "HF_ENDPOINT is invalid: %s", e.Message)
	case strings.Contains(url, "?"):
		return "", errcode.Errorf(errcode.URLInvalid, "HF_ENDPOINT must not have a query")
	case strings.ContainsFunc(c.Token, chars.Unprintable):
		return "", errcode.Errorf(errcode.HubDenied, "HF_TOKEN contains a control character")
	}
	return strings.TrimRight(url, "/"), nil
}
