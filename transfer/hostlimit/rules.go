package hostlimit

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"godwit/transfer/place"
)

// wildcard begins a pattern for all subdomains.
const wildcard = "*."

// Rules has the stated limits of all hosts. It never changes. A nil *Rules states nothing.
type Rules struct {
	defaults Limits
	// patterns is keyed by the canonical form of each pattern.
	patterns map[string]Limits
}

// NewRules checks the limits for all hosts and those for patterns. A pattern is a server ("example.org"),
// all its subdomains ("*.example.org"), either with a port, or a bucket ("s3://lake"). A pattern without a
// port matches every port. Each host that matches has the limits to itself.
func NewRules(defaults Limits, hosts map[string]Limits) (*Rules, error) {
	if err := defaults.Validate(); err != nil {
		return nil, err
	}
	r := &Rules{defaults: defaults, patterns: map[string]Limits{}}
	for _, pattern := range slices.Sorted(maps.Keys(hosts)) {
		if err := r.add(pattern, hosts[pattern]); err != nil {
			return nil, fmt.Errorf("host %q: %w", withoutSecrets(pattern), err)
		}
	}
	return r, nil
}

func (r *Rules) add(pattern string, limits Limits) error {
	canonical, err := parsePattern(pattern)
	if err != nil {
		return err
	}
	if _, exists := r.patterns[canonical]; exists {
		return fmt.Errorf("duplicate entry for %s", canonical)
	}
	if limits == (Limits{}) {
		return errors.New("connections or request-rate is required")
	}
	r.patterns[canonical] = limits
	return limits.Validate()
}

// For returns the stated limits of a host. Each field comes from the most specific pattern that states it, or
// else from the defaults. A longer name is more specific, and for equal names a pattern with a port is.
func (r *Rules) For(host Key) Limits {
	if r == nil || host == "" {
		return Limits{}
	}
	return r.Listed(host).or(r.defaults)
}

// Listed is like [Rules.For], but ignores the defaults.
func (r *Rules) Listed(host Key) Limits {
	if r == nil {
		return Limits{}
	}
	if host.IsBucket() || len(r.patterns) == 0 {
		return r.patterns[string(host)]
	}
	name, port := host.splitPort()
	limits := r.patterns[string(host)].or(r.patterns[name])
	for strings.Contains(name, ".") {
		_, name, _ = strings.Cut(name, ".")
		limits = limits.or(r.patterns[wildcard+name+port])
		limits = limits.or(r.patterns[wildcard+name])
	}
	return limits
}

var errPattern = errors.New("invalid host: expected example.org, example.org:8080, *.example.org or s3://bucket")

// parsePattern returns a pattern in the spelling of keys.
func parsePattern(pattern string) (string, error) {
	if place.SchemeOf(pattern).HasBuckets() {
		return parseBucket(pattern)
	}
	domain, isWildcard := strings.CutPrefix(pattern, wildcard)
	if !isWildcard {
		return parseServer(pattern)
	}
	const label = "any." // an address has no subdomains, and is invalid with a label
	subdomain, err := parseServer(label + domain)
	if err != nil {
		return "", err
	}
	domain, found := strings.CutPrefix(subdomain, label)
	if !found {
		return "", errPattern
	}
	return wildcard + domain, nil
}

func parseBucket(pattern string) (string, error) {
	bucket, err := place.Parse(strings.TrimSuffix(pattern, "/")+"/", "")
	if err != nil || bucket.Host() == "" || strings.Contains(pattern, "*") {
		return "", errPattern
	}
	if bucket.Path() != "" {
		return "", fmt.Errorf("limits apply to whole buckets: use %s", KeyOf(bucket))
	}
	return string(KeyOf(bucket)), nil
}

func parseServer(pattern string) (string, error) {
	server, err := place.NormalizeServer(pattern)
	if err != nil {
		return "", errPattern
	}
	_, port := Key(server).splitPort()
	for _, scheme := range place.Schemes() {
		if port == ":"+strconv.Itoa(scheme.Port) { // keys lack it, so the pattern would not match
			return "", fmt.Errorf("omit the default port %d", scheme.Port)
		}
	}
	return server, nil
}

// withoutSecrets removes the login and the query of a URL that was mistaken for a pattern.
func withoutSecrets(pattern string) string {
	if at := strings.LastIndexByte(pattern, '@'); at >= 0 {
		pattern = "..." + pattern[at:]
	}
	pattern, _, _ = strings.Cut(pattern, "?")
	return pattern
}
