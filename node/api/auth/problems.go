package auth

import (
	"fmt"
	"os"
	"slices"
	"time"

	recordpb "godwit/protos/godwit/record/v1"
)

// expiryWarning is how long before its expiry a token is reported. The period is capped at a tenth of the token's
// lifetime.
const expiryWarning = 7 * 24 * time.Hour

// TeamsProblems reports conflicts between the node's configuration and the stored namespaces and role bindings, as well
// as tokens that are about to expire. It uses only the Roots, HasCommand and HasIssuer fields of cfg.
func TeamsProblems(cfg RegistryConfig, m *recordpb.Teams, now time.Time) []string {
	var problems []string
	report := func(format string, args ...any) { problems = append(problems, fmt.Sprintf(format, args...)) }
	for _, n := range m.GetNamespaces() {
		if err := checkRoots(cfg.Roots, m, n); err != nil {
			report("namespace %s: %v", n.GetName(), err)
		}
		for _, root := range n.GetRoots() {
			if _, err := os.Stat(root); err != nil {
				report("namespace %s: %v", n.GetName(), err)
			}
		}
		for _, name := range slices.DeleteFunc(slices.Clone(n.GetCommands()), cfg.HasCommand) {
			report("namespace %s: command %s is not configured", n.GetName(), name)
		}
	}
	for _, b := range m.GetBindings() {
		if !cfg.HasIssuer(b.GetIssuer()) {
			report("binding %s: issuer %s is not configured", b.GetId(), b.GetIssuer())
		}
	}
	for _, t := range m.GetTokens() {
		expires := t.GetExpires().AsTime()
		notice := min(expires.Sub(t.GetCreated().AsTime())/10, expiryWarning)
		if t.Expires != nil && expires.Before(now.Add(notice)) {
			report("token %s in namespace %s is only valid until %s", t.GetName(), home(t.GetNamespace()), expires.Format(time.RFC3339))
		}
	}
	return problems
}
