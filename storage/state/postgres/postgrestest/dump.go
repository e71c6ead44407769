package postgrestest

import (
	"errors"
	"os"
	"path/filepath"
)

// Dump returns the database as a script for psql.
func (s *Server) Dump() ([]byte, error) {
	path := filepath.Join(s.dir, "dump.sql")
	if err := run(s.dir, "pg_dump", "--no-owner", "--file="+path, "--dbname="+URL(s.Addr)); err != nil {
		return nil, err
	}
	script, err := os.ReadFile(path)
	return script, errors.Join(err, os.Remove(path))
}

// Restore runs a script returned by [Server.Dump].
func (s *Server) Restore(script []byte) error {
	path := filepath.Join(s.dir, "restore.sql")
	if err := os.WriteFile(path, script, 0o644); err != nil {
		return err
	}
	return run(s.dir, "psql", "--no-psqlrc", "--set=ON_ERROR_STOP=1", "--file="+path, "--dbname="+URL(s.Addr))
}
