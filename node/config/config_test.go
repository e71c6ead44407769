package config

import (
	"errors"
	"os"
	"os/user"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"
)

// wantConfigError checks that err names the key.
func wantConfigError(t *testing.T, err error, key string) {
	t.Helper()
	if e, ok := errors.AsType[*Error](err); !ok || e.Key != key {
		t.Fatalf("error %v, want one about %q", err, key)
	}
}

func TestParseConfig(t *testing.T) {
	cfg, err := parseConfig([]byte(`
name: n1
data-dir: /var/lib/godwit
slots: 8
memory-budget: 64M
file-root: [/srv/a, /srv/b]
insecure: true
`))
	if err != nil {
		t.Fatal(err)
	}
	want := Config{
		Name: "n1", DataDir: "/var/lib/godwit", Slots: 8, MemoryBudget: 64 << 20,
		FileRoots: []string{"/srv/a", "/srv/b"}, Insecure: true,
	}
	if !reflect.DeepEqual(cfg, want) {
		t.Fatalf("got %+v", cfg)
	}
	if cfg, err := parseConfig([]byte("\ufeffname: n1\r\nslots: 8\r\n")); err != nil || cfg.Name != "n1" || cfg.Slots != 8 {
		t.Fatalf("as Windows saves it: %+v, %v", cfg, err)
	}
	if cfg, err := parseConfig(nil); err != nil || !reflect.DeepEqual(cfg, Config{}) {
		t.Fatalf("an empty file: %+v, %v", cfg, err)
	}
}

// Values that YAML would convert to other types, and values that templates write, are read as text.
func TestParseConfigTakesWhatPeopleWrite(t *testing.T) {
	for text, want := range map[string]Config{
		"name: 012":                           {Name: "012"},
		"name: no":                            {Name: "no"},
		"slots: \"8\"":                        {Slots: 8},
		"insecure: \"true\"":                  {Insecure: true},
		"insecure: yes":                       {Insecure: true},
		"memory-budget: '64M'":                {MemoryBudget: 64 << 20},
		"data_dir: /d":                        {DataDir: "/d"},
		"join: a:1, b:2":                      {Join: []string{"a:1", "b:2"}},
		"join: [a:1, b:2]":                    {Join: []string{"a:1", "b:2"}},
		"file-root: /srv":                     {FileRoots: []string{"/srv"}},
		"log-level: debug":                    {LogLevel: "debug"},
		"{\"name\": \"n1\",\n\t\"slots\": 4}": {Name: "n1", Slots: 4},
	} {
		if got, err := parseConfig([]byte(text)); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("parseConfig(%q) = %+v, %v; want %+v, nil", text, got, err, want)
		}
	}
}

func TestParseConfigRefuses(t *testing.T) {
	tests := map[string]struct{ yaml, key, line string }{
		"unknown key":     {"\nnames: n1", "names", "line 2"},
		"repeated key":    {"name: a\nname: b", "name", "line 2"},
		"string as int":   {"slots: many", "slots", "line 1"},
		"fraction":        {"slots: 1.5", "slots", "line 1"},
		"string as bool":  {"insecure: perhaps", "insecure", "line 1"},
		"mapping in list": {"file-root: [{a: b}]", "file-root", "line 1"},
		"bad size":        {"memory-budget: lots", "memory-budget", "line 1"},
		"negative size":   {"memory-budget: -1", "memory-budget", "line 1"},
		"null":            {"name:", "name", "line 1"},
		"alias":           {"name: &a x\ndata-dir: *a", "data-dir", "line 2"},
		"sequence":        {"- a", "", ""},
		"two documents":   {"name: a\n---\nname: b", "", ""},
		"not yaml":        {"slots: 4\nname: [", "", "line 2"},
		"no space":        {"slots: 4\nname:n1\njoin: x", "", "line "},
		"tabs":            {"commands:\n\tscan:\n", "", "line 2"},
		"duration":        {"gossip-probe-interval: 500", "gossip-probe-interval", "line 1"},
		"no duration":     {"gossip-probe-interval: soon", "gossip-probe-interval", "line 1"},
	}
	for name, tt := range tests {
		t.Run(name, func(t *testing.T) {
			_, err := parseConfig([]byte(tt.yaml))
			wantConfigError(t, err, tt.key)
			if !strings.Contains(err.Error(), tt.line) {
				t.Errorf("%v, without %s", err, tt.line)
			}
		})
	}
}

