package postgres

import (
	"context"

	"github.com/jackc/pgx/v5/pgconn"

	"godwit/storage"
)

// statement is SQL with its arguments. Arguments and results have the types text or bytea, whose binary
// format is just their bytes.
type statement struct {
	sql  string
	args [][]byte
}

func query(sql string, args ...string) statement {
	s := statement{sql: sql}
	for _, arg := range args {
		s.args = append(s.args, []byte(arg))
	}
	return s
}

// localSettings makes commits durable regardless of the server's default, without weakening a stricter setting. It also
// sets a timeout shorter than requestTimeout, so that the server aborts a blocked statement before the node gives up on
// it. On any server other than the one that started at $1, it prevents the transaction from writing.
const localSettings = `SELECT ` + startTime + `, current_setting('transaction_read_only'),
	CASE WHEN ` + startTime + ` <> $1 THEN set_config('transaction_read_only', 'on', true) END,
	set_config('statement_timeout', '6s', true),
	CASE current_setting('synchronous_commit') WHEN 'off' THEN set_config('synchronous_commit', 'on', true) END`

// read runs read-only statements and returns a result for each.
func (p pool) read(ctx context.Context, statements ...statement) ([]*pgconn.Result, *failure) {
	results, f := p.write(ctx, statements...)
	if f != nil && f.kind == storage.ErrUnknown {
		f.kind = storage.ErrUnavailable
	}
	return results, f
}

// write runs statements in one transaction, and returns a result for each.
func (p pool) write(ctx context.Context, statements ...statement) ([]*pgconn.Result, *failure) {
	conn, err := p.acquire(ctx)
	if err != nil {
		return nil, connectFailure(err).at(p.cfg.String())
	}
	if err := storage.CheckPrecondition(ctx); err != nil { // the lease may have expired during the wait
		conn.Release()
		return nil, &failure{storage.ErrUnavailable, err}
	}
	results, err := transact(ctx, conn.Value(), p.primary.current(), statements)
	if err != nil {
		p.discard(ctx, conn, err)
		return nil, requestFailure(err).at(p.cfg.String())
	}
	conn.Release()
	return results, nil
}

// transact runs statements in one transaction, provided that conn leads to the given server.
func transact(ctx context.Context, conn *pgconn.PgConn, on server, statements []statement) ([]*pgconn.Result, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	binary := []int16{1}
	var batch pgconn.Batch
	batch.ExecParams("BEGIN ISOLATION LEVEL READ COMMITTED", nil, nil, nil, nil)
	batch.ExecParams(localSettings, [][]byte{[]byte(on.started)}, nil, nil, nil)
	for _, s := range statements {
		batch.ExecParams(s.sql, s.args, nil, binary, binary)
	}
	batch.ExecParams("COMMIT", nil, nil, nil, nil)
	results, err := conn.ExecBatch(ctx, &batch).ReadAll()
	if len(results) > 1 && len(results[1].Rows) > 0 {
		settings := results[1].Rows[0]
		readOnly := string(settings[1]) == "on"
		switch {
		case string(settings[0]) != on.started:
			return nil, errServerChanged
		case readOnly && (on.writable || hasCode(err, codeReadOnly)): // another server may have been promoted
			return nil, errReadOnly
		}
	}
	switch {
	case err != nil:
		return nil, err
	case len(results) != len(statements)+3:
		return nil, errIncomplete
	}
	return results[2 : len(results)-1], nil
}

// firstValue returns the first column of the first row, or "".
func firstValue(r *pgconn.Result) string {
	if len(r.Rows) == 0 || len(r.Rows[0]) == 0 {
		return ""
	}
	return string(r.Rows[0][0])
}
