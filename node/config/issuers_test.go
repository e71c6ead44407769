package config

import (
	"errors"
	"slices"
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

func TestAudienceIsAStringOrAList(t *testing.T) {
	for text, want := range map[string]Audiences{
		"godwit":     {"godwit"},
		"'CN=a,O=b'": {"CN=a,O=b"},
		"[web, 012]": {"web", "012"},
		"[]":         nil,
		"''":         nil,
		"[web, '']":  nil,
		"[[web]]":    nil,
		"{web: cli}": nil,
	} {
		cfg, err := parseConfig([]byte("api-token-file: /t\nissuers: {a: {url: 'https://a.example', audience: " + text + "}}"))
		if err == nil {
			err = cfg.checkIssuers()
		}
		if got := cfg.Issuers["a"].Audience; (err != nil) != (want == nil) || (err == nil && !slices.Equal(got, want)) {
			t.Errorf("audience %s = %q, %v; want %q", text, got, err, want)
		}
	}
}
