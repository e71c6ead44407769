package repotest

import (
	"go/ast"
	"go/token"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// unsupervised are the functions that may start a goroutine without package panics, with the reason.
var unsupervised = map[string]string{
	"actors/internal/base/owner/scope_pool.go start":  "it runs mailboxes, which recover, and work that its callers have guarded",
	"storage/state/recordlog/queue.go submit":         "after a panic the index of all records may be wrong; only a restart rebuilds it",
	"storage/state/recordlog/compact.go compactIfDue": "the same",
	"storage/state/probe/probe.go probeRecords":       "it checks the state store before any transfer runs",
	"storage/state/probe/records.go race":             "it checks the state store before any transfer runs",
	"node/background/handover/node.go Do":             "it only cancels a request, in the program that has made it",
	"node/background/relay/relay.go Serve":            "a relay runs no work, and its program replaces a relay that has ended",
	"node/background/relay/relay.go serveSocket":      "the same",
	"node/background/relay/proxy.go newProxy":         "the same",
	"node/embedded.go runEmbedded":                    "it is the main goroutine of the node",
	"node/member.go join":                             "a node that cannot announce itself must end",
	"node/member.go hold":                             "the same",
	"node/internal/peers/server.go Serve":             "it only accepts connections; requests recover",
}

// TestGoroutinesAreSupervised: in the trees that work for transfers, tasks and warm sets, a panic must
// not end the process.
func TestGoroutinesAreSupervised(t *testing.T) {
	used := map[string]bool{}
	for _, tree := range []string{"actors", "internal", "syncs", "storage", "node"} {
		err := filepath.WalkDir(tree, func(path string, entry fs.DirEntry, err error) error {
			switch {
			case err != nil:
				return err
			case entry.IsDir() && (strings.HasSuffix(path, "test") || entry.Name() == "testdata" || entry.Name() == "panics"):
				return fs.SkipDir
			case !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go"):
				return nil
			}
			for _, start := range bareStarts(t, path, nil) {
				key := filepath.ToSlash(path) + " " + start.function
				used[key] = true
				if unsupervised[key] == "" {
					t.Errorf("%s: %s starts a goroutine without package panics", start.position, start.function)
				}
			}
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	for key := range unsupervised {
		if !used[key] {
			t.Errorf("the exception for %s is not needed", key)
		}
	}
}

func TestBareStartsAreFound(t *testing.T) {
	for statement, bare := range map[string]bool{
		"go work()":   true,
		"wg.Go(work)": true,
		"group.TryGo(func() error { return nil })":         true,
		"time.AfterFunc(d, func() { work() })":             true,
		"time.AfterFunc(d, func() { cancel(); work() })":   true,
		"context.AfterFunc(ctx, work)":                     true,
		"panics.Go(ctx, func() { go work() })":             true,
		"panics.Go(ctx, work)":                             false,
		"group.Go(panics.Func(ctx, work))":                 false,
		"time.AfterFunc(d, panics.Guard(ctx, work))":       false,
		"time.AfterFunc(d, func() { x.Cancel(errStall) })": false,
		"context.AfterFunc(ctx, cancel)":                   false,
	} {
		if found := bareStarts(t, "p.go", "package p; func f() {"+statement+"}"); (len(found) > 0) != bare {
			t.Errorf("%s: found %v", statement, found)
		}
	}
}

// finding is a place in the code.
type finding struct {
	position token.Position
	function string
}

// bareStarts returns where a file, or source if it is not nil, starts unsupervised goroutines.
func bareStarts(t *testing.T, path string, source any) (found []finding) {
	t.Helper()
	file := syntaxOf(t, path, source)
	for _, decl := range file.Decls {
		name := "a variable"
		if function, ok := decl.(*ast.FuncDecl); ok {
			name = function.Name.Name
		}
		for n := range ast.Preorder(decl) {
			if isBareStart(n) {
				found = append(found, finding{positions.Position(n.Pos()), name})
			}
		}
	}
	return found
}

func isBareStart(n ast.Node) bool {
	switch n := n.(type) {
	case *ast.GoStmt:
		return true
	case *ast.CallExpr:
		// A method Go with two arguments is that of panics, of an actor or of its scope.
		switch _, name := qualifiedName(n.Fun); {
		case (name == "Go" || name == "TryGo") && len(n.Args) == 1:
			return !isGuarded(n.Args[0])
		case name == "AfterFunc" && len(n.Args) == 2:
			return !isGuarded(n.Args[1]) && !onlyCancels(n.Args[1])
		}
	}
	return false
}

func isGuarded(function ast.Expr) bool {
	call, ok := function.(*ast.CallExpr)
	if !ok {
		return false
	}
	qualifier, name := qualifiedName(call.Fun)
	return qualifier == "panics" && (name == "Func" || name == "Guard")
}

// onlyCancels reports whether a function does nothing but cancel a context, which cannot panic.
func onlyCancels(function ast.Expr) bool {
	if literal, ok := function.(*ast.FuncLit); ok && len(literal.Body.List) == 1 {
		if statement, ok := literal.Body.List[0].(*ast.ExprStmt); ok {
			if call, ok := statement.X.(*ast.CallExpr); ok {
				function = call.Fun
			}
		}
	}
	_, name := qualifiedName(function)
	return slices.Contains([]string{"cancel", "Cancel"}, name)
}

// qualifiedName splits an expression such as "time.AfterFunc". The qualifier is "" unless it is an
// identifier.
func qualifiedName(e ast.Expr) (qualifier, name string) {
	switch e := e.(type) {
	case *ast.Ident:
		return "", e.Name
	case *ast.SelectorExpr:
		if x, ok := e.X.(*ast.Ident); ok {
			qualifier = x.Name
		}
		return qualifier, e.Sel.Name
	}
	return "", ""
}
