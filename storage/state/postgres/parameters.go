package postgres

import (
	"maps"
	"slices"
)

// libpqParameters are the parameters that are passed on to pgx.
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
	noRevocation = "revoked server certificates are accepted"
	tlsVersions  = "godwit uses TLS 1.3, falling back to 1.2"
)

// ignoredParameters maps each libpq parameter that has no effect to an explanation.
var ignoredParameters = map[string]string{
	"client_encoding":           "records are stored as bytes",
	"fallback_application_name": "application_name defaults to godwit",
	"gssdelegation":             noGSSAPI,
	"gssencmode":                noGSSAPI,
	"gsslib":                    noGSSAPI,
	"keepalives":                ownTimeouts,
	"keepalives_count":          ownTimeouts,
	"keepalives_idle":           ownTimeouts,
	"keepalives_interval":       ownTimeouts,
	"krbsrvname":                noGSSAPI,
	"load_balance_hosts":        "godwit uses only the primary",
	"ssl_max_protocol_version":  tlsVersions,
	"ssl_min_protocol_version":  tlsVersions,
	"sslcompression":            "TLS is never compressed",
	"sslcrl":                    noRevocation,
	"sslcrldir":                 noRevocation,
	"tcp_user_timeout":          ownTimeouts,
}

// Warnings returns a message for each ignored URL parameter. The messages never contain values.
func (c *Config) Warnings() []string {
	var warnings []string
	for _, name := range slices.Sorted(maps.Keys(c.ignored)) {
		warnings = append(warnings, name+" is ignored: "+ignoredParameters[name])
	}
	return warnings
}
