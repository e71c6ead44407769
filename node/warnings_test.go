//go:build integration || race

package node

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"testing"
	"time"

	"godwit/node/config"
	"godwit/node/nodetest"
	"godwit/node/secret"
)

// sample returns the value of a series of a node.
func (s *simulation) sample(ip, series string) float64 {
	s.Helper()
	w := httptest.NewRecorder()
	s.Nodes[ip].metrics.Handler().ServeHTTP(w, httptest.NewRequest(http.MethodGet, "/metrics", nil))
	_, rest, _ := strings.Cut(w.Body.String(), "\n"+series+" ")
	text, _, _ := strings.Cut(rest, "\n")
	value, err := strconv.ParseFloat(text, 64)
	if err != nil {
		s.Fatalf("read %s: %v", series, err)
	}
	return value
}

func TestWarningsReachOtherNodes(t *testing.T) {
	simulate(t, func(s *simulation) {
		var file config.Config
		var unreadable error
		api := s.Client(s.Start(nodetest.IP1))
		s.Start(nodetest.IP2)
		s.Start(nodetest.IP3, func(c *config.Config) {
			file = *c
			c.Reload = func() (config.Config, error) { return file, unreadable }
		})
		want := func(warning, detail string, reloaded, differ float64) {
			s.Helper()
			_ = s.Nodes[nodetest.IP3].Reload()
			time.Sleep(30 * time.Second)
			nodes, err := api.Nodes(s.Context())
			if err != nil {
				s.Fatal(err)
			}
			if got := fmt.Sprint(nodes[0].GetWarnings(), nodes[2].GetWarnings()); got != "[] ["+warning+"]" {
				s.Errorf("the first and the last node have the warnings %s, want none and %q", got, warning)
			}
			d := &doctor{ctx: s.Context()}
			d.members(s.Nodes[nodetest.IP1], s.Nodes[nodetest.IP1].records)
			if got := fmt.Sprint(d.report.Findings); !strings.Contains(got, detail) {
				s.Errorf("doctor finds %s, want %q", got, detail)
			}
			for series, value := range map[string]float64{"godwit_config_reload_success": reloaded, "godwit_config_hosts_differ": differ} {
				if got := s.sample(nodetest.IP3, series); got != value {
					s.Errorf("with the warning %q, %s is %v, want %v", warning, series, got, value)
				}
			}
		}
		unreadable = errors.New("line 3 is wrong")
		want(warnReload, "line 3 is wrong", 0, 0)
		unreadable = nil
		file.Slots = 7
		want(warnRestart, "changed settings: slots}", 1, 0)
		file.Slots = config.DefaultSlots
		file.Hosts = map[string]config.HostLimits{"example.org": {Connections: 2}}
		want(warnHosts, "differ from those on "+nodetest.IP3, 1, 1)
		file.Hosts = nil
		s.Network.SetFreeSpace(nodetest.IP3, 0)
		want(warnDataDir, "is full", 1, 0)
		d := &doctor{}
		d.dataDir(s.Nodes[nodetest.IP3].cfg)
		if d.report.Safe() {
			s.Errorf("doctor finds %v in a full data folder, want an error", d.report)
		}
		s.Network.SetFreeSpace(nodetest.IP3, 1<<30)
		want("", "[]", 1, 0)
	})
}

