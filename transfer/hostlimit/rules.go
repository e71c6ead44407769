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

// wildcard is the prefix of a pattern that matches all subdomains.
const wildcard = "*."

// Rules holds the configured limits for all hosts. It is immutable. A nil *Rules has no limits.
type Rules struct {
	defaults Limits
	// patterns is keyed by the canonical form of each pattern.
	patterns map[string]Limits
}

// NewRules validates the default and per-pattern limits and returns the rules. A pattern is a server ("example.org") or
// all its subdomains ("*.example.org"), each with an optional port, or a bucket ("s3://lake"). A pattern without a port
// matches every port. The limits apply to each matching host separately.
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

// For returns the configured limits for a host. Each field comes from the most specific pattern that sets it, or else
// from the defaults. Longer names are more specific, and for equal names a pattern with a port wins.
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

// parsePattern normalizes a pattern to the format used by keys.
func parsePattern(pattern string) (string, error) {
	if place.SchemeOf(pattern).HasBuckets() {
		return parseBucket(pattern)
	}
	domain, isWildcard := strings.CutPrefix(pattern, wildcard)
	if !isWildcard {
		return parseServer(pattern)
	}
	const label = "any." // a dummy label makes IP addresses invalid, as they have no subdomains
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
		if port == ":"+strconv.Itoa(scheme.Port) { // keys omit default ports, so the pattern would never match
			return "", fmt.Errorf("omit the default port %d", scheme.Port)
		}
	}
	return server, nil
}

// withoutSecrets removes the credentials and query from a URL that was given instead of a pattern.
func withoutSecrets(pattern string) string {
	if _, host, found := strings.CutLast(pattern, "@"); found {
		pattern = "...@" + host
	}
	pattern, _, _ = strings.Cut(pattern, "?")
	return pattern
}
