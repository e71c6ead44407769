package postgres

import (
	"crypto/tls"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"
)

// libpqParameters are the parameters that pgx implements.
var libpqParameters = []string{
	"application_name", "channel_binding", "connect_timeout", "dbname", "host", "max_protocol_version", "min_protocol_version",
	"options", "passfile", "password", "port", "require_auth", "service", "sslcert", "sslcertmode", "sslkey", "sslmode",
	"sslnegotiation", "sslpassword", "sslrootcert", "sslsni", "target_session_attrs", "user",
}

// foreignParameters lists parameters that are common in other clients' URLs, and can therefore be named safely in
// errors. Unknown names are not shown, because they may be part of a password that contains "&".
var foreignParameters = []string{
	"connection_limit", "currentSchema", "default_query_exec_mode", "pgbouncer", "pool_min_conns", "pool_timeout",
	"prepareThreshold", "socket_timeout", "statement_cache_size", "statement_timeout",
}

const (
	ownTimeouts  = "godwit sets its own keepalives and timeouts"
	noGSSAPI     = "godwit does not use GSSAPI"
	noRevocation = "godwit does not check revocation lists; remove it, and set sslrootcert to a CA that issued no revoked certificate"
)

// ignoredParameters maps each libpq parameter that has no effect, and asks for no protection, to an explanation.
var ignoredParameters = map[string]string{
	"client_encoding":           "records are stored as bytes",
	"fallback_application_name": "application_name defaults to godwit",
	"gssdelegation":             noGSSAPI,
	"gsslib":                    noGSSAPI,
	"keepalives":                ownTimeouts,
	"keepalives_count":          ownTimeouts,
	"keepalives_idle":           ownTimeouts,
	"keepalives_interval":       ownTimeouts,
	"krbsrvname":                noGSSAPI,
	"load_balance_hosts":        "godwit uses only the primary",
	"ssl_max_protocol_version":  "godwit uses TLS 1.3, falling back to 1.2",
	"sslcompression":            "TLS is never compressed",
	"tcp_user_timeout":          ownTimeouts,
}

// protections holds the libpq parameters that can ask for a protection, and that pgx does not implement. Each has an
// environment variable, and a message for the values that [enforce] rejects.
var protections = map[string]struct{ variable, refusal string }{
	"gssencmode":               {"PGGSSENCMODE", noGSSAPI + "; replace it with sslmode=verify-full"},
	"hostaddr":                 {"PGHOSTADDR", "godwit connects only to the host; remove it, and specify the address as the host"},
	"requirepeer":              {"PGREQUIREPEER", "godwit does not check who owns a socket; remove it, and use a folder that only the server can write to"},
	"requiressl":               {"PGREQUIRESSL", "replace it with sslmode=verify-full"},
	"ssl_min_protocol_version": {"PGSSLMINPROTOCOLVERSION", "use TLSv1.2 or TLSv1.3"},
	"sslcrl":                   {"PGSSLCRL", noRevocation},
	"sslcrldir":                {"PGSSLCRLDIR", noRevocation},
}

// applyParameters handles the libpq parameters that pgx does not know. pgx leaves those of the URL and the service file
// in RuntimeParams, to be sent to the server, and does not read their environment variables.
func applyParameters(cfg *pgconn.Config) error {
	for name := range ignoredParameters {
		delete(cfg.RuntimeParams, name)
	}
	for _, name := range slices.Sorted(maps.Keys(protections)) {
		source := name
		value, ok := cfg.RuntimeParams[name]
		if !ok {
			source = protections[name].variable
			value = os.Getenv(source)
		}
		delete(cfg.RuntimeParams, name)
		for _, host := range hostsOf(cfg) {
			if value != "" && !enforce(host, name, value) {
				return fmt.Errorf("cannot enforce %s: %s", source, protections[name].refusal)
			}
		}
	}
	return nil
}

// enforce applies one of the protections to a host, and reports whether connections to it will satisfy the value.
func enforce(host *pgconn.FallbackConfig, name, value string) bool {
	network, _ := pgconn.NetworkAddress(host.Host, host.Port)
	switch name {
	case "gssencmode":
		return value == "disable" || value == "prefer"
	case "hostaddr":
		return value == host.Host
	case "requirepeer":
		return network != "unix"
	case "requiressl":
		return value == "0" || network == "unix" || host.TLSConfig != nil
	case "ssl_min_protocol_version":
		version := strings.ToLower(value)
		if version == "tlsv1.3" && host.TLSConfig != nil {
			host.TLSConfig.MinVersion = tls.VersionTLS13
		}
		return slices.Contains([]string{"tlsv1", "tlsv1.1", "tlsv1.2", "tlsv1.3"}, version)
	}
	return false
}

// hostsOf returns the configured hosts in order. A host occurs twice if it is tried both with and without TLS.
func hostsOf(cfg *pgconn.Config) []*pgconn.FallbackConfig {
	return append([]*pgconn.FallbackConfig{{Host: cfg.Host, Port: cfg.Port, TLSConfig: cfg.TLSConfig}}, cfg.Fallbacks...)
}

// Warnings returns a message for each ignored URL parameter. The messages never contain values.
func (c *Config) Warnings() []string {
	var warnings []string
	for _, name := range slices.Sorted(maps.Keys(c.parameters)) {
		if reason, ok := ignoredParameters[name]; ok {
			warnings = append(warnings, name+" is ignored: "+reason)
		}
	}
	return warnings
}
