package config

import (
	"errors"
	"testing"

	"godwit/transfer/hostlimit"
)

func hostRulesOf(text string) (*hostlimit.Rules, error) {
	cfg, err := parseConfig([]byte(text))
	if err != nil {
		return nil, err
	}
	return cfg.HostRules()
}

func TestHostsOfAFile(t *testing.T) {
	rules, err := hostRulesOf(`
host-connections: 8
request-rate: 100
hosts:
  www.example.org: {connections: 4, request-rate: 0.5}
  '*.partner.example': {connections: 2}
  s3://lake: {connections: 2048}
`)
	if err != nil {
		t.Fatal(err)
	}
	for host, want := range map[hostlimit.Key]hostlimit.Limits{
		"www.example.org":   {Connections: 4, RequestRate: 0.5},
		"a.partner.example": {Connections: 2, RequestRate: 100},
		"s3://lake":         {Connections: 2048, RequestRate: 100},
		"other.example":     {Connections: 8, RequestRate: 100},
	} {
		if got := rules.For(host); got != want {
			t.Errorf("%s: got %v, want %v", host, got, want)
		}
	}
}

func TestInvalidHostLimitsNameTheirKey(t *testing.T) {
	for text, key := range map[string]string{
		"host-connections: -1":                   "host-connections",
		"request-rate: NaN":                      "request-rate",
		"request-rate: 10/s":                     "request-rate",
		"hosts: [a.example]":                     "hosts",
		"hosts: {a.example: {}}":                 "hosts",
		"hosts: {a.example: {rate: 1}}":          "hosts.a.example.rate",
		"hosts: {a.example: {connections: -1}}":  "hosts",
		"hosts: {a.example/x: {connections: 1}}": "hosts",
	} {
		_, err := hostRulesOf(text)
		if e, ok := errors.AsType[*Error](err); !ok || e.Key != key {
			t.Errorf("%s: got %v, want an error of %s", text, err, key)
		}
	}
}
