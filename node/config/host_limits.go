package config

import "godwit/transfer/hostlimit"

// HostLimits are [hostlimit.Limits] in the file.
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
