package syncio

// Token returns the token of a path in the run.
func (s *Syncer) Token(path string) string { return s.token(path) }

// SetMounts replaces the mount points of the system.
func (s *Syncer) SetMounts(points ...string) { s.systemMounts = func() []string { return points } }
