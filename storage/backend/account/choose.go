package account

import (
	"cmp"
	"errors"
	"fmt"

	"godwit/transfer/place"
)

// wish is what a location and its remote say about their account.
type wish struct {
	Settings
	authorities string
	// site is the server that the environment had when the work was created, or "".
	site string
}

// choice is the account with which a wish is served.
type choice struct {
	Settings
	// restricted means that a caller of a service has named a server, so that the egress rules apply.
	restricted bool
}

// errNoCommand is the only temporary error of choose.
var errNoCommand = errors.New("transfer settings are not available from any running command; run the original command again")

// choose decides which server and credentials serve a wish. The secret of the environment goes only to the
// environment's own endpoint, and so does the token of a service.
func (c *Config) choose(w wish) (choice, error) {
	env := cmp.Or(c.Environment, &Environment{})
	named := w.Endpoint != ""
	needsIdentity := w.Secret == "" && !w.Anonymous
	switch {
	case c.Environment == nil && (!named || needsIdentity):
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

	// A secret can name the server that issues tokens.
	chosen := choice{Settings: w.Settings, restricted: !c.Personal && (named || w.Secret != "")}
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
