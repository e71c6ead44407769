package create

import (
	"iter"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/known/durationpb"

	"godwit/cmd/godwit/internal/address"
	"godwit/cmd/godwit/internal/cli"
	pb "godwit/protos/godwit/v1"
)

// flagGroup is a group of flags in the help.
type flagGroup struct {
	title string
	flags []flag
}

// flag is a row of the table of flags.
type flag struct {
	name, short string
	// value is a [pflag.Value], or points to the field that the flag sets. It is nil for a flag that
	// the commands of other packages have too, and that addFlags gets from the flag's owner.
	value any
	// field is the path of the setting in UpdateSync, if sync set has the flag. "*" stands for each end that
	// is not local.
	field string
	// words are the allowed values, if there is a choice. bare is the value of the flag without "=".
	words []string
	bare  string
	// stdin means that the value names a file, and that "-" is standard input.
	stdin bool

	// in are the commands that have the flag, and common those that show it in their short help.
	in, common kind
	// on are the routes to which the flag applies; 0 means all. See checkRoute.
	on route
	// side is set if the flag is for the server of one end, which with sshOnly must be an SFTP
	// server. See checkSide.
	side    *side
	sshOnly bool
	// needs are the conditions under which the flag has an effect; see checkEffects. A flag without
	// conditions either always has an effect, or is refused by the command or the node if it has none.
	needs []condition

	usage string
}

// isIn reports whether a kind of command has the flag.
func (f flag) isIn(k kind) bool {
	if k == setCmd && f.in&createCmd != 0 {
		return f.value == nil || f.field != ""
	}
	return f.in&k != 0
}

// addFlags defines the flags of a kind of command, and their places in its help.
func (inv *invocation) addFlags(k kind, cmd *cobra.Command) {
	inv.flagSet = cmd.Flags()
	inv.rows = map[string]flag{}
	var layout cli.HelpLayout
	for _, group := range inv.flagTable() {
		var names []string
		for _, f := range group.flags {
			if !f.isIn(k) {
				continue
			}
			f.define(cmd)
			inv.rows[f.name] = f
			if f.on == folders {
				cli.SetScope(inv.flagSet, f.name, cli.ForFolders)
			} else if f.on != 0 && f.on&folders == 0 {
				cli.SetScope(inv.flagSet, f.name, cli.ForFiles)
			}
			names = append(names, f.name)
			if f.common&k != 0 || (k == setCmd && f.common&createCmd != 0) {
				layout.Common = append(layout.Common, f.name)
			}
		}
		if len(names) > 0 {
			layout.Groups = append(layout.Groups, cli.HelpGroup{Title: group.title, Names: strings.Join(names, " ")})
		}
	}
	inv.App.SetHelpLayout(cmd, layout)

	if inv.has("start-at") {
		inv.start.Add(inv.flagSet)
	}
	if inv.has("detach") {
		inv.AddFlags(cmd)
	} else {
		inv.Target.Add(cmd)
		inv.App.AddOutput(cmd)
	}
}

// define adds the flag to a command. The default is the value that its field has now.
func (f flag) define(cmd *cobra.Command) {
	fs := cmd.Flags()
	switch field := f.value.(type) {
	case nil:
	case pflag.Value:
		fs.VarPF(field, f.name, f.short, f.usage).NoOptDefVal = f.bare
	case *bool:
		fs.BoolVarP(field, f.name, f.short, *field, f.usage)
	case *int32:
		fs.Int32VarP(field, f.name, f.short, *field, f.usage)
	case **durationpb.Duration:
		fs.VarP(durationField{field}, f.name, f.short, f.usage)
	case protoreflect.Enum:
		cli.AddEnum(cmd, field, f.name, f.short, f.usage, f.words...)
	case *[]int32:
		fs.Int32SliceVarP(field, f.name, f.short, nil, f.usage)
		fs.Lookup(f.name).DefValue = "" // not "[]"
	case *[]string:
		fs.StringArrayVarP(field, f.name, f.short, nil, f.usage)
	case *string:
		if f.words == nil {
			fs.StringVarP(field, f.name, f.short, *field, f.usage)
			break
		}
		cli.AddWord(cmd, field, f.name, f.short, f.usage, f.words...)
		fs.Lookup(f.name).NoOptDefVal = f.bare
	default:
		panic("unsupported value type for flag --" + f.name)
	}
}

// durationField is a [cli.Duration] that sets the field of a request.
type durationField struct{ field **durationpb.Duration }

func (d durationField) String() string { return cli.Duration((*d.field).AsDuration()).String() }
func (d durationField) Type() string   { return "duration" }

func (d durationField) Set(s string) error {
	parsed, err := cli.ParseDuration(s)
	*d.field = optionalDuration(cli.Duration(parsed))
	return err
}

// has reports whether the command has a flag.
func (inv *invocation) has(name string) bool {
	_, found := inv.rows[name]
	return found
}

// typedFlags returns the rows of the flags on the command line, in the order of their names.
func (inv *invocation) typedFlags() (rows []flag) {
	inv.flagSet.Visit(func(f *pflag.Flag) { rows = append(rows, inv.rows[f.Name]) })
	return rows
}

