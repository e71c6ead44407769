package cli

import (
	"encoding/csv"
	"strings"

	"github.com/spf13/pflag"
)

// EnvVariable returns the name of the environment variable for a flag.
func EnvVariable(flag string) string {
	return "GODWIT_" + strings.ToUpper(strings.ReplaceAll(flag, "-", "_"))
}

// FromEnvironment sets flags from their environment variables, unless they were given on the command line. Such flags
// are marked as changed, so they take precedence over the configuration file.
func FromEnvironment(flags *pflag.FlagSet, lookup func(string) (string, bool)) error {
	var failed error
	flags.VisitAll(func(f *pflag.Flag) {
		value, ok := lookup(EnvVariable(f.Name))
		if !ok || value == "" {
			return
		}
		onlyPrints := strings.HasPrefix(f.Name, "help") || f.Name == "version"
		if failed != nil || f.Changed || onlyPrints {
			return
		}
		values := []string{value}
		if _, repeats := f.Value.(pflag.SliceValue); repeats {
			var err error
			if values, err = splitList(value); err != nil {
				failed = Usagef("%s: invalid comma-separated list (use double quotes around items that contain commas)", EnvVariable(f.Name))
				return
			}
		}
		if err := AssignFlag(f, values); err != nil {
			failed = Usagef("%s: %v", EnvVariable(f.Name), err)
		}
	})
	return failed
}

// splitList splits at commas, as CSV does: an item may be in double quotes.
func splitList(s string) ([]string, error) {
	r := csv.NewReader(strings.NewReader(s))
	r.TrimLeadingSpace = true
	return r.Read()
}

// AssignFlag sets a flag as if it had been given. The values of a repeated flag are replaced.
func AssignFlag(f *pflag.Flag, values []string) error {
	set := func() error { return f.Value.Set(values[0]) }
	if slice, repeats := f.Value.(pflag.SliceValue); repeats {
		set = func() error { return slice.Replace(values) }
	}
	if err := set(); err != nil {
		return err
	}
	f.Changed = true
	return nil
}
