package auth

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"godwit/transfer/chars"
	"godwit/transfer/errcode"
)

// maxListedGroups is the maximum number of groups listed in an access-denied error.
const maxListedGroups = 20

// userClaims are the claims that may hold a user name, in order of preference. Entra's version 1 tokens
// use "upn", and GitHub Actions uses "actor".
var userClaims = []string{"preferred_username", "upn", "email", "name", "actor"}

// Claims holds the claims of a valid token.
type Claims struct {
	// Issuer is the name of the issuer in the configuration.
	Issuer, Subject string
	// User is the user name, or "". It is for display only, because users can often change it.
	User    string
	Expires time.Time

	// boundSubject and groups are the values that are matched against role bindings. They never contain an unverified
	// email address.
	boundSubject string
	groups       []string
	// note explains why the token has fewer groups than the user may expect. It is appended to the error if access is
	// denied.
	note string
}

// Grants returns the roles of the bindings that match the token.
func (c Claims) Grants(s *Snapshot) []Grant { return s.Grants(c.Issuer, c.boundSubject, c.groups) }

// Denial returns the error for a token that matches no binding.
func (c Claims) Denial() error {
	listed := fmt.Sprintf("%.100q", c.groups[:min(len(c.groups), maxListedGroups)])
	if more := len(c.groups) - maxListedGroups; more > 0 {
		listed += fmt.Sprintf(" and %d more", more)
	}
	return errcode.Errorf(errcode.Denied, "no role binding for issuer %s matches subject %q or groups %s%s; ask an administrator for access",
		c.Issuer, c.Subject, listed, c.note)
}

// claimSet is the decoded payload of a token, or an object in it.
type claimSet map[string]any

func (s claimSet) read(subject, groupsClaim string) Claims {
	c := Claims{Subject: subject}
	unverified := func(value string) bool { return s.isUnverified("email", value) || s.isUnverified(groupsClaim, value) }
	if !unverified(c.Subject) {
		c.boundSubject = c.Subject
	}
	claim, found := s.lookup(groupsClaim)
	all := groupsOf(claim)
	c.groups = slices.DeleteFunc(all, unverified)
	_, omitted := s.lookup("_claim_names." + groupsClaim)
	switch {
	case c.boundSubject == "" || len(c.groups) < len(all):
		c.note = " (the token's email address is not verified)"
	case !found && (omitted || s["hasgroups"] != nil): // Entra's two markers
		c.note = " (the provider omitted the groups because the user has too many)"
	case !found:
		c.note = fmt.Sprintf(" (the token has no %q claim)", groupsClaim)
	}
	for _, name := range userClaims {
		if user, _ := s[name].(string); user != "" && !unverified(user) {
			c.User = chars.Printable(fmt.Sprintf("%.128s", user))
			break
		}
	}
	return c
}

// lookup returns the claim with the given name or, if there is none, the nested claim with that path. Any
// element of the path may itself contain dots.
func (s claimSet) lookup(name string) (value any, found bool) {
	value, found = s[name]
	for i := strings.LastIndexByte(name, '.'); i >= 0 && !found; i = strings.LastIndexByte(name[:i], '.') {
		if nested, ok := s[name[:i]].(map[string]any); ok {
			value, found = claimSet(nested).lookup(name[i+1:])
		}
	}
	return value, found
}

// isUnverified reports whether value is an address that the token marks as unverified, for example with
// "email_verified": false for the claim "email". value may have a prefix, as in "samlp|ann@example.com". If the token
// has that mark but not the claim itself, any address is treated as unverified.
func (s claimSet) isUnverified(claim, value string) bool {
	if mark, _ := s.lookup(claim + "_verified"); !strings.EqualFold(fmt.Sprint(mark), "false") {
		return false
	}
	email, _ := s.lookup(claim)
	address, _ := email.(string)
	if address == "" {
		return strings.Contains(value, "@")
	}
	return strings.EqualFold(value, address) || strings.EqualFold(value[strings.LastIndexAny(value, "|:")+1:], address)
}

// groupsOf returns the group names in a claim, which may be a string, a list or, as with Zitadel, an object keyed by
// role name.
func groupsOf(claim any) (groups []string) {
	switch claim := claim.(type) {
	case string:
		groups = append(groups, claim)
	case []any:
		for _, item := range claim {
			groups = append(groups, groupsOf(item)...)
		}
	case map[string]any:
		for _, role := range slices.Sorted(maps.Keys(claim)) {
			if _, ok := claim[role].(map[string]any); ok {
				groups = append(groups, role)
			}
		}
	}
	return groups
}
