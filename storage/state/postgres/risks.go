package postgres

import "context"

// risks lists unsafe server settings that a transaction cannot override.
var risks = []struct{ condition, text string }{
	{`current_setting('fsync') = 'off'`, "fsync is off: a power failure can corrupt the state"},
	{`current_setting('autovacuum') = 'off'`, "autovacuum is off: the table will grow with every write"},
	{
		`EXISTS (SELECT FROM pg_stat_replication)
			AND (current_setting('synchronous_standby_names') = '' OR current_setting('synchronous_commit') = 'local')`,
		"replication is asynchronous: a failover can lose accepted transfers; set synchronous_standby_names, and set synchronous_commit to on",
	},
}

// Risks describes the server settings that put the stored state at risk.
func (s *Store) Risks(ctx context.Context) ([]string, error) {
	var found []string
	for _, risk := range risks {
		results, f := s.pool.read(ctx, query("SELECT 'yes' WHERE "+risk.condition))
		if f != nil {
			return nil, f.of("read", "settings")
		}
		if len(results[0].Rows) > 0 {
			found = append(found, risk.text)
		}
	}
	return found, nil
}
