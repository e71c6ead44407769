package mirror

// Token returns the token of the run.
func (m *Mirror) Token() string { return m.token }
