package cli

import (
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// everydayCommands groups the top-level commands that an individual user needs.
var everydayCommands = helpGroups{
	{"Move files", "get put cp mv sync check ls rm"},
	{"Manage transfers and remotes", "status transfer background remote"},
	{"Run a service", "serve"},
	{"Other commands", ""},
}

// serviceCommands groups the remaining top-level commands. The short help page lists only their names.
var serviceCommands = helpGroups{
	{"Operate a service", "health doctor node link state certs"},
	{"Organize jobs", "group completion task warm"},
	{"Control access", "namespace token binding whoami"},
}

// HelpLayout controls how a command's flags appear in its help.
type HelpLayout struct {
	Groups []HelpGroup
	// Common lists the flags shown on the short help page. If it is empty, all flags except rareFlags are shown.
	Common []string
}

// SetHelpLayout sets a custom help layout for a command with many flags.
func (a *App) SetHelpLayout(cmd *cobra.Command, layout HelpLayout) {
	if a.layouts == nil {
		a.layouts = map[*cobra.Command]HelpLayout{}
	}
	a.layouts[cmd] = layout
}

func (a *App) layoutOf(cmd *cobra.Command) HelpLayout {
	if layout, found := a.layouts[cmd]; found {
		return layout
	}
	return defaultLayout
}

// defaultLayout is used for commands without a custom layout.
var defaultLayout = HelpLayout{Groups: []HelpGroup{
	{"Flags", ""},
	{"Output", "quiet no-progress output"},
	{"Background", "detach then"},
	{"godwit service", "server namespace keys-dir api-token-file tls-ca tls-cert tls-key data-dir log-level"},
}}

// rareFlags are omitted from the short help page in the default layout.
const rareFlags = "data-dir log-level keys-dir tls-ca tls-cert tls-key version"

func (l HelpLayout) isCommon(f *pflag.Flag) bool {
	if len(l.Common) == 0 {
		return !hasWord(rareFlags, f.Name)
	}
	return slices.Contains(l.Common, f.Name)
}
