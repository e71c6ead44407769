package repotest

import (
	"go/ast"
	"io/fs"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// TestTestsAreSeeded checks that no test draws its cases from a source without a seed.
func TestTestsAreSeeded(t *testing.T) {
	const rapid, seedtest = "pgregory.net/rapid", "godwit/internal/seedtest"
	imports := map[string][]string{} // of the tests in each folder
	err := walkRepository(func(name string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(name, "_test.go") {
			return err
		}
		file := syntaxOf(t, name, nil)
		folder := filepath.Dir(name)
		for _, spec := range file.Imports {
			path, _ := strconv.Unquote(spec.Path.Value)
			imports[folder] = append(imports[folder], path)
			switch path {
			case "math/rand", "testing/quick":
				t.Errorf("%s imports %s; use math/rand/v2 or rapid, with %s", name, path, seedtest)
			case "math/rand/v2":
				for _, function := range unseededCalls(file, spec) {
					t.Errorf("%s uses rand.%s, which has no seed; use rand.New(rand.NewPCG(seedtest.Seed(), 0))", name, function)
				}
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	for folder, paths := range imports {
		seeded := slices.Contains(paths, seedtest) || folder == "internal/seedtest"
		if slices.Contains(paths, rapid) && !seeded {
			t.Errorf("the tests in %s use rapid without a seed; add import _ %q", folder, seedtest)
		}
	}
}

// unseededCalls returns the functions of math/rand/v2 in a file that use the global source.
func unseededCalls(file *ast.File, imported *ast.ImportSpec) (functions []string) {
	name := "rand"
	if imported.Name != nil {
		name = imported.Name.Name
	}
	ast.Inspect(file, func(n ast.Node) bool {
		selector, ok := n.(*ast.SelectorExpr)
		if !ok {
			return true
		}
		x, ok := selector.X.(*ast.Ident)
		if ok && x.Name == name && !slices.Contains(seededNames, selector.Sel.Name) {
			functions = append(functions, selector.Sel.Name)
		}
		return true
	})
	return functions
}

// seededNames are the exports of math/rand/v2 that do not use the global source.
var seededNames = []string{"ChaCha8", "New", "NewChaCha8", "NewPCG", "NewZipf", "PCG", "Rand", "Source", "Zipf"}
