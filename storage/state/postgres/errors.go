package postgres

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"

	"godwit/storage"
)

// SQLSTATE codes and classes.
const (
	codeProtocol           = "08P01"
	codeReadOnly           = "25006"
	classLogin             = "28"
	codeNoDatabase         = "3D000"
	codeNoSchema           = "3F000"
	codeNoPrivilege        = "42501"
	codeNoTable            = "42P01"
	codeTableExists        = "42P07"
	codeNoUniqueKey        = "42P10"
	codeNoSetting          = "42704"
	codeDiskFull           = "53100"
	codeTooManyConnections = "53300"
	codeLockTimeout        = "55P03"
	codeQueryCanceled      = "57014"
)

var (
	errStandby       = errors.New("server is a standby")
	errReadOnly      = errors.New("database is read-only; check its free disk space and default_transaction_read_only")
	errFormerPrimary = errors.New("server is a former primary; keep it stopped, or restart all nodes to return to its older state")
	errServerChanged = errors.New("database server was restarted or replaced")
	errIncomplete    = errors.New("incomplete response from server")
)

// hasCode reports whether err is a server error with the given SQLSTATE code.
func hasCode(err error, code string) bool {
	refusal, ok := errors.AsType[*pgconn.PgError](err)
	return ok && refusal.Code == code
}

// isFull reports whether the server or PgBouncer rejected a connection because it has too many.
func isFull(err error) bool {
	refusal, ok := errors.AsType[*pgconn.PgError](err)
	return ok && (refusal.Code == codeTooManyConnections || strings.Contains(refusal.Message, "no more connections allowed"))
}

// failure is an error together with its storage error kind.
type failure struct {
	kind storage.Kind
	err  error
}

// of converts the failure to a storage error for an operation.
func (f *failure) of(op, key string) error {
	return &storage.Error{Op: op, Name: key, Kind: f.kind, Err: f.err}
}

// at returns the failure with the database URL added to its message.
func (f *failure) at(database string) *failure {
	return &failure{f.kind, fmt.Errorf("%s: %w", database, f.err)}
}

// connectFailure classifies an error that occurred before a request was sent.
func connectFailure(err error) *failure {
	if refusal, ok := errors.AsType[*pgconn.PgError](err); ok {
		// PgBouncer uses the same SQLSTATE code for all its errors, so they can be told apart only by their message.
		poolerSays := func(text string) bool { return refusal.Code == codeProtocol && strings.Contains(refusal.Message, text) }
		switch {
		case strings.HasPrefix(refusal.Code, classLogin), poolerSays("authentication failed"):
			return &failure{storage.ErrDenied, fmt.Errorf("%w; check the user, and the password in the URL, PGPASSWORD or ~/.pgpass", refusal)}
		case isFull(refusal):
			return &failure{storage.ErrUnavailable, fmt.Errorf(
				"%w; each node needs %d connections: raise max_connections, or the user, database or pooler limit", refusal, idleConnections)}
		case refusal.Code == codeNoPrivilege:
			return &failure{storage.ErrDenied, fmt.Errorf("%w; grant CONNECT on the database", refusal)}
		case refusal.Code == codeNoDatabase, poolerSays("no such database"):
			return &failure{storage.ErrInvalid, fmt.Errorf("%w; create the database, or correct its name", refusal)}
		case refusal.Code == codeNoSetting, poolerSays("unsupported startup parameter"):
			return &failure{storage.ErrInvalid, fmt.Errorf("%w; check options and PGOPTIONS", refusal)}
		}
	}
	if untrusted, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		return &failure{storage.ErrDenied, fmt.Errorf("%w; check the host name and sslrootcert", untrusted)}
	}
	if _, joined := err.(interface{ Unwrap() []error }); !joined {
		return &failure{storage.ErrUnavailable, fmt.Errorf("cannot connect to the database: %w", err)}
	}
	// Each connection attempt, with and without TLS, is on a separate line.
	attempts := slices.Compact(strings.Split(err.Error(), "\n"))
	text := strings.Join(attempts, "; ")
	if errors.Is(err, errFormerPrimary) { // put the cause first, because long messages are truncated
		return &failure{storage.ErrUnavailable, fmt.Errorf("refusing a former primary, and no other host is usable (%s)", text)}
	}
	if errors.Is(err, errStandby) {
		return &failure{storage.ErrUnavailable, fmt.Errorf("found only a standby; specify the primary in the URL, or all hosts separated by commas (%s)", text)}
	}
	return &failure{storage.ErrUnavailable, errors.New("cannot connect to the database: " + text)}
}

// requestFailure classifies an error that occurred after a transaction was sent. Only specific errors guarantee a
// rollback, because a pooler or a server that is shutting down may report an error even after the commit.
func requestFailure(err error) *failure {
	refusal, ok := errors.AsType[*pgconn.PgError](err)
	switch {
	case errors.Is(err, errReadOnly), errors.Is(err, errServerChanged):
		return &failure{storage.ErrUnavailable, err}
	case errors.Is(err, context.DeadlineExceeded):
		return &failure{storage.ErrUnknown, fmt.Errorf("database is not responding: %w", err)}
	case !ok || refusal.SeverityUnlocalized != "ERROR":
		return &failure{storage.ErrUnknown, err}
	}
	switch refusal.Code {
	case codeNoPrivilege:
		return &failure{storage.ErrDenied, fmt.Errorf(
			"%w; create a schema with 'CREATE SCHEMA name AUTHORIZATION user', and add schema=name to the URL", err)}
	case codeTableExists:
		return &failure{storage.ErrInvalid, fmt.Errorf("%w; choose another schema", err)}
	case codeDiskFull:
		return &failure{storage.ErrFull, err}
	case codeNoTable, codeNoSchema:
		return &failure{storage.ErrUnavailable, fmt.Errorf("state was deleted from the database and must be restored: %w", err)}
	case codeNoUniqueKey:
		return &failure{storage.ErrUnavailable, fmt.Errorf("godwit_records has no primary key; wait for pg_restore to finish, or restore again: %w", err)}
	case codeLockTimeout, codeQueryCanceled:
		return &failure{storage.ErrUnavailable, fmt.Errorf("%w; check the database for locks", err)}
	}
	return &failure{storage.ErrUnknown, err}
}
