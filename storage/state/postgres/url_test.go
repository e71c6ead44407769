package postgres

import (
	"fmt"
	"strings"
	"testing"
)

func TestParseURL(t *testing.T) {
	for raw, want := range map[string]string{
		"postgres://u:a+b%20%40@127.0.0.1/db":                    "postgres://127.0.0.1/db?schema=godwit",
		"postgresql://u:a+b%20%40@127.0.0.1:1,[::1]:2?schema=eu": "postgres://127.0.0.1:1,[::1]:2?schema=eu",
		"postgres:///db?host=/none&password=a+b%20%40":           "postgres:///db?schema=godwit",
	} {
		cfg, err := ParseURL(raw)
		check(t, err)
		resolved, err := cfg.resolve()
		check(t, err)
		if cfg.String() != want || resolved.Password != "a+b @" {
			t.Errorf("%s: %s with the password %q", raw, cfg, resolved.Password)
		}
	}
}

func TestBadURLs(t *testing.T) {
	for rest, want := range map[string]string{
		"u:sesame/db":                            "percent-encode",
		"u:1/sesame@127.0.0.1/db":                "percent-encode",
		"u:a@sesame@127.0.0.1/db":                "percent-encode",
		"u:%sesame@127.0.0.1/db":                 "percent-encode",
		"127.0.0.1/db&password=sesame":           "percent-encode",
		"127.0.0.1?password=a@sesame":            "percent-encode",
		"127.0.0.1?password=a&sesame=b":          "unknown URL parameter",
		"127.0.0.1?pgbouncer=sesame":             "pgbouncer is a parameter",
		"127.0.0.1?schema=a%22b":                 "schema must",
		"127.0.0.1?schema=":                      "schema must",
		"127.0.0.1?schema=pg_temp":               "schema must",
		"127.0.0.1?search_path=a":                "schema=NAME",
		"127.0.0.1?options=-csearch_path=a":      "schema=NAME",
		"127.0.0.1?gssencmode=require":           "sslmode=verify-full",
		"127.0.0.1?pool_max_conns=0":             "between 1 and",
		"127.0.0.1?target_session_attrs=standby": "primary",
		"u:sesame@127.0.0.1?sslmode=always":      "sslmode is invalid",
		"u:sesame@127.0.0.1:99999":               "invalid port",
	} {
		cfg, err := ParseURL("postgres://" + rest)
		if err == nil {
			_, err = Open(cfg)
		}
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "sesame") {
			t.Errorf("%s: %v, want %q", rest, err, want)
		}
	}
}

// FuzzParseURL checks that no character around a part of the password makes that part appear.
func FuzzParseURL(f *testing.F) {
	for _, special := range []string{"", "@", "/", "?schema=", "#", "%", "%00", " ", "@a/"} {
		f.Add(special, special)
	}
	f.Fuzz(func(t *testing.T, before, after string) {
		cfg, err := ParseURL("postgres://u:" + before + "sesame" + after + "@127.0.0.1/db")
		if err == nil {
			_, err = cfg.resolve()
		}
		if shown := fmt.Sprint(cfg, err); strings.Contains(shown, "sesame") {
			t.Errorf("the parsed URL and its error print as %q, want a text without the password", shown)
		}
	})
}

func TestIgnoredParameters(t *testing.T) {
	for _, name := range []string{"keepalives_idle", "tcp_user_timeout", "gsslib", "client_encoding", "load_balance_hosts"} {
		cfg, err := ParseURL("postgres://127.0.0.1/db?sslmode=require&" + name + "=sesame")
		check(t, err)
		resolved, err := cfg.resolve()
		check(t, err)
		if _, sent := resolved.RuntimeParams[name]; sent {
			t.Errorf("%s is sent to the server", name)
		}
		if got := cfg.Warnings(); len(got) != 1 || !strings.HasPrefix(got[0], name) || strings.Contains(got[0], "sesame") {
			t.Errorf("%s: warnings %q", name, got)
		}
	}
}
