package postgres

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"
)

const (
	defaultSchema      = "godwit"
	defaultConnections = 8
	maxConnections     = 256
)

var errEncoding = errors.New("expected postgres://user@host:port/database?name=value with special characters " +
	"percent-encoded (%40 for @, %2F for /, %25 for %); or set the password in PGPASSWORD")

// Config is a parsed store URL.
type Config struct {
	// Spool is the spool parameter: the location where nodes keep content that is too large for the database.
	Spool string

	schema      string
	connections int
	// user is the userinfo with its "@", and address is the hosts and the database. Both are percent-encoded.
	user, address string
	parameters    url.Values
	lookup        pgconn.LookupFunc
}

// ParseURL parses a libpq connection URI, with the additional parameters schema, pool_max_conns and spool. It reads no
// files. Errors quote only known parameter names, because any part of a malformed URL may be the password.
func ParseURL(raw string) (*Config, error) {
	_, rest, isURL := strings.Cut(raw, "://")
	c := &Config{schema: defaultSchema, connections: defaultConnections, parameters: url.Values{}, lookup: net.DefaultResolver.LookupHost}
	end := strings.LastIndexByte(rest, '@') + 1
	c.user = rest[:end]
	address, query, _ := strings.Cut(rest[end:], "?")
	c.address = address
	_, err := url.PathUnescape(rest)
	if !isURL || err != nil || strings.ContainsAny(strings.TrimSuffix(c.user, "@"), "@/? ") || !isAddress(address) {
		return nil, errEncoding
	}
	for pair := range strings.FieldsFuncSeq(query, func(r rune) bool { return r == '&' }) {
		name, value, _ := strings.Cut(pair, "=")
		value, _ = url.PathUnescape(value) // checked above; libpq does not read + as a space
		if err := c.set(name, value); err != nil {
			return nil, err
		}
	}
	return c, nil
}

// isAddress reports whether s is a list of hosts with optional ports, and an optional database.
func isAddress(s string) bool {
	const host = `(\[[\w:.%]+\]|[\w.%-]*)(:\d{1,5})?`
	return regexp.MustCompile(`^` + host + `(,` + host + `)*(/[^/:=&#\s]*)?$`).MatchString(s)
}

func (c *Config) set(name, value string) (err error) {
	switch {
	case name == "schema":
		c.schema = value
		if !regexp.MustCompile(`^[a-z_][a-z0-9_-]{0,62}$`).MatchString(value) || strings.HasPrefix(value, "pg_") {
			return errors.New("schema must be 1 to 63 lowercase letters, digits, _ and -, and must not begin with a digit, - or pg_")
		}
	case name == "pool_max_conns":
		c.connections, err = strconv.Atoi(value)
		if err != nil || c.connections < 1 || c.connections > maxConnections {
			return fmt.Errorf("pool_max_conns must be between 1 and %d", maxConnections)
		}
	case name == "spool":
		c.Spool = value
	case name == "search_path", name == "options" && strings.Contains(value, "search_path"):
		return errors.New("search_path cannot select the state schema; use schema=NAME")
	case name == "target_session_attrs" && !slices.Contains([]string{"any", "read-write", "primary"}, value):
		return errors.New("only the primary is supported; remove target_session_attrs")
	case slices.Contains(libpqParameters, name), ignoredParameters[name] != "", protections[name].variable != "":
		c.parameters.Set(name, value)
	case slices.Contains(foreignParameters, name):
		return errors.New(name + " is a parameter for a different client; remove it from the URL")
	default:
		return errors.New("unknown URL parameter: expected one of schema, spool, pool_max_conns, " + strings.Join(libpqParameters, ", "))
	}
	return nil
}

// String returns the URL with only the hosts, the database and the schema.
func (c *Config) String() string { return "postgres://" + c.address + "?schema=" + c.schema }

// SecretFiles returns the paths from which a password or a private key may be read.
func (c *Config) SecretFiles() []string {
	home, _ := os.UserHomeDir()
	return []string{
		cmp.Or(c.parameters.Get("passfile"), os.Getenv("PGPASSFILE"), filepath.Join(home, ".pgpass")),
		cmp.Or(c.parameters.Get("sslkey"), os.Getenv("PGSSLKEY"), filepath.Join(home, ".postgresql", "postgresql.key")),
		cmp.Or(os.Getenv("PGSERVICEFILE"), filepath.Join(home, ".pg_service.conf")),
	}
}

// resolve returns the pgconn configuration, including the PG* environment variables and the files that they name.
func (c *Config) resolve() (*pgconn.Config, error) {
	query := strings.ReplaceAll(c.parameters.Encode(), "+", "%20")
	resolved, err := pgconn.ParseConfig("postgres://" + c.user + c.address + "?" + query)
	if refusal, ok := errors.AsType[*pgconn.ParseConfigError](err); ok {
		refusal.ConnString = c.String()
	}
	if err != nil {
		return nil, err
	}
	return resolved, applyParameters(resolved)
}
