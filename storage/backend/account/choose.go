package account

import (
	"cmp"
	"errors"
	"fmt"

	"godwit/transfer/place"
)

// wish holds the account settings requested by a location and its remote.
type wish struct {
	Settings
	authorities string
	// site is the endpoint that was set in the environment when the job was created, or "".
	site string
}

// choice holds the server and credentials selected for a location.
type choice struct {
	Settings
	// restricted is true if the egress rules apply, because a client of the service specified the server.
	restricted bool
}

// errNoCommand indicates that the command that supplied a transfer's settings is no longer running. It is the only
// temporary error that choose returns.
var errNoCommand = errors.New("transfer settings are not available from any running command; run the original command again")

// choose selects the server and credentials for w. The environment's secret and the service's token are only ever sent
// to the environment's own endpoint.
func (c *Config) choose(w wish) (choice, error) {
	env := cmp.Or(c.Environment, &Environment{})
	named := w.Endpoint != ""
	needsIdentity := w.Secret == "" && !w.Anonymous
	needsEnvironment := !named || needsIdentity
	switch {
	case c.Environment == nil && needsEnvironment:
		return choice{}, errNoCommand
	case named:
	case needsIdentity && c.NoIdentity:
		return choice{}, place.NoIdentity("")
	case env.Problem != "":
		return choice{}, errors.New(env.Problem)
	case w.site != "" && w.site != env.Site():
		return choice{}, fmt.Errorf("job was created for %s, but the current settings point to %s; "+
			"restore the settings, or remove the job and create it again", w.site, env.Site())
	default:
		w.Endpoint = env.Settings.Endpoint
	}

	// Apply the egress rules to client-supplied secrets too, because a secret can name its own token server.
	fromClient := named || w.Secret != ""
	chosen := choice{Settings: w.Settings, restricted: !c.Personal && fromClient}
	ownServer := w.Endpoint == env.Settings.Endpoint && (c.Personal || w.authorities == "")
	switch {
	case !needsIdentity:
	case ownServer && !c.NoIdentity:
		chosen.User = cmp.Or(w.User, env.Settings.User)
		chosen.Secret = env.Settings.Secret
		chosen.Anonymous = env.Settings.Anonymous
	case !c.Personal:
		chosen.Anonymous = true
	}
	var err error
	chosen.Settings, err = c.Provider.Complete(chosen.Settings)
	return chosen, err
}
