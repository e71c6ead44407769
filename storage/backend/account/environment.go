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

// Environment holds the store settings found in a process's environment variables.
type Environment struct {
	// Settings holds the validated settings. If they could not be determined, Problem holds the error message.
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
	// Normalize the endpoint so that it can be compared with the endpoints of remotes.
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
	prefixes := append([]string{"HOME="}, p.Variables...) // cloud CLIs store their logins under HOME
	variables := slices.DeleteFunc(os.Environ(), func(variable string) bool {
		return !slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(variable, prefix) })
	})
	slices.Sort(variables)
	return fmt.Sprintf("%x", sha256.Sum256(fmt.Appendf(nil, "%q", variables)))
}

// Site returns the endpoint to record in a new job, which ties the job to that server. If no endpoint is configured, it
// returns a placeholder, so that the job cannot later run against a server that is configured afterwards.
func (e *Environment) Site() string { return cmp.Or(e.Settings.Endpoint, "no account") }
