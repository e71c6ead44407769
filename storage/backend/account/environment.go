package account

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"os"
	"slices"
	"strings"

	"golang.org/x/net/http/httpproxy"

	"godwit/transfer/place"
)

// Environment is what the environment of a process says about a store. A command sends it to the node that
// it attaches to.
type Environment struct {
	// Settings are complete, unless Problem says why there are none.
	Settings Settings
	Problem  string
	// Identity is a hash of the variables that select the credentials.
	Identity string
	Proxy    httpproxy.Config
}

// Environment reads the environment of this process.
func (p Provider) Environment() *Environment {
	env := &Environment{Identity: p.identity(), Proxy: *httpproxy.FromEnvironment()}
	s, err := p.FromEnvironment()
	if err == nil {
		s, err = p.Complete(s)
	}
	if err != nil {
		env.Problem = err.Error()
		return env
	}
	// The endpoint is compared with those of remotes, so it needs their canonical form.
	endpoint, e := place.NormalizeEndpoint(s.Endpoint, "")
	if e != nil {
		env.Problem = "invalid endpoint in the environment: " + e.Message
		return env
	}
	env.Settings = s
	env.Settings.Endpoint = endpoint
	return env
}

func (p Provider) identity() string {
	prefixes := append([]string{"HOME="}, p.Variables...) // the tools of a cloud keep their logins there
	variables := slices.DeleteFunc(os.Environ(), func(variable string) bool {
		return !slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(variable, prefix) })
	})
	slices.Sort(variables)
	return fmt.Sprintf("%x", sha256.Sum256(fmt.Appendf(nil, "%q", variables)))
}

// Site returns the server that is recorded with new work. Work that is created without one must not run
// later, because its record would not say where.
func (e *Environment) Site() string { return cmp.Or(e.Settings.Endpoint, "no account") }
