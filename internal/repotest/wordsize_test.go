package repotest

import (
	"go/ast"
	"go/build"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"strings"
	"testing"
)

// A build for a 32-bit system must fail in package actors, and say why.
func TestOnly64BitSystemsCompile(t *testing.T) {
	const folder, name = "actors", "needs_64_bits.go"
	files := token.NewFileSet()
	file, err := parser.ParseFile(files, filepath.Join(folder, name), nil, 0)
	if err != nil {
		t.Fatal(err)
	}
	_, err = new(types.Config).Check("actors", files, []*ast.File{file}, nil)
	if err == nil || !strings.Contains(err.Error(), "needs a 64-bit system") {
		t.Errorf("%s compiles with the error %v", name, err)
	}
	for arch := range strings.FieldsSeq("386 amd64 arm arm64 loong64 mips mipsle mips64 mips64le ppc64 ppc64le riscv64 s390x") {
		system := build.Default
		system.GOARCH = arch
		included, err := system.MatchFile(folder, name)
		if want := types.SizesFor("gc", arch).Sizeof(types.Typ[types.Int]) < 8; err != nil || included != want {
			t.Errorf("%s: the file is included: %t, %v; want %t", arch, included, err, want)
		}
	}
}
