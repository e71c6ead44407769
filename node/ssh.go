package node

import (
	"os/user"
	"path/filepath"

	"godwit/node/config"
)

// UserSSH returns the settings that ssh uses by default in an environment. Its configuration file is not read.
func UserSSH(lookup func(string) (string, bool)) SSH {
	settings := SSH{KnownHosts: []string{config.SystemKnownHosts}}
	settings.Agent, _ = lookup("SSH_AUTH_SOCK")
	if settings.User, _ = lookup("USER"); settings.User == "" {
		if current, err := user.Current(); err == nil {
			settings.User = current.Username
		}
	}
	if home := config.HomeFolder(lookup); home != "" {
		folder := filepath.Join(home, ".ssh")
		settings.KnownHosts = []string{filepath.Join(folder, "known_hosts"), config.SystemKnownHosts}
		for _, name := range []string{"id_ed25519", "id_ecdsa", "id_rsa"} {
			settings.Keys = append(settings.Keys, filepath.Join(folder, name))
		}
	}
	return settings
}
