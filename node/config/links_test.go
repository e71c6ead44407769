package config

import (
	"errors"
	"strings"
	"testing"

	"godwit/transfer/link"
)

func TestLinksOfAFile(t *testing.T) {
	cfg, err := parseConfig([]byte(`
limit-rate: 1M:10M
links:
  rest: {}
  lte:
    rate: off:20M
    timetable: "Mon-Fri-08:00,2M Mon-Fri-18:00,off"
    timezone: Europe/Berlin
    class: metered
    budget: {bytes: 500G, reserve: 10%}
    price: 0.09
    hosts: ["*.Example.com", 192.0.2.1]
`))
	if err != nil {
		t.Fatal(err)
	}
	limits, err := cfg.Limits()
	if err != nil {
		t.Fatal(err)
	}
	if limits.Node == nil || len(limits.Links) != 2 {
		t.Fatalf("Limits = %+v, want limits of the node and 2 links", limits)
	}
	lte := limits.Links[0]
	if lte.Name != "lte" || lte.Rates != (link.Rates{Down: 20 << 20, Up: link.Unlimited}) || lte.Class != link.Metered || lte.Location.String() != "Europe/Berlin" {
		t.Errorf("the first link is %+v, want lte: metered, 20 MiB per second down, unlimited up, in Europe/Berlin", lte)
	}
	if want := (link.Budget{Bytes: 500 << 30, Period: link.Month, FirstDay: 1, Reserve: 10}); lte.Budget != want || lte.Price != 0.09 {
		t.Errorf("the first link is %+v, want the budget %+v and the price 0.09", lte, want)
	}
	if found := link.Find(limits.Links, "www.example.com"); found != lte {
		t.Errorf("www.example.com is reached over %v", found)
	}
}

func TestBadLinksAreRefused(t *testing.T) {
	for content, want := range map[string]string{
		"limit-rate: 0":                                            "limit-rate: rate 0 is ambiguous",
		"limit-rate: 8:00,512":                                     `limit-rate: missing unit in rate "512"`,
		"links: {lte: {rate: fast}}":                               "links.lte.rate",
		"links: {lte: {timetable: '25:00,1M'}}":                    "links.lte.timetable",
		"links: {lte: {timezone: Berlin}}":                         "such as Europe/Berlin",
		"links: {lte: {class: cheap}}":                             "links.lte.class",
		"links: {lte: {hosts: ['https://a.example']}}":             "without a port",
		"links: {lte: {}, dsl: {}}":                                "links.lte.hosts: hosts are already assigned to network link dsl",
		"links: {lte: {budget: {every: day}}}":                     "links.lte.budget.bytes",
		"links: {lte: {budget: {bytes: 1G, every: week}}}":         "must be day or month",
		"links: {lte: {budget: {bytes: 1G, every: day, from: 2}}}": "links.lte.budget.from",
		"links: {lte: {budget: {bytes: 1G, reserve: much}}}":       "a percentage such as 10%",
		"links: {lte: {price: cheap}}":                             "links.lte.price",
		"links: {'l t e': {}}":                                     "name must contain only letters",
		"links: {lte: {speed: 1M}}":                                "unknown or duplicate key",
	} {
		cfg, err := parseConfig([]byte(content))
		if err == nil {
			_, err = cfg.Validate()
		}
		if _, ok := errors.AsType[*Error](err); !ok || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", content, err, want)
		}
	}
}
