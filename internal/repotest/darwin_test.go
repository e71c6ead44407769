package repotest

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"godwit/internal/speedtest"
)

// TestEverythingCompilesForMacOS checks the types of all packages and their tests with the files that macOS builds.
// GOOS=darwin go vet would find the same errors, but compiles every dependency a second time, which takes minutes.
func TestEverythingCompilesForMacOS(t *testing.T) {
	speedtest.Full(t)
	packages(t) // reading the folders tells the cache of test results which files matter
	for _, err := range typeErrors(t, ".", "darwin") {
		t.Error(err)
	}
}

func TestTypeErrorsDependOnTheSystem(t *testing.T) {
	speedtest.Full(t)
	const mounts = "\nimport \"syscall\"\nfunc f() { _ = syscall.MNT_DETACH }"
	folder := t.TempDir()
	for name, text := range map[string]string{
		"go.mod":            "module example",
		"a/a.go":            "package a" + mounts,
		"b/b_test.go":       "package b" + mounts,
		"c/c.go":            "package c",
		"c/c_test.go":       "package c_test" + mounts,
		"d/d.go":            "package d",
		"d/d_linux_test.go": "package d" + mounts,
	} {
		path := filepath.Join(folder, name)
		if err := cmp.Or(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(text), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	for system, want := range map[string]int{"linux": 0, "darwin": 3} {
		if errs := typeErrors(t, folder, system); len(errs) != want {
			t.Errorf("%s has the errors %v, want %d", system, errs, want)
		}
	}
}

// listed is a package as go list describes it. A package that a test changes or depends on has further variants, whose
// ImportPath is "PATH [TESTED.test]".
type listed struct {
	ImportPath, Dir string
	GoFiles         []string
	ImportMap       map[string]string
	DepOnly         bool
}

// listWithDependencies returns the packages of the module in a folder, their tests and their dependencies. Each
// package comes after those that it imports.
func listWithDependencies(t *testing.T, folder, system string) (all []listed) {
	cmd := exec.CommandContext(t.Context(), "go", "list", "-tags=integration", "-deps", "-test", "-json=ImportPath,Dir,GoFiles,ImportMap,DepOnly", "./...")
	cmd.Dir = folder
	cmd.Env = append(cmd.Environ(), "GOOS="+system, "GOARCH=arm64", "CGO_ENABLED=0")
	cmd.Stderr = t.Output()
	out, err := cmd.Output()
	if err != nil {
		t.Fatal(err)
	}
	for decoder := json.NewDecoder(bytes.NewReader(out)); decoder.More(); {
		var p listed
		if err := decoder.Decode(&p); err != nil {
			t.Fatal(err)
		}
		if !strings.HasSuffix(p.ImportPath, ".test") { // that is the generated main package of a test
			all = append(all, p)
		}
	}
	return all
}

// typeErrors checks the module in a folder from source. Of its dependencies, it checks only the declarations.
func typeErrors(t *testing.T, folder, system string) (errs []error) {
	files := token.NewFileSet()
	checked := map[string]*types.Package{"unsafe": types.Unsafe}
	for _, p := range listWithDependencies(t, folder, system) {
		if checked[p.ImportPath] != nil {
			continue
		}
		var syntax []*ast.File
		for _, name := range p.GoFiles {
			file, err := parser.ParseFile(files, filepath.Join(p.Dir, name), nil, parser.SkipObjectResolution)
			if err != nil {
				t.Fatal(err)
			}
			syntax = append(syntax, file)
		}
		config := types.Config{
			Importer:         imports{checked, p.ImportMap},
			IgnoreFuncBodies: p.DepOnly,
			Sizes:            types.SizesFor("gc", "arm64"),
			Error:            func(err error) { errs = append(errs, err) },
		}
		path, _, _ := strings.Cut(p.ImportPath, " ")
		checked[p.ImportPath], _ = config.Check(path, files, syntax, nil)
	}
	return errs
}

// imports is the [types.Importer] of one package.
type imports struct {
	checked  map[string]*types.Package
	variants map[string]string
}

func (i imports) Import(path string) (*types.Package, error) {
	if p := i.checked[cmp.Or(i.variants[path], path)]; p != nil {
		return p, nil
	}
	return nil, fmt.Errorf("go list has not listed %s", path)
}
