package hostgate

import (
	"testing"
	"testing/synctest"

	"godwit/internal/invariants/invariantstest"
	"godwit/transfer/hostlimit"
)

func TestWrongCountIsFound(t *testing.T) {
	for want, seed := range map[string]func(*Pass){
		"waiting requests":             func(p *Pass) { p.login.waiting++ },
		"active requests by copy side": func(p *Pass) { p.gate.shared.bySide[Source]++ },
		"holders: cached 0":            func(p *Pass) { p.login.release(p, p.began) },
		"connections in use":           func(p *Pass) { p.countInUse(1) },
	} {
		synctest.Test(t, func(t *testing.T) {
			pass := enterAfter(New().Context(t.Context(), read), t, 0)
			seed(pass)
			invariantstest.WantViolation(t, want, func() { pass.Report(hostlimit.Served) })
		})
	}
}
