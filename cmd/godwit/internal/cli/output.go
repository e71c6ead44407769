package cli

import (
	"encoding/json"
	"io"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/proto"
)

// Output formats.
const (
	Table = "table"
	JSON  = "json"
	YAML  = "yaml"
	// CSV is supported only for sync entries.
	CSV = "csv"
)

// AddOutput adds the --output flag, which selects the output format.
func (a *App) AddOutput(cmd *cobra.Command) {
	a.Format = Table
	AddWord(cmd, &a.Format, "output", "o", "output format", Table, JSON, YAML)
}

// Print writes v, a protobuf message or any other value, as JSON or YAML. For the table format it
// calls table instead.
func (a *App) Print(v any, table func(io.Writer)) error {
	if a.Format == Table {
		table(a.Stdout)
		return nil
	}
	if m, ok := v.(proto.Message); ok {
		return a.PrintJSON(encode(m))
	}
	doc, err := json.Marshal(v)
	if err != nil {
		return err
	}
	return a.PrintJSON(doc)
}

// PrintJSON prints a JSON document, converting it to YAML if that format is selected.
func (a *App) PrintJSON(doc []byte) error {
	text, err := a.format(doc)
	if err != nil {
		return err
	}
	_, err = a.Stdout.Write(text)
	return err
}

// Encode returns m as JSON or YAML, exactly as [App.Print] would write it.
func (a *App) Encode(m proto.Message) ([]byte, error) { return a.format(encode(m)) }

func (a *App) format(doc []byte) ([]byte, error) {
	if a.Format == YAML {
		return asYAML(doc)
	}
	return indentJSON(doc)
}

// NewTable returns a table that uses colors if w supports them.
func (a *App) NewTable(w io.Writer, column int, colors Palette) *TextTable {
	if !a.Colored(w) {
		colors = nil
	}
	return &TextTable{Column: column, Colors: colors}
}
