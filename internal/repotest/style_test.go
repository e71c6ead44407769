package repotest

import (
	"go/ast"
	"go/token"
	"go/types"
	"io/fs"
	"slices"
	"strings"
	"testing"
)

// The ways in which a line does more than one thing. No linter that we know of reports them.
const (
	packedHeader     = "move the first statement of this if or switch to its own line"
	packedAssignment = "assign each value on its own line"
	packedCondition  = "put parentheses around && where it meets ||"
	packedLiteral    = "put each entry of a literal that spans lines on its own line"
)

func TestOneThingHappensInALine(t *testing.T) {
	err := walkRepository(func(path string, entry fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, ".go") {
			return err
		}
		for _, line := range packedLines(t, path, nil) {
			t.Errorf("%s: %s", line.position, line.advice)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

func TestPackedLines(t *testing.T) {
	for _, tc := range []struct{ code, want string }{
		{"if n := count(); n > 0 {}", ""},
		{"if _, err = read(); err != nil {}", ""},
		{"if got, want := count(), 3; got != want {}", ""},
		{"switch n := count(); { case n > 0: }", ""},
		{"if done = true; failed {}", packedHeader},
		{"if n := count(); failed { use(n) }", packedHeader},
		{"if s.n = count(); s.n > 0 {}", packedHeader},
		{"if n++; n > 3 {}", packedHeader},
		{"if stop(); failed {}", packedHeader},
		{"if a, b := 1, 2; a < b {}", packedHeader},
		{"switch stop(); kind {}", packedHeader},

		{"n, err := read()", ""},
		{"a[i], a[j] = a[j], a[i]", ""},
		{"for i, j := 0, n; i < j; i, j = i+1, j-1 {}", ""},
		{"s.done, s.err = true, nil", packedAssignment},
		{"switch { default: a, b := 1, 2 }", packedAssignment},

		{"_ = a || (b && c)", ""},
		{"_ = (a || b) && c", ""},
		{"_ = a || b && c", packedCondition},
		{"_ = a && b || c", packedCondition},

		{"_ = T{A: 1, B: 2}", ""},
		{"_ = T{\nA: 1,\nB: 2,\n}", ""},
		{"_ = []int{\n1, 2,\n}", ""},
		{"_ = T{\nA: 1, B: 2,\n}", packedLiteral},
	} {
		var advice []string
		for _, line := range packedLines(t, "sample.go", "package sample\nfunc f() {\n"+tc.code+"\n}") {
			advice = append(advice, line.advice)
		}
		if got := strings.Join(advice, "; "); got != tc.want {
			t.Errorf("%s: got %q, want %q", tc.code, got, tc.want)
		}
	}
}

type packedLine struct {
	position token.Position
	advice   string
}

// packedLines parses source, or the file at path if source is nil. The tables of tests may have
// several entries in a line.
func packedLines(t *testing.T, path string, source any) []packedLine {
	t.Helper()
	file := syntaxOf(t, path, source)
	if ast.IsGenerated(file) {
		return nil
	}
	var found []packedLine
	report := func(n ast.Node, advice string) {
		found = append(found, packedLine{positions.Position(n.Pos()), advice})
	}
	checkAssignments := func(list []ast.Stmt) {
		for _, statement := range list {
			if a, ok := statement.(*ast.AssignStmt); ok && len(a.Rhs) > 1 && !isSwap(a) {
				report(a, packedAssignment)
			}
		}
	}
	for n := range ast.Preorder(file) {
		switch n := n.(type) {
		case *ast.IfStmt:
			if n.Init != nil && !preparesTest(n.Init, []ast.Expr{n.Cond}) {
				report(n, packedHeader)
			}
		case *ast.SwitchStmt:
			if n.Init != nil && !preparesTest(n.Init, testedBy(n)) {
				report(n, packedHeader)
			}
		case *ast.BlockStmt:
			checkAssignments(n.List)
		case *ast.CaseClause:
			checkAssignments(n.Body)
		case *ast.CommClause:
			checkAssignments(n.Body)
		case *ast.BinaryExpr:
			if n.Op == token.LOR && (isAnd(n.X) || isAnd(n.Y)) {
				report(n, packedCondition)
			}
		case *ast.CompositeLit:
			if !strings.HasSuffix(path, "_test.go") && entriesShareLine(positions, n) {
				report(n, packedLiteral)
			}
		}
	}
	return found
}

// preparesTest reports whether the first statement of an if or a switch only computes a value that
// is then tested. "got, want := …" counts as one value.
func preparesTest(first ast.Stmt, tested []ast.Expr) bool {
	a, ok := first.(*ast.AssignStmt)
	if !ok || (a.Tok != token.ASSIGN && a.Tok != token.DEFINE) {
		return false
	}
	if len(a.Rhs) > 1 && (len(a.Rhs) > 2 || types.ExprString(a.Lhs[1]) != "want") {
		return false
	}
	if _, isVariable := a.Lhs[0].(*ast.Ident); !isVariable && len(a.Lhs) == 1 {
		return false
	}
	return slices.ContainsFunc(a.Lhs, func(value ast.Expr) bool {
		return slices.ContainsFunc(tested, func(test ast.Expr) bool { return mentions(test, value) })
	})
}

// testedBy returns the tag of a switch, or the conditions of its cases if it has no tag.
func testedBy(s *ast.SwitchStmt) []ast.Expr {
	if s.Tag != nil {
		return []ast.Expr{s.Tag}
	}
	var conditions []ast.Expr
	for _, clause := range s.Body.List {
		conditions = append(conditions, clause.(*ast.CaseClause).List...)
	}
	return conditions
}

// isSwap reports whether each of two assigned values is computed from the other.
func isSwap(a *ast.AssignStmt) bool {
	return len(a.Rhs) == 2 && mentions(a.Rhs[0], a.Lhs[1]) && mentions(a.Rhs[1], a.Lhs[0])
}

func mentions(whole, part ast.Expr) bool {
	text := types.ExprString(part)
	for n := range ast.Preorder(whole) {
		if e, ok := n.(ast.Expr); ok && types.ExprString(e) == text {
			return true
		}
	}
	return false
}

func isAnd(e ast.Expr) bool {
	operation, ok := e.(*ast.BinaryExpr)
	return ok && operation.Op == token.LAND
}

// entriesShareLine reports whether a literal with keys spans lines and has two entries in one of them.
func entriesShareLine(files *token.FileSet, literal *ast.CompositeLit) bool {
	line := func(p token.Pos) int { return positions.Position(p).Line }
	if line(literal.Lbrace) == line(literal.Rbrace) {
		return false
	}
	for i, entry := range literal.Elts {
		_, keyed := entry.(*ast.KeyValueExpr)
		if keyed && i > 0 && line(entry.Pos()) == line(literal.Elts[i-1].End()) {
			return true
		}
	}
	return false
}
