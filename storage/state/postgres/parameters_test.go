package postgres

import (
	"crypto/tls"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"godwit/storage"
)

func resolveURL(raw string) (*pgconn.Config, error) {
	cfg, err := ParseURL(raw)
	if err != nil {
		return nil, err
	}
	return cfg.resolve()
}

// inEachSource calls test with a URL for each place where a parameter can be set, and with its name in that place.
func inEachSource(t *testing.T, url, name, variable, value string, test func(t *testing.T, url, shown string)) {
	t.Run(name+"="+value+" in the URL", func(t *testing.T) { test(t, url+"&"+name+"="+value, name) })
	t.Run(name+"="+value+" in a service file", func(t *testing.T) {
		file := filepath.Join(t.TempDir(), "services")
		check(t, os.WriteFile(file, []byte("[state]\n"+name+"="+value+"\n"), 0o600))
		t.Setenv("PGSERVICEFILE", file)
		test(t, url+"&service=state", name)
	})
	if variable != "" {
		t.Run(variable+"="+value, func(t *testing.T) {
			t.Setenv(variable, value)
			test(t, url, variable)
		})
	}
}

func TestProtectionsAreEnforcedOrRefused(t *testing.T) {
	const (
		secure   = "postgres://127.0.0.1/db?sslmode=require"
		optional = "postgres://127.0.0.1/db?sslmode=prefer"
		socket   = "postgres:///db?host=/none"
	)
	for _, c := range []struct{ url, name, variable, value, remedy string }{
		{secure, "sslcrl", "PGSSLCRL", "sesame", "sslrootcert"},
		{secure, "sslcrldir", "PGSSLCRLDIR", "sesame", "sslrootcert"},
		{secure, "gssencmode", "PGGSSENCMODE", "require", "sslmode=verify-full"},
		{secure, "gssencmode", "PGGSSENCMODE", "sesame", "sslmode=verify-full"},
		{secure, "hostaddr", "PGHOSTADDR", "127.0.0.2", "as the host"},
		{secure, "ssl_min_protocol_version", "PGSSLMINPROTOCOLVERSION", "TLSv1.4", "TLSv1.3"},
		{optional, "requiressl", "PGREQUIRESSL", "1", "sslmode=verify-full"},
		{socket, "requirepeer", "PGREQUIREPEER", "sesame", "remove it"},

		{secure, "sslcrl", "PGSSLCRL", "", ""},
		{secure, "gssencmode", "PGGSSENCMODE", "disable", ""},
		{secure, "gssencmode", "PGGSSENCMODE", "prefer", ""},
		{secure, "hostaddr", "PGHOSTADDR", "127.0.0.1", ""},
		{secure, "ssl_min_protocol_version", "PGSSLMINPROTOCOLVERSION", "TLSv1", ""},
		{secure, "ssl_min_protocol_version", "PGSSLMINPROTOCOLVERSION", "TLSv1.2", ""},
		{secure, "ssl_max_protocol_version", "PGSSLMAXPROTOCOLVERSION", "TLSv1.2", ""},
		{secure, "requiressl", "PGREQUIRESSL", "1", ""},
		{optional, "requiressl", "PGREQUIRESSL", "0", ""},
		{socket, "requiressl", "PGREQUIRESSL", "1", ""},
		{secure, "requirepeer", "PGREQUIREPEER", "postgres", ""},
		{secure, "channel_binding", "PGCHANNELBINDING", "require", ""},
		{secure, "sslnegotiation", "PGSSLNEGOTIATION", "direct", ""},
		{secure, "connect_timeout", "PGCONNECT_TIMEOUT", "15", ""},
		{secure, "keepalives", "", "1", ""},
		{secure, "sslcompression", "PGSSLCOMPRESSION", "0", ""},
	} {
		inEachSource(t, c.url, c.name, c.variable, c.value, func(t *testing.T, url, shown string) {
			cfg, err := resolveURL(url)
			if c.remedy == "" {
				check(t, err)
				if _, sent := cfg.RuntimeParams[c.name]; sent {
					t.Error("the parameter is sent to the server")
				}
				return
			}
			if err == nil {
				t.Fatal("the parameter is accepted")
			}
			if text := err.Error(); !strings.Contains(text, shown) || !strings.Contains(text, c.remedy) || strings.Contains(text, "sesame") {
				t.Errorf("got %v, want %s and %q, but not the value", err, shown, c.remedy)
			}
		})
	}
}

func TestURLOverridesTheEnvironment(t *testing.T) {
	t.Setenv("PGSSLCRL", "root.crl")
	t.Setenv("PGGSSENCMODE", "require")
	_, err := resolveURL("postgres://127.0.0.1/db?sslcrl=&gssencmode=disable")
	check(t, err)
}

func TestMinimumTLSVersion(t *testing.T) {
	const url = "postgres://127.0.0.1:1,127.0.0.1:2/db?sslmode=require"
	inEachSource(t, url, "ssl_min_protocol_version", "PGSSLMINPROTOCOLVERSION", "TLSv1.3", func(t *testing.T, url, _ string) {
		cfg, err := ParseURL(url)
		check(t, err)
		endpoints, err := cfg.endpoints(t.Context())
		if err != nil || len(endpoints) != 2 {
			t.Fatalf("got %d endpoints, %v", len(endpoints), err)
		}
		for _, e := range endpoints {
			if e.cfg.TLSConfig.MinVersion != tls.VersionTLS13 {
				t.Errorf("%s allows older versions of TLS", e.address)
			}
		}
	})
}

func TestDriverEnforcesProtections(t *testing.T) {
	url := fresh(shared(t).Addr)
	for _, c := range []struct{ name, variable, value, want string }{
		{"channel_binding", "PGCHANNELBINDING", "require", "channel binding"},
		{"require_auth", "PGREQUIREAUTH", "gss", "require_auth"},
		{"sslcertmode", "PGSSLCERTMODE", "require", "sslcertmode"},
	} {
		inEachSource(t, url, c.name, c.variable, c.value, func(t *testing.T, url, _ string) {
			wantError(t, get(t.Context(), open(t, url), "k"), storage.ErrUnavailable, c.want)
		})
	}
}
