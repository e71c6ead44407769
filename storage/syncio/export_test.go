package syncio

// Token returns the token of a path in the run.
func (m *Mirror) Token(path string) string { return m.token(path) }

// SetMounts replaces the mount points of the system.
func (m *Mirror) SetMounts(points ...string) { m.systemMounts = func() []string { return points } }