// isTyped reports whether a flag is on the command line.
func (inv *invocation) isTyped(name string) bool {
	return slices.ContainsFunc(inv.typedFlags(), func(f flag) bool { return f.name == name })
}

// givenFlags is like typedFlags, but includes the flags that environment variables have set.
func (inv *invocation) givenFlags() (rows []flag) {
	inv.flagSet.VisitAll(func(f *pflag.Flag) {
		if f.Changed {
			rows = append(rows, inv.rows[f.Name])
		}
	})
	return rows
}

// checkRoute refuses a flag that does not apply to the route that the arguments have chosen.
func (inv *invocation) checkRoute(r route) error {
	flags := inv.givenFlags()
	if r == folders { // a variable for single files must not keep get from downloading folders
		flags = inv.typedFlags()
	}
	for _, f := range flags {
		if f.value == &inv.digest && inv.digest.algorithm != "" {
			f.on = singleFiles
		}
		switch {
		case f.on == 0 || f.on&r != 0:
		case f.on == folders && !inv.isTyped(f.name):
			// Nor must a variable for folders keep cp from copying a file.
		case f.on == folders && inv.recursive:
			return cli.Usagef("--%s requires a folder or a quoted wildcard, but a source is a single file", f.name)
		case f.on == folders:
			return cli.Usagef("--%s requires -r", f.name)
		case r == downloads:
			return cli.Usagef("--%s requires a destination on a server", f.name)
		case r == uploads:
			return cli.Usagef("--%s requires a local or bucket destination and cannot be used with standard input", f.name)
		default:
			return cli.Usagef("--%s cannot be used with -r; see 'godwit sync' for more folder options", f.name)
		}
	}
	return nil
}

// checkStandardInput refuses a command in which several flags would read standard input.
func (inv *invocation) checkStandardInput() error {
	var readers []string
	for _, f := range inv.givenFlags() {
		var names []string
		switch value := f.value.(type) {
		case *string:
			names = []string{*value}
		case *[]string:
			names = *value
		}
		for _, name := range names {
			if f.stdin && name == standardStream {
				readers = append(readers, f.name)
			}
		}
	}
	switch {
	case len(readers) < 2:
		return nil
	case slices.Equal(readers, []string{"body", "input-file"}):
		return cli.Usagef("cannot read both the URL list and the request body from standard input")
	}
	return cli.Usagef("--%s and --%s cannot both read from standard input", readers[0], readers[1])
}

// checkSide refuses a flag for one end that has no effect on that end.
func (inv *invocation) checkSide(s *side, at operand) error {
	for _, f := range inv.givenFlags() {
		switch {
		case f.side != s:
		case !at.Scheme().HasHost():
			return cli.Usagef("--%s requires a %s on a server", f.name, s.noun)
		case f.sshOnly && !at.Scheme().SSH:
			return cli.Usagef("--%s requires a %s on an SFTP server", f.name, s.noun)
		}
	}
	return nil
}

// checkEffects warns about each flag that has no effect on any transfer of the command. If the flag's
// effect is essential, it returns an error instead. Values from environment variables cause
// neither, because a variable is a default for many commands.
func (inv *invocation) checkEffects(all iter.Seq[use]) error {
	for _, f := range inv.typedFlags() {
		if on, isSwitch := f.value.(*bool); isSwitch && !*on {
			continue
		}
		for _, need := range f.needs {
			if inv.meets(all, need) {
				continue
			}
			if need.essential {
				return cli.Usagef("--%s has no effect %s", f.name, need.otherwise)
			}
			if !inv.Quiet.Quiet {
				inv.App.Warn("--" + f.name + " has no effect " + need.otherwise)
			}
			break
		}
	}
	return nil
}

// meets reports whether a condition holds for any use, or there is no use.
func (inv *invocation) meets(all iter.Seq[use], need condition) bool {
	empty := true
	for u := range all {
		u.flags = inv.flagSet
		u.server = !inv.local()
		if need.holds(u) {
			return true
		}
		empty = false
	}
	return empty
}

// checkS3Server refuses the flags that choose an S3 server if they do not apply to a place.
func (inv *invocation) checkS3Server(at *pb.Endpoint) error {
	namesServer := func(f flag) bool { return f.name == "source-endpoint-url" || f.name == "source-profile" }
	if !address.TakesFlags(at) && slices.ContainsFunc(inv.typedFlags(), namesServer) {
		return cli.Usagef("--source-endpoint-url and --source-profile require a bucket URL; remotes use their own settings")
	}
	return nil
}

// resolveIfExists applies --if-newer to --if-exists.
func (inv *invocation) resolveIfExists() error {
	switch {
	case inv.OnlyNewer && inv.ifExists != "" && inv.ifExists != "overwrite":
		return cli.Usagef("--if-newer cannot be used with --if-exists %s", inv.ifExists)
	case inv.OnlyNewer:
		inv.ifExists = "overwrite"
	}
	return nil
}