func TestConfigKeysAreTheServeFlags(t *testing.T) {
	want := []string{
		"name", "data-dir", "api-addr", "remote-addr", "gossip-addr", "advertise", "join",
		"state-store", "slots", "memory-budget", "file-root", "egress-allow", "keys-dir", "api-token-file",
		"tls-cert", "tls-key", "tls-ca", "client-certs", "gossip-key-file", "secrets-key-file", "insecure",
		"gossip-probe-interval", "gossip-probe-timeout", "gossip-suspicion", "retention", "proxy", "no-proxy", "known-hosts", "log-level", "no-ui", "limit-rate", "min-free-disk", "min-free-memory", "audit-log",
		"host-connections", "request-rate", "retry-for",
		"commands", "channels", "links", "hosts", "issuers", // no flags
	}
	got := configFields(reflect.ValueOf(&Config{}).Elem())
	if len(got) != len(want) {
		t.Errorf("%d keys, want %d", len(got), len(want))
	}
	for _, key := range want {
		if _, ok := got[key]; !ok {
			t.Errorf("no key %s", key)
		}
	}
}

func TestLoad(t *testing.T) {
	path := filepath.Join(t.TempDir(), "godwit.yaml")
	if err := os.WriteFile(path, []byte("slots: 3\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if cfg, err := Load(path); err != nil || cfg.Slots != 3 {
		t.Fatalf("Load = %+v, %v; want 3 slots, nil", cfg, err)
	}
	_, err := Load(path + ".missing")
	wantConfigError(t, err, "")
	if !errors.Is(err, os.ErrNotExist) {
		t.Fatalf("cause lost: %v", err)
	}
}

func TestValidateFillsDefaults(t *testing.T) {
	dir := t.TempDir()
	cfg, err := Config{DataDir: dir}.Validate()
	if err != nil {
		t.Fatal(err)
	}
	if cfg.APIAddr != DefaultAPIAddr || cfg.Slots != DefaultSlots || cfg.MemoryBudget != DefaultMemoryBudget ||
		cfg.StateStore != "dir://"+filepath.Join(dir, "state") || cfg.Name == "" || cfg.Logger == nil {
		t.Fatalf("defaults: %+v", cfg)
	}
}

func TestValidateRefuses(t *testing.T) {
	dir := t.TempDir()
	open := filepath.Join(dir, "open")
	if err := os.WriteFile(open, []byte("x"), 0o644); err != nil {
		t.Fatal(err)
	}
	private := filepath.Join(dir, "private")
	if err := os.WriteFile(private, []byte("x"), 0o600); err != nil {
		t.Fatal(err)
	}
	tests := map[string]struct {
		cfg Config
		key string
	}{
		"name":                    {Config{Name: "a/b"}, "name"},
		"long name":               {Config{Name: strings.Repeat("n", 64)}, "name"},
		"slots":                   {Config{Slots: -1}, "slots"},
		"memory":                  {Config{MemoryBudget: 1 << 20}, "memory-budget"},
		"address":                 {Config{APIAddr: "7480"}, "api-addr"},
		"join without a port":     {Config{Join: []string{"10.0.0.1"}}, "join"},
		"join without a host":     {Config{Join: []string{":7482"}}, "join"},
		"advertise with a port":   {Config{Advertise: "10.0.0.1:7480"}, "advertise"},
		"gossip in the open":      {Config{GossipAddr: "10.0.0.1:7482"}, "gossip-addr"},
		"probe too often":         {Config{GossipProbeInterval: time.Millisecond}, "gossip-probe-interval"},
		"probe too long":          {Config{GossipProbeTimeout: 2 * time.Second}, "gossip-probe-timeout"},
		"retention":               {Config{Retention: time.Second}, "retention"},
		"suspicion":               {Config{GossipSuspicion: -1}, "gossip-suspicion"},
		"messages in the open":    {Config{RemoteAddr: "10.0.0.1:7481"}, "remote-addr"},
		"relative root":           {Config{FileRoots: []string{"srv"}}, "file-root"},
		"missing root":            {Config{FileRoots: []string{dir + "/none"}}, "file-root"},
		"root is a file":          {Config{FileRoots: []string{open}}, "file-root"},
		"egress":                  {Config{EgressAllow: []string{"10.0.0.0/40"}}, "egress-allow"},
		"log level":               {Config{LogLevel: "loud"}, "log-level"},
		"proxy scheme":            {Config{Proxy: "ftp://proxy"}, "proxy"},
		"proxy not allowed":       {Config{Proxy: "http://10.0.0.1:3128"}, "proxy"},
		"token others can read":   {Config{APITokenFile: open}, "api-token-file"},
		"tls key others can read": {Config{TLSCert: open, TLSKey: open}, "tls-key"},
		"gossip key":              {Config{GossipKeyFile: open}, "gossip-key-file"},
		"secrets key":             {Config{SecretsKeyFile: open}, "secrets-key-file"},
		"cert without key":        {Config{TLSCert: open}, "tls-cert"},
		"ca without cert":         {Config{TLSCA: open}, "tls-ca"},
		"unknown client-certs":    {Config{ClientCerts: "none"}, "client-certs"},
		"required without ca":     {Config{ClientCerts: "required", TLSCert: open, TLSKey: private}, "client-certs"},
		"optional without token":  {Config{ClientCerts: "optional", TLSCert: open, TLSKey: private, TLSCA: open, Insecure: true}, "client-certs"},
		"all interfaces":          {Config{APIAddr: ":7480"}, "api-addr"},
		"unspecified":             {Config{APIAddr: "0.0.0.0:7480"}, "api-addr"},
		"lan":                     {Config{APIAddr: "192.168.1.2:7480"}, "api-addr"},
		"host name":               {Config{APIAddr: "localhost.example:7480"}, "api-addr"},
		"token without tls":       {Config{APIAddr: "[::]:7480", APITokenFile: private}, "api-addr"},
		"tls without token":       {Config{APIAddr: "[::]:7480", TLSCert: open, TLSKey: private}, "api-addr"},
		"store scheme":            {Config{StateStore: "http://x"}, "state-store"},
		"relative store":          {Config{StateStore: "dir://state"}, "state-store"},
		"store bucket":            {Config{StateStore: "s3://B/p"}, "state-store"},
	}
	for name, tt := range tests {
		t.Run(name, func(t *testing.T) {
			tt.cfg.DataDir = dir
			_, err := tt.cfg.Validate()
			wantConfigError(t, err, tt.key)
		})
	}
}

func TestValidateAccepts(t *testing.T) {
	dir := t.TempDir()
	private := filepath.Join(dir, "private")
	if err := os.WriteFile(private, []byte("x"), 0o600); err != nil {
		t.Fatal(err)
	}
	tests := map[string]Config{
		"loopback v6":      {APIAddr: "[::1]:0"},
		"localhost":        {APIAddr: "localhost:0"},
		"insecure":         {APIAddr: ":7480", Insecure: true},
		"token and tls":    {APIAddr: ":7480", APITokenFile: private, TLSCert: private, TLSKey: private},
		"s3 state":         {StateStore: "s3://bucket/prefix?endpoint=http://127.0.0.1:7070&region=us-east-1"},
		"allowed proxy":    {Proxy: "10.0.0.1:3128", EgressAllow: []string{"10.0.0.1"}, NoProxy: []string{".corp.example"}},
		"named proxy":      {Proxy: "socks5://proxy.corp.example"},
		"egress addresses": {EgressAllow: []string{"127.0.0.1", "10.1.2.3/8", "::1"}},
		"roots":            {FileRoots: []string{dir}},
	}
	for name, cfg := range tests {
		cfg.DataDir = dir
		if _, err := cfg.Validate(); err != nil {
			t.Errorf("%s: Validate: %v, want no error", name, err)
		}
	}
}

func TestNodeName(t *testing.T) {
	for host, want := range map[string]string{
		"web-1": "web-1", "": "local", "a b": "a-b", "..": "local", "-x": "x",
		strings.Repeat("h", 99): strings.Repeat("h", maxName),
	} {
		if got := nodeName(host); got != want {
			t.Errorf("nodeName(%q) = %q, want %q", host, got, want)
		}
	}
}

func FuzzParseConfig(f *testing.F) {
	f.Add([]byte("name: a\nfile-root: [x]\nmemory-budget: 1G\n"))
	f.Add([]byte("a: &a [*a]"))
	f.Fuzz(func(_ *testing.T, content []byte) {
		// Invalid input must only cause an error.
		_, _ = parseConfig(content)
	})
}

// Services of systemd and cron jobs may have no $HOME.
func TestDefaultDataDir(t *testing.T) {
	me, err := user.Current()
	if err != nil {
		t.Fatal(err)
	}
	for variables, want := range map[[2]string]string{
		{"/data", "/home/bob"}: "/data/godwit",
		{"data", "/home/bob"}:  "/home/bob/.local/share/godwit",
		{}:                     filepath.Join(me.HomeDir, ".local/share/godwit"),
	} {
		got, err := DefaultDataDir(func(name string) (string, bool) {
			value := map[string]string{"XDG_DATA_HOME": variables[0], "HOME": variables[1]}[name]
			return value, value != ""
		})
		if got != want || err != nil {
			t.Errorf("DefaultDataDir with XDG_DATA_HOME and HOME %q = %s, %v; want %s, nil", variables, got, err, want)
		}
	}
}
