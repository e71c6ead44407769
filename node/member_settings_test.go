//go:build integration || race

package node

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"godwit/actors"
	"godwit/cluster/placement"
	"godwit/internal/subprocess"
	"godwit/node/config"
	"godwit/node/nodetest"
)

const (
	oldToken = "the-old-token-0123456789\n"
	newToken = "the-new-token-0123456789\n"
)

// wantWarnings checks the warnings and their metrics of the first nodes, a moment later.
func (s *simulation) wantWarnings(when string, want ...string) {
	s.Helper()
	time.Sleep(2 * time.Second)
	for i, names := range want {
		ip := fmt.Sprint("10.0.0.", i+1)
		if got := s.Nodes[ip].warnings.names(); got != names {
			s.Errorf("%s, %s has the warnings %q, want %q", when, ip, got, names)
		}
		for _, name := range allWarnings() {
			if got := s.sample(ip, `godwit_node_warning{warning="`+name+`"}`); (got == 1) != (name == names) {
				s.Errorf("%s, the metric of %s at %s is %v", when, name, ip, got)
			}
		}
	}
}

func (s *simulation) withTokens(content string) func(*config.Config) {
	path := filepath.Join(s.TempDir(), "token")
	s.Check(os.WriteFile(path, []byte(content), 0o600))
	return func(c *config.Config) { c.APITokenFile = path }
}

// rewrite replaces a file of a node, which then reloads.
func (s *simulation) rewrite(ip, path, content string) {
	s.Helper()
	s.Check(os.WriteFile(path, []byte(content), 0o600))
	s.Check(s.Nodes[ip].Reload())
}

func TestNodeWhoseSettingsDifferWarns(t *testing.T) {
	type settings struct {
		tokens, egress string
		command        subprocess.Config
	}
	usual := settings{oldToken + newToken, "10.0.1.0/24 10.0.2.1", subprocess.Config{Argv: []string{"/bin/sh", "a"}}}
	for name, tc := range map[string]struct {
		change  func(*settings)
		warning string
	}{
		"another token":     {func(s *settings) { s.tokens = "another-token-0123456789" }, warnTokens},
		"one token less":    {func(s *settings) { s.tokens = newToken }, warnTokens},
		"no token":          {func(s *settings) { s.tokens = "" }, warnTokens},
		"one network less":  {func(s *settings) { s.egress = "10.0.1.0/24" }, warnEgress},
		"no command":        {func(s *settings) { s.command.Argv = nil }, warnCommands},
		"another argument":  {func(s *settings) { s.command.Argv = []string{"/bin/sh", "b"} }, warnCommands},
		"the same":          {func(*settings) {}, ""},
		"reordered tokens":  {func(s *settings) { s.tokens = "# root\r\n" + newToken + oldToken + newToken }, ""},
		"reordered network": {func(s *settings) { s.egress = "10.0.2.1/32 10.0.1.0/24" }, ""},
		"unmasked network":  {func(s *settings) { s.egress = "10.0.1.7/24 10.0.2.1" }, ""},
		"own variable":      {func(s *settings) { s.command.Env = map[string]string{"NODE": "3"} }, ""},
		"own timeout":       {func(s *settings) { s.command.Timeout = time.Minute }, ""},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, func(s *simulation) {
				with := func(set settings) func(*config.Config) {
					return func(c *config.Config) {
						c.EgressAllow = strings.Fields(set.egress)
						if set.tokens != "" {
							s.withTokens(set.tokens)(c)
						}
						if set.command.Argv != nil {
							c.Commands = map[string]subprocess.Config{"load": set.command}
						}
					}
				}
				changed := usual
				tc.change(&changed)
				s.Start(nodetest.IP1, with(usual))
				s.Start(nodetest.IP2, with(usual))
				s.Start(nodetest.IP3, with(changed))
				s.wantWarnings("after the start", "", "", tc.warning)
				d := &doctor{ctx: s.Context()}
				d.members(s.Nodes[nodetest.IP1], s.Nodes[nodetest.IP1].records)
				// The third node warns, and the configuration of the first differs from it.
				if found := d.report.Findings; len(found) != map[bool]int{false: 2}[tc.warning == ""] {
					s.Errorf("with the warning %q, doctor finds %v", tc.warning, found)
				}
			})
		})
	}
}

