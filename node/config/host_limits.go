package config

import (
	"fmt"
	"hash/fnv"
	"maps"
	"slices"

	"godwit/transfer/hostlimit"
)

// HostLimits is the YAML form of [hostlimit.Limits].
type HostLimits struct {
	Connections int     `yaml:"connections"`
	RequestRate float64 `yaml:"request-rate"`
}

func (c *Config) checkHosts() error {
	_, err := c.HostRules()
	return err
}

// HostRules returns the limits of servers and buckets, or an *[Error].
func (c *Config) HostRules() (*hostlimit.Rules, error) {
	defaults := hostlimit.Limits{Connections: c.HostConnections}
	if err := defaults.Validate(); err != nil {
		return nil, Errorf("host-connections", "%s", err)
	}
	defaults.RequestRate = c.RequestRate
	if err := defaults.Validate(); err != nil {
		return nil, Errorf("request-rate", "%s", err)
	}
	hosts := make(map[string]hostlimit.Limits, len(c.Hosts))
	for pattern, limits := range c.Hosts {
		hosts[pattern] = hostlimit.Limits(limits)
	}
	rules, err := hostlimit.NewRules(defaults, hosts)
	if err != nil {
		return nil, Errorf("hosts", "%s", err)
	}
	return rules, nil
}

// HostLimitsHash returns a hash of the settings used by HostRules. It must be stable, because nodes of different
// versions compare it.
func (c *Config) HostLimitsHash() uint32 {
	h := fnv.New32a()
	fmt.Fprintln(h, c.HostConnections, c.RequestRate)
	for _, pattern := range slices.Sorted(maps.Keys(c.Hosts)) {
		fmt.Fprintln(h, pattern, c.Hosts[pattern].Connections, c.Hosts[pattern].RequestRate)
	}
	return h.Sum32()
}
