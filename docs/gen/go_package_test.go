package main

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

const goPackagePage = "docs/porting.md"

// sourceFiles parses the files that match a pattern, without tests.
func sourceFiles(t *testing.T, pattern string) (files []*ast.File) {
	t.Helper()
	for _, name := range filesMatching(t, pattern) {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		files = append(files, file)
	}
	return files
}

// declaredNames returns what a file declares, in the forms Name and Type.Member.
func declaredNames(file *ast.File) (names []string) {
	add := func(prefix string, idents ...*ast.Ident) {
		for _, ident := range idents {
			names = append(names, prefix+ident.Name)
		}
	}
	ast.Inspect(file, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.FuncDecl:
			if n.Recv == nil {
				add("", n.Name)
			} else {
				add(strings.TrimPrefix(types.ExprString(n.Recv.List[0].Type), "*")+".", n.Name)
			}
			return false
		case *ast.ValueSpec:
			add("", n.Names...)
		case *ast.TypeSpec:
			add("", n.Name)
			if structure, ok := n.Type.(*ast.StructType); ok {
				for _, field := range structure.Fields.List {
					add(n.Name.Name+".", field.Names...)
				}
			}
		}
		return true
	})
	return names
}

func TestGoNamesOfThePageExist(t *testing.T) {
	exists := map[string]bool{}
	for prefix, pattern := range map[string]string{"": "*.go", "client.": "client/*.go", "pb.": "protos/godwit/v1/*.go"} {
		for _, file := range sourceFiles(t, pattern) {
			for _, name := range declaredNames(file) {
				exists[prefix+name] = true
			}
		}
	}
	names := regexp.MustCompile("`((?:client\\.|pb\\.)?[A-Z][\\w.]*)`").FindAllStringSubmatch(read(t, filepath.Join(root, goPackagePage)), -1)
	if len(names) < 80 {
		t.Fatalf("%s has only %d Go names", goPackagePage, len(names))
	}
	for _, name := range names {
		if !exists[name[1]] {
			t.Errorf("%s names %s, which does not exist", goPackagePage, name[1])
		}
	}
}

// TestEveryMemberHasAGoName checks that the page has a row for each class and member of the parity page.
func TestEveryMemberHasAGoName(t *testing.T) {
	name := regexp.MustCompile(`\b[A-Z]\w+`)
	var listed []string
	for line := range strings.Lines(read(t, filepath.Join(root, goPackagePage))) {
		if cells := strings.Split(line, "|"); len(cells) > 3 && strings.Contains(strings.Join(cells[2:], ""), "`") {
			listed = append(listed, name.FindAllString(cells[1], -1)...)
		}
	}
	wanted := regexp.MustCompile(`(?m)^### (.*)`).FindAllString(read(t, parityPage), -1)
	for _, cells := range parityRows(t) {
		if member, _, _ := strings.Cut(cells[0], "("); len(cells) == 4 && !strings.Contains(member, "Windows.") {
			wanted = append(wanted, member)
		}
	}
	for _, member := range name.FindAllString(strings.Join(wanted, " "), -1) {
		if member != "The" && !slices.Contains(listed, member) {
			t.Errorf("%s has no row for %s", goPackagePage, member)
		}
	}
}

// TestReadmeQuotesAnExample checks that the Go code of the README is compiled.
func TestReadmeQuotesAnExample(t *testing.T) {
	_, code, found := strings.Cut(read(t, filepath.Join(root, "README.md")), "```go")
	code, _, _ = strings.Cut(code, "\n```")
	if !found || !strings.Contains(read(t, filepath.Join(root, "example_test.go")), strings.ReplaceAll(code, "\n", "\n\t")) {
		t.Errorf("example_test.go lacks the code of the README:%s", code)
	}
}

// TestExamplesUseNoProtobufType checks that the examples take none of the ways to such a type. Of package client,
// they may only connect to a service and read the code of an error.
func TestExamplesUseNoProtobufType(t *testing.T) {
	forbidden := regexp.MustCompile(`proto|\.Client\(|\bEdit\b|\bclient\.\w+`)
	for _, name := range filesMatching(t, "example_test.go", "examples/*/*.go", "examples/internal/*/*.go") {
		for _, use := range forbidden.FindAllString(read(t, name), -1) {
			if !slices.Contains([]string{"client.New", "client.Config", "client.CodeOf"}, use) {
				t.Errorf("%s uses %s, which package godwit should make unnecessary", name, use)
			}
		}
	}
}
