package create

import (
	"iter"
	"slices"
	"strings"
	"time"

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

// flag is a row in the flag table.
type flag struct {
	name, short string
	// value is a [pflag.Value] or a pointer to the field that the flag sets. It is nil for flags shared with commands
	// in other packages, which addFlags registers by calling those packages.
	value any
	// field is the path of the UpdateSync field that the flag changes, if "sync set" supports the flag. A leading "*"
	// stands for the source and the destination, whichever of them is not local.
	field string
	// words lists the allowed values, if they are restricted. bare is the value that the flag takes if it is given
	// without one.
	words []string
	bare  string
	// stdin is set if the value is a file name, where "-" means standard input.
	stdin bool

	// in is the set of commands that accept the flag. common is the subset of those commands that list it in their
	// short help.
	in, common kind
	// on is the set of copy modes (downloads, uploads, folders) to which the flag applies; 0 means all. See checkRoute.
	on route
	// side is set if the flag applies only to the source server or only to the destination server. If sshOnly is also
	// set, the flag applies only if that server uses SFTP. See checkSide.
	side    *side
	sshOnly bool
	// needs lists the conditions under which the flag has an effect; see checkEffects. A flag without conditions either
	// always has an effect, or is rejected by the command or the node when it has none.
	needs []condition

	usage string
}

// isIn reports whether commands of kind k accept the flag.
func (f flag) isIn(k kind) bool {
	if k == setCmd && f.in&createCmd != 0 {
		return f.value == nil || f.field != ""
	}
	return f.in&k != 0
}

// addFlags defines the flags and the help layout for a command of kind k.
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
			inherited := k == setCmd && f.common&createCmd != 0
			if f.common&k != 0 || inherited {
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

// define adds the flag to cmd, using the field's current value as the default.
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
		fs.Lookup(f.name).DefValue = "" // hide the "[]" default in the help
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

// durationField is like [cli.Duration], but sets a protobuf duration field.
type durationField struct{ field **durationpb.Duration }

func (d durationField) String() string { return cli.Duration((*d.field).AsDuration()).String() }
func (d durationField) Type() string   { return "duration" }

func (d durationField) Set(s string) error {
	parsed, err := cli.ParseDuration(s)
	*d.field = optionalDuration(cli.Duration(parsed))
	return err
}

// zeroableField is a [durationField] that also accepts 0, which differs from leaving the field unset.
type zeroableField struct{ durationField }

func (z zeroableField) Set(s string) error {
	var parsed time.Duration
	err := cli.DurationValue(&parsed).Set(s)
	*z.field = durationpb.New(parsed)
	return err
}

// has reports whether the command has a flag.
func (inv *invocation) has(name string) bool {
	_, found := inv.rows[name]
	return found
}

// typedFlags returns the flags given on the command line, sorted by name.
func (inv *invocation) typedFlags() (rows []flag) {
	inv.flagSet.Visit(func(f *pflag.Flag) { rows = append(rows, inv.rows[f.Name]) })
	return rows
}

// isTyped reports whether a flag is on the command line.
func (inv *invocation) isTyped(name string) bool {
	return slices.ContainsFunc(inv.typedFlags(), func(f flag) bool { return f.name == name })
}

// givenFlags is like typedFlags, but includes flags set by environment variables.
func (inv *invocation) givenFlags() (rows []flag) {
	inv.flagSet.VisitAll(func(f *pflag.Flag) {
		if f.Changed {
			rows = append(rows, inv.rows[f.Name])
		}
	})
	return rows
}

// checkRoute rejects flags that do not apply to the copy mode r.
func (inv *invocation) checkRoute(r route) error {
	flags := inv.givenFlags()
	if r == folders { // environment variables for single files must not block folder downloads
		flags = inv.typedFlags()
	}
	for _, f := range flags {
		if f.value == &inv.digest && inv.digest.algorithm != "" {
			f.on = singleFiles
		}
		switch {
		case f.on == 0 || f.on&r != 0:
		case f.value == &inv.links && inv.expandedWildcard:
		case f.on == folders && !inv.isTyped(f.name):
			// Ignore a folder-only flag that was set from the environment, so that it does not break single-file
			// copies.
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

// checkStandardInput returns an error if more than one flag would read standard input.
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

// checkSide rejects --source-* or --dest-* flags that have no effect on the given endpoint.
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

// checkEffects warns about each flag that has no effect on any of the command's transfers. It returns an error instead
// if ignoring the flag would be unsafe. Flags set from the environment are not checked, because a variable serves as a
// default for many commands.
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

// meets reports whether a flag's precondition holds for at least one of the transfers, in which case the flag has an
// effect. It returns true if there are no transfers.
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

// checkS3Server rejects the flags that select an S3 server if they do not apply to the endpoint.
func (inv *invocation) checkS3Server(at *pb.Endpoint) error {
	namesServer := inv.isTyped("source-endpoint-url") || inv.isTyped("source-profile")
	if namesServer && !address.TakesFlags(at) {
		return cli.Usagef("--source-endpoint-url and --source-profile require a bucket URL; remotes use their own settings")
	}
	return nil
}

// resolveIfExists applies --if-newer to --if-exists.
func (inv *invocation) resolveIfExists() error {
	switch {
	case inv.OnlyNewer && inv.choseNotToOverwrite():
		return cli.Usagef("--if-newer cannot be used with --if-exists %s", inv.ifExists)
	case inv.OnlyNewer:
		inv.ifExists = "overwrite"
	}
	return nil
}

// choseNotToOverwrite reports whether --if-exists names a policy other than overwrite.
func (inv *invocation) choseNotToOverwrite() bool {
	return inv.ifExists != "" && inv.ifExists != "overwrite"
}