func TestLargeHistoryWarnsWithARetentionThatFits(t *testing.T) {
	simulate(t, func(s *simulation) {
		api := s.Client(s.Start(nodetest.IP1))
		n := s.Nodes[nodetest.IP1]
		folder := s.serveFolder(s.TempDir(), func() int { return http.StatusNotFound })
		end := func(ids ...string) {
			for _, id := range ids {
				s.After(api, time.Second, nodetest.Between(id, folder+id, "s3://results/"+id))
			}
		}
		want := func(advice string, metric float64) {
			s.Helper()
			n.warnOfHistory(s.Context(), 5)
			got := n.warnings.get()[warnHistory]
			if (got == "") != (advice == "") || !strings.Contains(got, advice) || s.sample(nodetest.IP1, "godwit_history_large") != metric {
				s.Errorf("the warning is %q, want %q and the metric %v", got, advice, metric)
			}
		}
		end("a", "b", "c")
		time.Sleep(5 * time.Minute)
		end("d")
		s.Must(api.Create(s.Context(), nodetest.Between("waits", folder+"waits", "s3://results/waits"), false))
		want("", 0)
		end("e")
		want("--retention 4m0s,", 1)
		half := int(n.buffers.Budget() / 2)
		soon, cancel := context.WithTimeout(s.Context(), time.Second)
		defer cancel()
		first, firstErr := n.buffers.Get(soon, half)
		if _, err := n.buffers.Get(soon, half); firstErr != nil || err == nil {
			s.Errorf("two halves of the budget get %v and %v, want a wait for the second", firstErr, err)
		}
		n.buffers.Put(first)
		time.Sleep(time.Hour)
		want("--retention 1h0m0s,", 1)
		n.cfg.Retention = time.Hour
		want("", 0)
		for _, id := range []string{"f", "g", "h"} {
			kept := nodetest.Between(id, folder+id, "s3://results/"+id)
			kept.Labels = map[string]string{"godwit/keep": "true"}
			s.After(api, time.Second, kept)
		}
		want("acknowledge transfers labeled godwit/keep", 1)
	})
}

func TestCertificatesAreChecked(t *testing.T) {
	const day = 24 * time.Hour
	for name, tc := range map[string]struct {
		host     string
		age      time.Duration
		severity Severity
		detail   string
	}{
		"31 days left": {nodetest.IP2, 699 * day, SeverityOK, "valid until"},
		"29 days left": {nodetest.IP2, 701 * day, SeverityWarning, "expires at"},
		"expired":      {nodetest.IP2, 731 * day, SeverityError, "expired at"},
		"another host": {nodetest.IP3, 0, SeverityError, "advertised host " + nodetest.IP2},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, func(s *simulation) {
				ca, err := secret.InitAuthority(s.TempDir())
				if err != nil {
					s.Fatal(err)
				}
				issue := func(host string) func(*config.Config) {
					keys, err := secret.IssueNode(ca.Folder, host, nil)
					if err != nil {
						s.Fatal(err)
					}
					return func(c *config.Config) {
						c.KeysDir = keys.Folder
						c.Advertise = c.Name
						c.RemoteAddr = ""
						c.GossipAddr = ""
						c.Insecure = false
					}
				}
				keys := issue(tc.host)
				expiry := time.Now().Add(730 * day).Unix()
				time.Sleep(tc.age)

				s.Start(nodetest.IP2, keys) // a node that is alone always starts
				n := s.Nodes[nodetest.IP2]
				if got := s.sample(nodetest.IP2, "godwit_certificate_expiry_timestamp_seconds"); int64(got) != expiry {
					s.Errorf("the metric of the expiry is %v, want %d", got, expiry)
				}
				if got := n.warnings.names(); (got == warnCertificate) == (tc.severity == SeverityOK) {
					s.Errorf("the node has the warnings %q, want one unless the certificate is good", got)
				}
				d := &doctor{}
				d.files(n.cfg)
				d.certificate()
				if f := find(s.T, d.report, "configuration", "certificate"); f.Severity != tc.severity || !strings.Contains(f.Detail, tc.detail) {
					s.Errorf("doctor finds %v, want %s with %q", f, tc.severity, tc.detail)
				}
				s.Kills[nodetest.IP2]()

				s.Start(nodetest.IP1, issue(nodetest.IP1))
				_, err = s.Try(nodetest.IP2, keys)
				if (err != nil) != (tc.severity == SeverityError) || (err != nil && !strings.Contains(err.Error(), tc.detail)) {
					s.Errorf("start beside another node: %v, want the errors of doctor and no other", err)
				}
			})
		})
	}
}
