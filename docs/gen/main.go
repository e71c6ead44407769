// Command gen generates the manual pages that list the error codes in package errcode, using the
// templates in this folder. Run it from the repository root:
//
//	go run ./docs/gen
//
// Its tests fail if a page is out of date, or if a constant in docs/limits.md differs from the
// code.
package main

import (
	"bytes"
	"cmp"
	"embed"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"text/template"

	"godwit/transfer/errcode"
)

//go:embed *.tmpl
var templates embed.FS

// generatedPages are the names of the pages in docs that have a template.
var generatedPages = []string{"errors.md", "dev/web-error-status.md"}

func main() {
	for _, name := range generatedPages {
		if err := writePage(name); err != nil {
			fmt.Fprintln(os.Stderr, "gen:", err)
			os.Exit(1)
		}
	}
}

func writePage(name string) error {
	page, err := render(name, errcode.Codes())
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join("docs", name), page, 0o644)
}

// render executes the template of a page.
func render(name string, codes codeList) ([]byte, error) {
	file := filepath.Base(name) + ".tmpl"
	t, err := template.ParseFS(templates, file)
	if err != nil {
		return nil, err
	}
	var page bytes.Buffer
	err = t.Execute(&page, codes)
	return page.Bytes(), err
}

// A codeList is the data passed to a template.
type codeList []errcode.Info

// WithCommandCodes returns l plus the CLI-only codes, in alphabetical order.
func (l codeList) WithCommandCodes() codeList {
	return slices.Concat(l, commandCodes).sorted()
}

// ByWebStatus groups the codes by their Windows WebErrorStatus name.
func (l codeList) ByWebStatus() map[string]codeList {
	groups := map[string]codeList{}
	for _, c := range l.sorted() {
		groups[c.WebStatus] = append(groups[c.WebStatus], c)
	}
	return groups
}

func (l codeList) sorted() codeList {
	return slices.SortedFunc(slices.Values(l), func(a, b errcode.Info) int { return cmp.Compare(a.Code, b.Code) })
}