func TestNoWarningRemainsAfterAChangeOfTheToken(t *testing.T) {
	simulate(t, func(s *simulation) {
		ips := []string{nodetest.IP1, nodetest.IP2, nodetest.IP3}
		for _, ip := range ips {
			s.Start(ip, s.withTokens(oldToken))
		}
		for _, content := range []string{oldToken + newToken, newToken} {
			for _, ip := range ips {
				if ip == nodetest.IP3 {
					s.wantWarnings("before the last node", "", "", warnTokens)
				}
				s.rewrite(ip, s.Nodes[ip].cfg.APITokenFile, content)
			}
			s.wantWarnings("after the last node", "", "", "")
		}
	})
}

func TestChangeOfTheSecretsKeyCausesNoWarning(t *testing.T) {
	simulate(t, func(s *simulation) {
		oldKey := strings.Repeat("ab", 32) + "\n"
		newKey := strings.Repeat("cd", 32) + "\n"
		for _, ip := range []string{nodetest.IP1, nodetest.IP2} {
			path := filepath.Join(s.TempDir(), "key")
			s.Check(os.WriteFile(path, []byte(oldKey+newKey), 0o600))
			s.Start(ip, s.withTokens(oldToken), func(c *config.Config) { c.SecretsKeyFile = path })
		}
		n := s.Nodes[nodetest.IP2]
		before := n.settings()[settingTokens]
		s.rewrite(nodetest.IP2, n.cfg.SecretsKeyFile, newKey+oldKey)
		s.wantWarnings("with different first keys", "", "")
		if n.settings()[settingTokens] == before {
			s.Error("the hash of the tokens does not depend on the secrets key, so a reader could test guesses")
		}
	})
}

func TestMembersWithoutHashesAreNotCompared(t *testing.T) {
	self := &actors.Member{HostLimits: 1, Settings: placement.Settings{1, 2, 3, 4}}
	for _, setting := range sharedSettings() {
		if different, _ := setting.compare(self, []actors.Member{{Name: "old", HostLimits: 1}}); different != nil {
			t.Errorf("a member without hashes causes the warning %s", setting.warning)
		}
	}
}

func TestLastDrainWarns(t *testing.T) {
	simulate(t, func(s *simulation) {
		api := s.StartNodes(2)
		s.Must(api.Drain(s.Context(), nodetest.IP1))
		s.wantWarnings("after the first drain", "", "")
		last, err := api.Drain(s.Context(), nodetest.IP2)
		s.Check(err)
		if got := last.GetWarningDetails()[warnDrained]; !strings.Contains(got, "godwit node uncordon") {
			s.Errorf("the last drain has the warning %q, want the remedy", got)
		}
		s.wantWarnings("after the last drain", warnDrained, warnDrained)
		for _, err = range api.Syncs(s.Context()) {
			break
		}
		if err == nil || !strings.Contains(err.Error(), "godwit node uncordon") {
			s.Errorf("a list fails with %v, want the remedy", err)
		}
		s.Must(api.Uncordon(s.Context(), nodetest.IP1))
		s.wantWarnings("after the remedy", "", "")
		s.Must(api.Cordon(s.Context(), nodetest.IP1))
		s.wantWarnings("after a cordon", warnDrained, warnDrained)
		s.Must(api.Uncordon(s.Context(), nodetest.IP2))
		s.Kills[nodetest.IP2]()
		time.Sleep(10 * time.Second)
		s.wantWarnings("after the death of the last working node", warnDrained)
	})
}

func TestMissingCommandNamesTheNodesThatHaveIt(t *testing.T) {
	simulate(t, func(s *simulation) {
		with := func(name string) func(*config.Config) {
			return func(c *config.Config) { c.Commands = map[string]subprocess.Config{name: {Argv: []string{"/bin/sh"}}} }
		}
		s.Start(nodetest.IP1, with("scan"))
		s.Start(nodetest.IP2, with("load"))
		s.Start(nodetest.IP3, with("scan"))
		time.Sleep(2 * time.Second)
		for command, want := range map[string]string{"scan": "node 10.0.0.2, only on 10.0.0.1, 10.0.0.3;", "other": "node 10.0.0.2;"} {
			got := s.Nodes[nodetest.IP2].taskActions.run(s.Context(), actors.Command{Name: command})
			if got.Err == nil || !strings.Contains(got.Err.Message, want) {
				s.Errorf("running %s: %v, want an error with %q", command, got.Err, want)
			}
		}
	})
}
