package cli

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// everydayCommands are the groups of the top-level commands that one person needs.
var everydayCommands = helpGroups{
	{"Move files", "get put cp mv sync check ls rm"},
	{"Manage transfers and remotes", "status transfer background remote"},
	{"Run a service", "serve"},
	{"Other commands", ""},
}

// serviceCommands are the groups of the remaining top-level commands. The short page only names them.
var serviceCommands = helpGroups{
	{"Operate a service", "health doctor node link state certs"},
	{"Organize jobs", "group completion task warm"},
	{"Control access", "namespace token binding whoami"},
}

// HelpLayout is how the flags of a command are shown.
type HelpLayout struct {
	Groups []HelpGroup
	// Common lists the flags of the short page. If it is empty, all but rareFlags are shown.
	Common []string
}

// SetHelpLayout gives a command with many flags its own layout.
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

// defaultLayout is the layout of all other commands.
var defaultLayout = HelpLayout{Groups: []HelpGroup{
	{"Flags", ""},
	{"Output", "quiet no-progress output"},
	{"Background", "detach then"},
	{"godwit service", "server namespace keys-dir api-token-file tls-ca tls-cert tls-key data-dir log-level"},
}}

// rareFlags are left off the short page of a command with the default layout.
const rareFlags = "data-dir log-level keys-dir tls-ca tls-cert tls-key version"

func (l HelpLayout) isCommon(f *pflag.Flag) bool {
	if len(l.Common) == 0 {
		return !slices.Contains(strings.Fields(rareFlags), f.Name)
	}
	return slices.Contains(l.Common, f.Name)
}
