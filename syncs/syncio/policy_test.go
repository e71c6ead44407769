package syncio_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"regexp"
	"testing"
)

// A mirror and a feed keep their source because the code that they run cannot reach the steps that take it.
func TestOnlyAMoveTakesSources(t *testing.T) {
	takes := regexp.MustCompile(`^(move|sourceRemover|renamer|filemove\.(Remove|RemoveDuplicate|Resume|Archive|Restore|Rename))$`)
	mayTake := regexp.MustCompile(`^(move\w*|rename\w*|policy|\w+_test)\.go$`)
	names, err := filepath.Glob("*.go")
	must(t, err)
	found := 0
	for _, name := range names {
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.SkipObjectResolution)
		must(t, err)
		for n := range ast.Preorder(file) {
			e, ok := n.(ast.Expr)
			if !ok || !takes.MatchString(types.ExprString(e)) {
				continue
			}
			found++
			if !mayTake.MatchString(name) {
				t.Errorf("%s uses %s, which is only for the files of a move", name, types.ExprString(e))
			}
		}
	}
	if found == 0 {
		t.Error("this test does not recognize the steps that take a source")
	}
}
