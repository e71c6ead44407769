package service

import (
	"strings"

	"godwit/cmd/godwit/internal/cli"
)

// nodeLayout returns the help layout for a command that takes node flags. common is a space-separated list of the flags
// on the short help page.
func nodeLayout(common string) cli.HelpLayout {
	return cli.HelpLayout{
		Common: strings.Fields(common),
		Groups: []cli.HelpGroup{
			{Title: "Storage", Names: "config data-dir file-root state-store bucket secrets-key-file retention"},
			{
				Title: "API",
				Names: "api-addr keys-dir api-token-file tls-cert tls-key tls-ca client-certs insecure no-ui " +
					"api-* tls-* oidc* audit* *token*",
			},
			{Title: "Cluster", Names: "name join advertise remote-addr gossip-addr gossip-*"},
			{Title: "Limits", Names: "slots limit-rate host-connections request-rate egress-allow memory-budget min-* max-*"},
			{Title: "Outgoing connections", Names: "proxy no-proxy known-hosts *proxy* *ssh*"},
			{Title: "Output", Names: "output log-*"},
			{Title: "Other flags"},
		},
	}
}
