package cli

import (
	"encoding/json"
	"io"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/proto"
)

// Formats of results on standard output.
const (
	Table = "table"
	JSON  = "json"
	YAML  = "yaml"
	// CSV is for the entries of a sync only.
	CSV = "csv"
)

// AddOutput adds the flag that chooses the format.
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

// PrintJSON writes a JSON document, or the same as YAML.
func (a *App) PrintJSON(doc []byte) error {
	text, err := a.format(doc)
	if err != nil {
		return err
	}
	_, err = a.Stdout.Write(text)
	return err
}

// Encode returns what [App.Print] writes for a message as JSON or YAML.
func (a *App) Encode(m proto.Message) ([]byte, error) { return a.format(encode(m)) }

func (a *App) format(doc []byte) ([]byte, error) {
	if a.Format == YAML {
		return asYAML(doc)
	}
	return indentJSON(doc)
}

// NewTable returns a table, with colours if w supports them.
func (a *App) NewTable(w io.Writer, column int, colors Palette) *TextTable {
	if !a.Colored(w) {
		colors = nil
	}
	return &TextTable{Column: column, Colors: colors}
}
