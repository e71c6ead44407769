package cli

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

const (
	// maxWidth and maxLines limit the size of the short help page. minWidth is the narrowest readable width.
	maxWidth, minWidth = 100, 40
	maxLines           = 50
	// shortExamples is the number of examples on the short page.
	shortExamples = 3
)

// EnvironmentHelp is shown with the flags of a command.
const EnvironmentHelp = "Most flags can be set as environment variables, such as GODWIT_DATA_DIR."

// InstallHelp installs the help function and the --help and --help-all flags for root and its subcommands.
//
// The text comes from the commands. The short page shows the first paragraph of Long and the first three examples, so
// these must make sense on their own.
func (a *App) InstallHelp(root *cobra.Command) {
	flags := root.PersistentFlags()
	all := false
	wanted := flags.BoolP("help", "h", false, "show common flags")
	flags.BoolFunc("help-all", "show all flags and examples", func(string) error {
		*wanted = true
		all = true
		return nil
	})
	root.SetHelpFunc(func(cmd *cobra.Command, _ []string) {
		if cmd.Name() == "help" { // godwit help get --help-all
			cmd, _, _ = root.Find(cmd.Flags().Args())
		}
		width := min(max(cmp.Or(a.Columns(a.Stdout), maxWidth), minWidth), maxWidth)
		fmt.Fprint(cmd.OutOrStdout(), pageOf(cmd, a.layoutOf(cmd), all).text(width))
	})
}

// HelpPage is a command's help text before line wrapping.
type HelpPage struct {
	Paragraphs, Usage, Examples []string
	Commands, Flags             []HelpSection
	footer                      string
}

// HelpSection is a list of commands or flags under a title.
type HelpSection struct {
	Title string
	Rows  []HelpRow
}

// HelpRow is a command or a flag with its description.
type HelpRow struct{ Name, Description string }

// FullHelp returns the page that --help-all shows for a command.
func (a *App) FullHelp(cmd *cobra.Command) HelpPage { return pageOf(cmd, a.layoutOf(cmd), true) }

// pageOf returns the help page of a command: the complete page if all is set, and otherwise the
// short page.
func pageOf(cmd *cobra.Command, l HelpLayout, all bool) HelpPage {
	p := HelpPage{
		Paragraphs: strings.Split(cmp.Or(cmd.Long, cmd.Short+"."), "\n\n"),
		Usage:      usageOf(cmd),
		Examples:   examplesOf(cmd),
		Commands:   commandSections(cmd),
		Flags:      l.sections(cmd, func(*pflag.Flag) bool { return true }),
	}
	if cmd.HasAvailableSubCommands() {
		p.footer = fmt.Sprintf("Run '%s COMMAND --help' for more information about a command.", cmd.CommandPath())
	}
	if all {
		if len(p.Flags) > 0 && cmd.HasParent() {
			p.footer = strings.TrimSpace(p.footer + " " + EnvironmentHelp)
		}
		return p
	}
	short := p
	short.Examples = p.Examples[:min(len(p.Examples), shortExamples)]
	short.Flags = l.sections(cmd, l.isCommon)
	if !cmd.HasParent() {
		short.Commands = withServiceCommandsNamed(p.Commands)
	}
	if len(l.Common) > 0 || short.lines() > maxLines-2 { // the footer may need two more lines
		short.Paragraphs = p.Paragraphs[:1]
	}
	if short.text(maxWidth) != p.text(maxWidth) {
		short.footer = strings.TrimSpace(fmt.Sprintf("Run '%s --help-all' for all flags and details.\n%s", cmd.CommandPath(), p.footer))
	}
	return short
}

func usageOf(cmd *cobra.Command) (lines []string) {
	if !cmd.HasAvailableSubCommands() || strings.Contains(cmd.Use, " ") {
		lines = append(lines, strings.TrimSuffix(cmd.UseLine(), " [flags]")+" [flags]")
	}
	if cmd.HasAvailableSubCommands() {
		lines = append(lines, cmd.CommandPath()+" COMMAND")
	}
	return lines
}

// examplesOf returns the examples of a command, each as one line.
func examplesOf(cmd *cobra.Command) (examples []string) {
	for line := range strings.Lines(strings.ReplaceAll(cmd.Example, "\\\n", "")) {
		examples = append(examples, strings.TrimSpace(line))
	}
	return examples
}

func commandSections(cmd *cobra.Command) []HelpSection {
	groups := helpGroups{{Title: "Commands"}}
	if !cmd.HasParent() {
		groups = slices.Concat(everydayCommands, serviceCommands)
	}
	rows := map[string]HelpRow{}
	for _, sub := range AvailableCommands(cmd) {
		rows[sub.Name()] = HelpRow{sub.Name(), sub.Short}
	}
	return groups.sort(rows)
}

// withServiceCommandsNamed shortens the help page by replacing the sections in serviceCommands with a single section
// that lists only the command names.
func withServiceCommandsNamed(sections []HelpSection) []HelpSection {
	shortened := slices.Clone(sections)
	named := HelpSection{Title: "Service and namespace commands"}
	for _, group := range serviceCommands {
		shortened = slices.DeleteFunc(shortened, func(s HelpSection) bool { return s.Title == group.Title })
		named.Rows = append(named.Rows, HelpRow{group.Title + ":", strings.ReplaceAll(group.Names, " ", ", ")})
	}
	return append(shortened, named)
}

// AvailableCommands returns the subcommands shown in the help.
func AvailableCommands(cmd *cobra.Command) []*cobra.Command {
	return slices.DeleteFunc(slices.Clone(cmd.Commands()), func(sub *cobra.Command) bool { return !sub.IsAvailableCommand() })
}

// sections groups the flags for which shown returns true into help sections.
func (l HelpLayout) sections(cmd *cobra.Command, shown func(*pflag.Flag) bool) []HelpSection {
	rows := map[string]HelpRow{}
	add := func(f *pflag.Flag) {
		if !f.Hidden && !strings.HasPrefix(f.Name, "help") && shown(f) {
			rows[f.Name] = flagRow(f)
		}
	}
	cmd.LocalFlags().VisitAll(add)
	cmd.InheritedFlags().VisitAll(add)
	return helpGroups(l.Groups).sort(rows)
}

func flagRow(f *pflag.Flag) HelpRow {
	name := "    --" + f.Name
	if f.Shorthand != "" {
		name = "-" + f.Shorthand + ", --" + f.Name
	}
	value, description := pflag.UnquoteUsage(f)
	switch value {
	case "string", "strings", "stringArray":
		value = "text"
	case "int", "int32", "uint", "uint32", "float":
		value = "N"
	}
	switch {
	case value == "":
	case f.NoOptDefVal != "":
		name += "[=" + value + "]"
	default:
		name += " " + value
	}
	if !slices.Contains([]string{"", "0", "0s", "0B", "false", "[]"}, f.DefValue) {
		description += " (default " + f.DefValue + ")"
	}
	return HelpRow{name, description}
}
