package openssh

import (
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
)

// load writes files below ~/.ssh, and loads "config".
func load(t *testing.T, files map[string]string, options ...string) (_ *Config, home string, _ error) {
	home = filepath.Join(t.TempDir(), "my home")
	for name, text := range files {
		path := filepath.Join(home, ".ssh", name)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	env := Environment{Home: home, User: "me", Lookup: func(name string) (string, bool) { return "/" + name, true }}
	env.Resolves = func(name string) bool { return name == "box.b.example." }
	env.SystemFile = filepath.Join(home, ".ssh", "etc", "ssh_config")
	c, err := LoadConfig(env, filepath.Join(home, ".ssh", "config"), options)
	return c, home, err
}

func TestRoute(t *testing.T) {
	for name, tc := range map[string]struct {
		config  string
		options []string
		asked   Host
		want    []Host
	}{
		"no match": {config: "Host other\n User x", want: []Host{{Name: "box"}}},
		"the first value counts": {
			config: "Host\tother\tb?x !bax\r\n\tHOSTNAME=%h.Example\r\n Port = 2 # why\nHost *\n Port 3\n User \"ann b\"",
			want:   []Host{{Name: "box.example", Port: "2", User: "ann b"}},
		},
		"the request and options come first": {
			config: "User x\nPort 2\nCiphers a", options: []string{"Ciphers=+b"}, asked: Host{Port: "9", User: "y"},
			want: []Host{{Name: "box", Port: "9", User: "y", Ciphers: "+b"}},
		},
		"interactive first": {
			config: "PreferredAuthentications publickey,keyboard-interactive,password",
			want:   []Host{{Name: "box", PrefersInteractive: true}},
		},
		"password first": {config: "PreferredAuthentications password,keyboard-interactive", want: []Host{{Name: "box"}}},
		"files add up": {
			config: "IdentityFile ~/a#1\nIdentityFile \"%d/%r@%h 100%%\"\nIdentitiesOnly yes\nIdentityAgent ${RUN}/s\nUserKnownHostsFile /a \"/b c\"",
			want: []Host{{
				Name: "box", IdentityFiles: []string{"HOME/a#1", "HOME/me@box 100%"}, IdentitiesOnly: true, Agent: "/RUN/s", KnownHostsFiles: []string{"/a", "/b c"},
			}},
		},
		"include": {config: "Host other\n Include d/b\nHost box\n Include d/a* missing\n Port 4", want: []Host{{Name: "box", User: "a", Port: "4"}}},
		"match": {
			config: "HostName real\nMatch exec \"true\"\n Port 1\nMatch host x,real !user root\n Port 2\nMatch originalhost real\n User no\nMatch final all\n User yes",
			want:   []Host{{Name: "real", Port: "2", User: "yes"}},
		},
		"a question mark is one character": {config: "Host box?\n Port 1\nHost \"bo?\"\n Port 2", want: []Host{{Name: "box", Port: "2"}}},
		"the final pass": {
			config: "Match final all\n Port 1\n HostName late\nHost real\n User u\nHost box\n Port 2\n HostName real",
			want:   []Host{{Name: "real", Port: "2", User: "u"}},
		},
		"match ignores the case of hosts": {config: "HostName Real\nMatch host=rEAL\n Port 2", want: []Host{{Name: "real", Port: "2"}}},
		"wildcards skip hidden files":     {config: "Include d/*1", want: []Host{{Name: "box", User: "a"}}},
		"canonical names": {
			config: "CanonicalizeHostname yes\nCanonicalDomains a.example b.example\nHost *.b.example\n Port 2",
			want:   []Host{{Name: "box.b.example", Port: "2"}},
		},
		"jump hosts": {
			config: "Host box\n ProxyJump a,u@corp@[::1]:7\nHost a\n ProxyJump ssh://z\n Port 5\nHost ::1\n ProxyJump unused",
			want:   []Host{{Name: "z"}, {Name: "a", Port: "5"}, {Name: "::1", Port: "7", User: "u@corp"}, {Name: "box"}},
		},
		"a jump host for all":    {config: "ProxyJump box:2", want: []Host{{Name: "box", Port: "2"}, {Name: "box"}}},
		"a command that jumps":   {config: "Host box\n ProxyCommand ssh -q -W %h:%p u@a\n ProxyJump b", want: []Host{{Name: "a", User: "u"}, {Name: "box"}}},
		"a command is overruled": {config: "ProxyCommand nc %h %p", options: []string{"ProxyCommand none"}, want: []Host{{Name: "box"}}},
	} {
		t.Run(name, func(t *testing.T) {
			c, home, err := load(t, map[string]string{"config": tc.config, "d/a1": "User a\nHost other\n", "d/.a1": "User hidden", "d/b": "User b"}, tc.options...)
			if err != nil {
				t.Fatal(err)
			}
			for i, file := range tc.want[0].IdentityFiles {
				tc.want[0].IdentityFiles[i] = strings.Replace(file, "HOME", home, 1)
			}
			tc.asked.Name = "box"
			got, err := c.Route(tc.asked)
			if err != nil || !reflect.DeepEqual(got.Hosts, tc.want) {
				t.Fatalf("got %+v, %v\nwant %+v", got.Hosts, err, tc.want)
			}
			if skipped := len(got.Skipped) > 0; skipped != (name == "match") {
				t.Errorf("skipped: %v", got.Skipped)
			}
			text := FormatConfig(tc.asked, got)
			if c, err = ParseConfig(text); err != nil {
				t.Fatal(err)
			}
			if got, err = c.Route(tc.asked); err != nil || !reflect.DeepEqual(got.Hosts, tc.want) {
				t.Errorf("got %+v, %v from\n%s", got.Hosts, err, text)
			}
		})
	}
}

func TestSystemFileSelectsOnlyTheServer(t *testing.T) {
	c, _, err := load(t, map[string]string{
		"config":         "Port 2\nHost other",
		"etc/ssh_config": "Include more\nCiphers x\nProxyCommand x",
		"etc/more":       "Host box\n HostName real\n Port 3\n IdentityFile /x",
	})
	if err != nil {
		t.Fatal(err)
	}
	if got, err := c.Route(Host{Name: "box"}); err != nil || !reflect.DeepEqual(got.Hosts, []Host{{Name: "real", Port: "2"}}) {
		t.Errorf("got %+v, %v", got.Hosts, err)
	}
}

func TestRefusals(t *testing.T) {
	for config, want := range map[string]string{
		"Include config": "may include itself",
		"CanonicalizeHostname yes\nCanonicalizeFallbackLocal no": "not found in CanonicalDomains",
		"Port http":                     "invalid port",
		"ProxyCommand nc %h %p":         "ProxyCommand is not supported",
		"ProxyJump u:secret@a":          "[USER@]HOST",
		"ProxyJump a,b,c,d,e,f,g,h,i,j": "more than 8",
	} {
		c, _, err := load(t, map[string]string{"config": config})
		if err == nil {
			_, err = c.Route(Host{Name: "box"})
		}
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", config, err, want)
		}
	}
	if _, _, err := load(t, map[string]string{"config": ""}, "StrictHostKeyChecking=no"); err == nil {
		t.Error("an option without effect is accepted")
	}
	for _, text := range []string{"Include x", "Host a\n\tINCLUDE=x", "User a\r\n\rinclude x", "İnclude x"} {
		if _, err := ParseConfig(text); err == nil {
			t.Errorf("%q is accepted without an environment", text)
		}
	}
}

func FuzzParseConfig(f *testing.F) {
	f.Add("Host box\n HostName %h.x # c\n ProxyJump a,b:2\nMatch host a user \"b c\"\n IdentityFile ~/a\\ b")
	f.Add("Match\nHost\n=\n\"")
	f.Fuzz(func(t *testing.T, text string) {
		c, err := ParseConfig(text)
		if err != nil {
			return
		}
		if r, err := c.Route(Host{Name: "box"}); err == nil && (len(r.Hosts) == 0 || len(r.Hosts) > maxJumps+1) {
			t.Errorf("%d hosts", len(r.Hosts))
		}
	})
}
