package subprocess

// maxOutput is how much of a command's output is kept, in bytes.
const maxOutput = 64 << 10

// tail is a writer that keeps only the last maxOutput bytes. The zero value is ready to use.
type tail struct{ kept []byte }

// Write implements io.Writer. It never fails.
func (t *tail) Write(p []byte) (int, error) {
	n := len(p)
	p = p[max(len(p)-maxOutput, 0):]
	// Trim the buffer only at twice the limit, so that small writes are cheap.
	if len(t.kept)+len(p) > 2*maxOutput {
		last := t.kept[max(len(t.kept)-maxOutput, 0):]
		t.kept = t.kept[:copy(t.kept, last)]
	}
	t.kept = append(t.kept, p...)
	return n, nil
}

// String returns the last maxOutput bytes or fewer.
func (t *tail) String() string { return string(t.kept[max(len(t.kept)-maxOutput, 0):]) }
