package repotest

import (
	"cmp"
	"go/ast"
	"path"
	"strings"
	"testing"
)

// TestEveryEventIsSent: the rule for an event that only tests send looks as if it worked, but never applies.
func TestEveryEventIsSent(t *testing.T) {
	var events []string
	made := map[string]bool{}
	for _, p := range packages(t) {
		if strings.HasSuffix(p.path(), "test") || under(p.path(), "chaos") {
			continue
		}
		for _, file := range parse(t, p) {
			own := path.Base(p.path())
			ast.Inspect(file, func(n ast.Node) bool {
				if f, ok := n.(*ast.FuncDecl); ok && f.Recv != nil && f.Name.Name == "event" && f.Type.Results == nil {
					events = append(events, typeName(own, f.Recv.List[0].Type))
				}
				for _, e := range typesMadeBy(n) {
					made[typeName(own, e)] = true
				}
				return true
			})
		}
	}
	if len(events) < 100 {
		t.Fatalf("only %d events found", len(events))
	}
	for _, event := range events {
		if !made[event] {
			t.Errorf("only tests send %s; send it or delete it", event)
		}
	}
}

// typesMadeBy returns the types of which a node may make a value: by a literal, a conversion, a variable or a named result.
func typesMadeBy(n ast.Node) (types []ast.Expr) {
	switch n := n.(type) {
	case *ast.CompositeLit:
		types = append(types, n.Type)
	case *ast.CallExpr:
		types = append(types, n.Fun)
	case *ast.ValueSpec:
		types = append(types, n.Type)
	case *ast.FuncType:
		if n.Results != nil && len(n.Results.List) > 0 && n.Results.List[0].Names != nil {
			types = append(types, n.Results.List[0].Type)
		}
	}
	return types
}

// typeName returns the name of a type with its package, which is own unless the expression names another.
func typeName(own string, e ast.Expr) string {
	qualifier, name := qualifiedName(e)
	return cmp.Or(qualifier, own) + "." + name
}
