package mirror

// Token returns the token of a path in the run.
func (m *Mirror) Token(path string) string { return m.token(path) }
