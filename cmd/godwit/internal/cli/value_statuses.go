package cli

import (
	"strings"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// statusEnum is an API enum of statuses.
type statusEnum interface {
	~int32
	protoreflect.Enum
}

// AddStatuses adds the --status flag to a command that lists objects, and returns a function that parses its values.
func AddStatuses[E statusEnum](cmd *cobra.Command, values map[string]int32, objects string) func(args []string) ([]E, error) {
	words := cmd.Flags().StringSlice("status", nil, "list only "+objects+" with this `status` (repeatable)")
	return func([]string) ([]E, error) { return ParseStatuses[E](values, *words) }
}

// ParseStatuses parses the values of a --status flag.
func ParseStatuses[E statusEnum](values map[string]int32, words []string) (all []E, err error) {
	for _, word := range words {
		status := Enum[E](values, word)
		if status == 0 {
			var known []string
			for i := 1; i < len(values); i++ {
				known = append(known, Lowered(status.Descriptor().Values().Get(i).Name()))
			}
			return nil, Usagef("unknown status %q; use one of %s", word, strings.Join(known, ", "))
		}
		all = append(all, status)
	}
	return all, nil
}
