// Command gen writes the pages of the manual that list the codes of package errcode, each from the
// template of the same name in this folder. Run it from the root of the repository:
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
	"strings"
	"text/template"

	"godwit/transfer/errcode"
)

//go:embed *.tmpl
var templates embed.FS

// generatedPages are the names of the pages in docs that have a template.
var generatedPages = []string{"errors.md", "porting.md"}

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
	file := name + ".tmpl"
	t := template.New(file).Funcs(template.FuncMap{"listItem": listItem})
	t, err := t.ParseFS(templates, file)
	if err != nil {
		return nil, err
	}
	var page bytes.Buffer
	err = t.Execute(&page, codes)
	return page.Bytes(), err
}

// pageWidth is the number of columns of the manual.
const pageWidth = 120

// listItem returns text as an item of a Markdown list, wrapped to the width of the page.
func listItem(text string) string {
	var lines []string
	line := "-"
	for word := range strings.FieldsSeq(text) {
		if len(line)+1+len(word) > pageWidth {
			lines = append(lines, line)
			line = " "
		}
		line += " " + word
	}
	lines = append(lines, line)
	return strings.Join(lines, "\n")
}

// A codeList is the data of a template. Templates visit the groups of its methods in the order of
// their keys.
type codeList []errcode.Info

// ByExit groups the codes by exit code.
func (l codeList) ByExit() map[int]codeList {
	return groupBy(l, func(c errcode.Info) int { return c.Exit })
}

// ByKind groups the codes by the name of their class.
func (l codeList) ByKind() map[string]codeList {
	return groupBy(l, func(c errcode.Info) string { return c.Class.String() })
}

// ByHTTP groups the codes by the status of the API's response.
func (l codeList) ByHTTP() map[int]codeList {
	return groupBy(l, func(c errcode.Info) int { return c.HTTP })
}

// ByWebStatus groups the codes by their name in Windows.
func (l codeList) ByWebStatus() map[string]codeList {
	return groupBy(l, func(c errcode.Info) string { return c.WebStatus })
}

// groupBy returns the codes of each key in alphabetical order.
func groupBy[K comparable](codes codeList, key func(errcode.Info) K) map[K]codeList {
	sorted := slices.Clone(codes)
	slices.SortFunc(sorted, func(a, b errcode.Info) int { return cmp.Compare(a.Code, b.Code) })
	groups := map[K]codeList{}
	for _, c := range sorted {
		groups[key(c)] = append(groups[key(c)], c)
	}
	return groups
}
