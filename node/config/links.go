package config

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"
	_ "time/tzdata" // time zones where the system has none

	"godwit/actors"
	"godwit/transfer/link"
	"godwit/transfer/request"
)

// Link configures a network link whose limits are shared by transfers; see [link.Link].
type Link struct {
	// Rate is UP:DOWN, or one rate for both directions. Timetable is a schedule that varies the
	// rate, up to Rate.
	Rate      string `yaml:"rate"`
	Timetable string `yaml:"timetable"`
	// Timezone applies to the schedule and the budget. The default is the local time zone of the
	// node's system.
	Timezone string `yaml:"timezone"`
	// Class is free, metered or expensive; free by default.
	Class  string   `yaml:"class"`
	Budget Budget   `yaml:"budget"`
	Price  string   `yaml:"price"`
	Hosts  []string `yaml:"hosts"`
}

// Budget is how much data may be transferred over a link in each period; see [link.Budget].
type Budget struct {
	Bytes ByteSize `yaml:"bytes"`
	// Every is day or month; month by default.
	Every string `yaml:"every"`
	From  int    `yaml:"from"`
	// Reserve is the percentage of the budget, such as "10%", that only transfers with the cost
	// policy ALWAYS may use.
	Reserve string `yaml:"reserve"`
}

func (c *Config) checkLinks() error {
	_, err := c.Limits()
	return err
}

// Limits returns the bandwidth limits of the node.
func (c *Config) Limits() (actors.LinksConfig, error) {
	var out actors.LinksConfig
	if c.LimitRate != "" {
		table, err := link.ParseTimetable(c.LimitRate)
		if err != nil {
			return out, Errorf("limit-rate", "%s", err)
		}
		out.Node = &link.Link{
			Timetable: table,
			Rates:     link.Rates{Down: link.Unlimited, Up: link.Unlimited},
			Location:  time.Local,
			Class:     link.Free,
		}
	}
	hosts := map[string]string{}
	for _, name := range slices.Sorted(maps.Keys(c.Links)) {
		settings := c.Links[name]
		one, err := settings.read("links."+name, name)
		if err != nil {
			return out, err
		}
		named := one.Hosts
		if len(named) == 0 {
			named = []string{""}
		}
		for _, host := range named {
			if other, taken := hosts[host]; taken {
				return out, Errorf("links."+name+".hosts", "hosts are already assigned to network link %s", other)
			}
			hosts[host] = name
		}
		out.Links = append(out.Links, one)
	}
	return out, nil
}

func (l *Link) read(key, name string) (*link.Link, error) {
	out := &link.Link{
		Name:     name,
		Location: time.Local,
		Class:    cmp.Or(link.Class(l.Class), link.Free),
		Rates:    link.Rates{Down: link.Unlimited, Up: link.Unlimited},
	}
	if request.CheckID(name) != nil {
		return nil, Errorf(key, "name must contain only letters, digits, dots, hyphens and underscores")
	}
	var err error
	if l.Rate != "" {
		if out.Rates, err = link.ParseRates(l.Rate); err != nil {
			return nil, Errorf(key+".rate", "%s", err)
		}
	}
	if l.Timetable != "" {
		if out.Timetable, err = link.ParseTimetable(l.Timetable); err != nil {
			return nil, Errorf(key+".timetable", "%s", err)
		}
	}
	if l.Timezone != "" {
		if out.Location, err = time.LoadLocation(l.Timezone); err != nil {
			return nil, Errorf(key+".timezone", "unknown time zone %q; use a name such as Europe/Berlin or UTC", l.Timezone)
		}
	}
	if !slices.Contains([]link.Class{link.Free, link.Metered, link.Expensive}, out.Class) {
		return nil, Errorf(key+".class", "must be free, metered or expensive")
	}
	if l.Price != "" {
		if out.Price, err = strconv.ParseFloat(l.Price, 64); err != nil || !(out.Price >= 0) {
			return nil, Errorf(key+".price", "must be a number (price per GB)")
		}
	}
	for _, host := range l.Hosts {
		host = strings.ToLower(host)
		if host == "" || strings.ContainsAny(host, "/: ") || strings.Contains(strings.TrimPrefix(host, "*."), "*") {
			return nil, Errorf(key+".hosts", "invalid host %q: expected a host name without a port, or a wildcard such as *.example.com", host)
		}
		out.Hosts = append(out.Hosts, host)
	}
	out.Budget, err = l.Budget.read(key + ".budget")
	return out, err
}

func (b *Budget) read(key string) (link.Budget, error) {
	if *b == (Budget{}) {
		return link.Budget{}, nil
	}
	out := link.Budget{Bytes: int64(b.Bytes), Period: cmp.Or(link.Period(b.Every), link.Month), FirstDay: max(b.From, 1)}
	percent, err := strconv.Atoi(strings.TrimSuffix(b.Reserve, "%"))
	switch {
	case b.Bytes <= 0:
		return out, Errorf(key+".bytes", "budget size is required, for example 500G")
	case out.Period != link.Day && out.Period != link.Month:
		return out, Errorf(key+".every", "must be day or month")
	case b.From < 0 || b.From > 31 || (b.From > 0 && out.Period == link.Day):
		return out, Errorf(key+".from", "must be a day of the month (1 to 31)")
	case b.Reserve != "" && (err != nil || percent < 0 || percent > 100):
		return out, Errorf(key+".reserve", "must be a percentage such as 10%%")
	}
	out.Reserve = percent
	return out, nil
}
