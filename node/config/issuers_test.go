package config

import (
	"errors"
	"testing"
)

func TestIssuers(t *testing.T) {
	for issuers, key := range map[string]string{
		"{a: {url: 'https://a.example', audience: x}, b: {url: kubernetes, audience: x, keys-file: /k}}": "",
		"{a: {url: 'http://127.0.0.1:1/a', audience: x}}":                                                "",
		"{a: {url: 'https://a.example'}}":                                                                "issuers.a.audience",
		"{a: {url: 'http://a.example', audience: x}}":                                                    "issuers.a.url",
		"{a: {audience: x, keys-file: /k}}":                                                              "issuers.a.url",
		"{a: {url: 'https://a.example', audience: x}, b: {url: 'https://a.example', audience: y}}":       "issuers.b.url",
		"{'a:b': {url: 'https://a.example', audience: x}}":                                               "issuers.a:b",
	} {
		cfg, err := parseConfig([]byte("issuers: " + issuers))
		if err != nil {
			t.Fatal(err)
		}
		if cfg.checkIssuers() == nil {
			t.Errorf("%s is accepted without api-token-file", issuers)
		}
		cfg.APITokenFile = "token"
		got := ""
		if e, ok := errors.AsType[*Error](cfg.checkIssuers()); ok {
			got = e.Key
		}
		if got != key {
			t.Errorf("%s: the error is about %q, want %q", issuers, got, key)
		}
	}
}
