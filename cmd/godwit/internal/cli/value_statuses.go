package cli

import (
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"
)

// ParseStatuses parses the values of a --status flag.
func ParseStatuses[E interface {
	~int32
	protoreflect.Enum
}](values map[string]int32, words []string) (all []E, err error) {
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
