package node

import (
	"net"
	"os"
	"path/filepath"
	"testing"

	"godwit/internal/speedtest"
	"godwit/node/config"
	"godwit/node/secret"
)

// find returns the finding of a check.
func find(t *testing.T, r Report, area, check string) Finding {
	t.Helper()
	for _, f := range r.Findings {
		if f.Area == area && f.Check == check {
			return f
		}
	}
	t.Fatalf("no finding %s / %s in %+v", area, check, r.Findings)
	return Finding{}
}

func TestDoctorOnAGoodConfiguration(t *testing.T) {
	data := t.TempDir()
	root := t.TempDir()
	if err := os.Chmod(data, 0o700); err != nil {
		t.Fatal(err)
	}
	r := Doctor(t.Context(), DoctorConfig{Config: free(config.Config{DataDir: data, FileRoots: []string{root}})})
	for _, f := range r.Findings {
		// The store's own tests cover its guarantees for objects.
		if f.Severity == SeverityError && f.Area != "files in "+root {
			t.Errorf("doctor finds %+v in a good configuration, want no error", f)
		}
	}
	find(t, r, "state store", "create race")
	find(t, r, "files in "+root, "publish")
	if f := find(t, r, "data dir", "secrets key"); f.Severity != SeverityOK {
		t.Errorf("the finding on the secrets key is %+v, want ok", f)
	}
	left, err := os.ReadDir(root)
	if err != nil || len(left) != 0 {
		t.Errorf("the doctor left %v behind, %v", left, err)
	}
}

func TestDoctorFindsFaults(t *testing.T) {
	data := t.TempDir()
	if err := os.Chmod(data, 0o755); err != nil {
		t.Fatal(err)
	}
	key := filepath.Join(data, secret.KeyFile)
	if err := os.WriteFile(key, []byte("no key"), 0o600); err != nil {
		t.Fatal(err)
	}
	r := Doctor(t.Context(), DoctorConfig{Config: config.Config{DataDir: data}})
	if f := find(t, r, "data dir", "permissions"); f.Severity != SeverityWarning {
		t.Errorf("the finding on a data dir with mode 0755 is %+v, want a warning", f)
	}
	if f := find(t, r, "data dir", "secrets key"); f.Severity != SeverityError || r.Safe() {
		t.Errorf("the finding on a damaged secrets key is %+v, safe: %t; want an error and an unsafe report", f, r.Safe())
	}
	r = Doctor(t.Context(), DoctorConfig{Config: config.Config{DataDir: data, StateStore: "nfs://x"}})
	if f := find(t, r, "configuration", "values"); f.Severity != SeverityError || len(r.Findings) != 1 {
		t.Errorf("with an invalid state store doctor finds %+v, want only an error in the values", r.Findings)
	}
}

// A store that does not respond gives one finding, not one per guarantee.
func TestDoctorSaysOnceThatAStoreDoesNotAnswer(t *testing.T) {
	speedtest.Slow(t)
	t.Setenv("AWS_ACCESS_KEY_ID", "id")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "key")
	// Nothing listens on port 1.
	r := Doctor(t.Context(), DoctorConfig{Config: config.Config{
		DataDir: t.TempDir(), StateStore: "s3://bucket/prefix?endpoint=http://127.0.0.1:1",
	}})
	if f := find(t, r, "state store", "reach"); f.Severity != SeverityError {
		t.Errorf("the finding on a store that does not respond is %+v, want an error", f)
	}
	for _, f := range r.Findings {
		if f.Area == "state store" && f.Check != "reach" {
			t.Errorf("after that: %+v", f)
		}
	}
}

// free makes a configuration listen on free ports.
func free(c config.Config) config.Config {
	c.APIAddr = "127.0.0.1:0"
	c.RemoteAddr = "127.0.0.1:0"
	c.GossipAddr = "127.0.0.1:0"
	return c
}

// Anything that prevents a node from starting is an error, even before the node's first start.
func TestDoctorFindsWhatServeRefuses(t *testing.T) {
	dir := t.TempDir()
	bad := filepath.Join(dir, "bad")
	if err := os.WriteFile(bad, []byte("short"), 0o600); err != nil {
		t.Fatal(err)
	}
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	for name, change := range map[string]func(*config.Config){
		"secrets key": func(c *config.Config) { c.SecretsKeyFile = bad },
		"gossip key":  func(c *config.Config) { c.GossipKeyFile = bad },
		"tokens":      func(c *config.Config) { c.APITokenFile = bad },
		"certificate": func(c *config.Config) {
			c.TLSCert = bad
			c.TLSKey = bad
		},
		"address": func(c *config.Config) { c.APIAddr = taken.Addr().String() },
	} {
		cfg := free(config.Config{DataDir: filepath.Join(dir, "new")})
		change(&cfg)
		full, err := cfg.Validate()
		if err != nil {
			t.Fatal(err)
		}
		d := &doctor{ctx: t.Context()}
		d.machine(full)
		if d.report.Safe() {
			t.Errorf("%s: the doctor finds nothing", name)
		}
		if n, err := New(cfg); err == nil {
			t.Errorf("%s: %s serves", name, n.Addr())
		}
	}
}
