package cli

import (
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// wordFlag is a flag that accepts one of a fixed set of words.
type wordFlag struct {
	value   *string
	allowed []string
	// chosen, if not nil, is called with the word.
	chosen func(string)
}

func (w wordFlag) String() string {
	if w.value == nil {
		return ""
	}
	return *w.value
}

func (w wordFlag) Type() string { return strings.Join(w.allowed, "|") }

func (w wordFlag) Set(s string) error {
	if !slices.Contains(w.allowed, s) {
		return fmt.Errorf("must be one of %s", strings.Join(w.allowed, ", "))
	}
	*w.value = s
	if w.chosen != nil {
		w.chosen(s)
	}
	return nil
}

// AddWord adds a flag that takes one of the allowed words.
func AddWord(cmd *cobra.Command, value *string, name, short, usage string, allowed ...string) {
	cmd.Flags().VarP(wordFlag{value: value, allowed: allowed}, name, short, usage)
}

// AddEnum is like [AddWord], but stores the value in an API enum. field must be a pointer to the enum.
func AddEnum(cmd *cobra.Command, field protoreflect.Enum, name, short, usage string, allowed ...string) {
	chosen := func(word string) {
		value := field.Descriptor().Values().ByName(protoreflect.Name(enumName(word)))
		reflect.ValueOf(field).Elem().SetInt(int64(value.Number()))
	}
	cmd.Flags().VarP(wordFlag{value: new(string), allowed: allowed, chosen: chosen}, name, short, usage)
}

// CompleteWords registers shell completion for the [AddWord] flags of cmd and its subcommands. Cobra never frees
// registered commands, so call it only when a shell requests completion.
func CompleteWords(cmd *cobra.Command) {
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		if word, ok := f.Value.(wordFlag); ok {
			complete := cobra.FixedCompletions(word.allowed, cobra.ShellCompDirectiveNoFileComp)
			_ = cmd.RegisterFlagCompletionFunc(f.Name, complete) // fails only if already registered
		}
	})
	for _, sub := range cmd.Commands() {
		CompleteWords(sub)
	}
}

// Enum returns the API's enum value for a word: "unrestricted-only" is UNRESTRICTED_ONLY. The empty
// word is the unspecified value.
func Enum[E ~int32](values map[string]int32, word string) E {
	return E(values[enumName(word)])
}

func enumName(word string) string { return strings.ToUpper(strings.ReplaceAll(word, "-", "_")) }
