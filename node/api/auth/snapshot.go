package auth

import (
	"crypto/sha256"
	"net/netip"
	"slices"
	"strings"
	"time"

	"godwit/actors/record"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/transfer/namespace"
)

// Snapshot is an immutable copy of the cluster's namespaces, tokens and role bindings.
type Snapshot struct {
	record *recordpb.Teams
	// read is the start time of the state store request that produced this snapshot.
	read time.Time
	// settings are sorted by name and include the default namespace.
	settings []namespace.Settings
	// tokens are indexed by hash.
	tokens map[string]*recordpb.Token
}

func newSnapshot(m *recordpb.Teams, read time.Time) *Snapshot {
	s := &Snapshot{record: m, read: read, tokens: make(map[string]*recordpb.Token, len(m.GetTokens()))}
	var settings namespace.Fixed
	for _, n := range m.GetNamespaces() {
		settings = append(settings, settingsOf(n))
	}
	s.settings = settings.All()
	i := slices.IndexFunc(s.settings, func(s namespace.Settings) bool { return s.Name == namespace.Default })
	s.settings[i].ClosedRoots = m.GetClosedRoots()
	for _, t := range m.GetTokens() {
		s.tokens[string(t.GetHash())] = t
	}
	return s
}

func settingsOf(n *recordpb.Namespace) namespace.Settings {
	s := namespace.Settings{
		Name:       n.GetName(),
		Roots:      n.GetRoots(),
		Commands:   n.GetCommands(),
		Weight:     int(n.GetWeight()),
		MaxRunning: int(n.GetMaxRunning()),
		MaxQueued:  int(n.GetMaxQueued()),
	}
	for _, text := range n.GetEgressAllow() {
		if prefix, err := netip.ParsePrefix(text); err == nil { // it was checked before it was stored
			s.EgressAllow = append(s.EgressAllow, prefix)
		}
	}
	return s
}

// Lookup returns the settings of a namespace, and false if it does not exist.
func (s *Snapshot) Lookup(name string) (namespace.Settings, bool) {
	i, found := slices.BinarySearchFunc(s.settings, name, func(s namespace.Settings, name string) int { return strings.Compare(s.Name, name) })
	if !found {
		return namespace.Settings{Name: name}, false
	}
	return s.settings[i], true
}

// Token returns the identity for a bearer token, even if the token has expired. It returns false if the token is
// unknown.
func (s *Snapshot) Token(secret string) (Identity, bool) {
	t, found := s.tokens[string(hash(secret))]
	if !found {
		return Identity{}, false
	}
	name := t.GetName()
	if t.GetNamespace() != "" {
		name = t.GetNamespace() + "/" + name
	}
	return Identity{
		Name:    name,
		Grants:  []Grant{tokenGrant(t)},
		Expires: record.FromTimestamp(t.GetExpires()),
	}, true
}

// hash returns the hash of a token. It needs neither salt nor stretching, because tokens are
// random.
func hash(secret string) []byte {
	sum := sha256.Sum256([]byte(secret))
	return sum[:]
}

// Grants returns the roles that the bindings grant to a subject of an issuer.
func (s *Snapshot) Grants(issuer, subject string, groups []string) []Grant {
	var grants []Grant
	for _, b := range s.record.GetBindings() {
		if b.GetIssuer() != issuer {
			continue
		}
		matchesSubject := b.GetSubject() == "" || match(b.GetSubject(), subject)
		matchesGroup := b.GetGroup() == "" || slices.Contains(groups, b.GetGroup())
		if matchesSubject && matchesGroup {
			grants = append(grants, bindingGrant(b))
		}
	}
	return grants
}

// GrantsIn returns the roles of all tokens and bindings of a namespace, including expired tokens.
func (s *Snapshot) GrantsIn(ns string) (grants []Grant) {
	for _, t := range s.record.GetTokens() {
		if t.GetNamespace() == ns {
			grants = append(grants, tokenGrant(t))
		}
	}
	for _, b := range s.record.GetBindings() {
		if b.GetNamespace() == ns {
			grants = append(grants, bindingGrant(b))
		}
	}
	return grants
}

func tokenGrant(t *recordpb.Token) Grant {
	return Grant{t.GetNamespace(), Role(t.GetRole()), record.TokenFingerprint(t.GetHash())}
}

func bindingGrant(b *recordpb.Binding) Grant {
	return Grant{b.GetNamespace(), Role(b.GetRole()), record.BindingFingerprint(b)}
}

// match reports whether all of text matches a pattern in which * stands for any text. Unlike in
// path.Match, * also matches slashes, which occur in the subjects of CI jobs.
func match(pattern, text string) bool {
	literals := strings.Split(pattern, "*")
	if len(literals) == 1 {
		return pattern == text
	}
	text, found := strings.CutPrefix(text, literals[0])
	for _, literal := range literals[1 : len(literals)-1] {
		if found {
			_, text, found = strings.Cut(text, literal)
		}
	}
	return found && strings.HasSuffix(text, literals[len(literals)-1])
}
