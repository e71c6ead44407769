package repotest

import (
	"go/ast"
	"go/token"
	"io/fs"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"godwit/transfer/place"
)

// notPlaces are the functions that compare the scheme of a URL that is no source or destination, with
// what the URL is.
var notPlaces = map[string]string{
	"client/config.go baseURL":                                      "the address of a godwit server",
	"cmd/godwit/internal/remotes/remote_rclone.go section":          "the type of a section in rclone.conf",
	"client/header_limit.go rejectsHeader":                          "a word on a proxy's error page",
	"internal/network/proxy.go proxyPort":                           "a proxy",
	"internal/network/proxy.go parseProxy":                          "a proxy",
	"internal/network/egress.go CheckWebhook":                       "a webhook",
	"internal/network/framing/header.go parseStatus":                "the version in a status line",
	"internal/network/framing/reader.go checkStart":                 "the version in a status line",
	"internal/network/classify.go isPlainHTTP":                      "the version in a status line",
	"internal/network/tunnel.go newProxyDialer":                     "a proxy",
	"internal/webhook/webhook.go sameReceiver":                      "a webhook",
	"internal/webhook/webhook.go send":                              "a webhook",
	"internal/manifest/entry.go isHostPath":                         "the heading of a column, such as fastq_ftp",
	"node/internal/telemetry/traces_environment.go fromEnvironment": "the collector of traces",
	"storage/backend/ftp/lines.go parseMLSD":                        "the type of an entry",
	"storage/backend/ftp/reply.go readReply":                        "the version in a status line",
	"storage/backend/hf/list.go info":                               "the type of an entry",
	"storage/backend/web/autoindex/json.go info":                    "the type of an entry",
	"storage/backend/s3/client.go newCore":                          "the address of an S3 server",
	"storage/backend/s3/config.go endpoint":                         "the address of an S3 server",
	"node/config/issuers.go IsProtectedURL":                         "an OIDC issuer",
	"node/config/statestore.go ParseStateStore":                     "the state store",
	"storage/backend/s3/url.go ParseURL":                            "the state store",
	"transfer.go pathOf":                                            "a place, in a package that must not link the table and its modules",
	"cmd/godwit/internal/submit/retries.go isDown":                  "the first part of an error code",
	"transfer/apply_mirrors.go concernsSource":                      "the first part of an error code",
}

// TestSchemesAreComparedInOneTable: code asks a place.Scheme what a place can do, so that a new
// protocol needs one row in the table.
func TestSchemesAreComparedInOneTable(t *testing.T) {
	used := map[string]bool{}
	err := walkRepository(func(path string, entry fs.DirEntry, err error) error {
		switch name := entry.Name(); {
		case err != nil:
			return err
		case entry.IsDir() && (strings.HasSuffix(name, "test") || slices.Contains([]string{".git", "testdata", "chaos", "bench"}, name)):
			return fs.SkipDir
		case !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go") || strings.HasSuffix(name, ".pb.go"):
			return nil
		}
		for _, c := range schemeComparisons(t, path, nil) {
			key := filepath.ToSlash(path) + " " + c.function
			used[key] = true
			if notPlaces[key] == "" {
				t.Errorf("%s: %s compares a scheme; ask its place.Scheme for a capability", c.position, c.function)
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	for key := range notPlaces {
		if !used[key] {
			t.Errorf("the exception for %s is not needed", key)
		}
	}
}

func TestSchemeComparisonsAreFound(t *testing.T) {
	for statement, want := range map[string]bool{
		`_ = u.Scheme == "s3"`:                             true,
		`_ = "https" != name`:                              true,
		`_ = u.Scheme == s3Name`:                           true,
		`_ = place.SchemeOf(a).Name == other`:              true,
		`_ = spec.Source.Scheme().Name == other`:           true,
		`switch name { case "x", "ftpes": }`:               true,
		`_ = strings.HasPrefix(url, "sftp:")`:              true,
		`_, _ = strings.CutPrefix(url, "file://")`:         true,
		`_ = bytes.Contains(b, []byte("s3://"))`:           true,
		`_ = slices.Contains([]string{"ftp", "x"}, name)`:  true,
		`_ = map[string]int{"ftp": 21}[name]`:              true,
		`_ = url[len("s3://"):]`:                           true,
		`_ = "file://" + path`:                             true,
		`_ = a.Scheme == b.Scheme`:                         false,
		`_ = u.Scheme != ""`:                               false,
		`_ = "http://" + host`:                             false,
		`_ = errors.New("file://")`:                        false,
		`_ = map[string]Backend{"ftp": ftp.New(settings)}`: false,
	} {
		source := `package p; const s3Name = "s3"; func f() {` + statement + `}`
		if found := schemeComparisons(t, "p.go", source); (len(found) > 0) != want {
			t.Errorf("%s: found %v", statement, found)
		}
	}
}

// schemeComparisons returns where a file, or source if it is not nil, compares a scheme.
func schemeComparisons(t *testing.T, path string, source any) (found []finding) {
	t.Helper()
	file := syntaxOf(t, path, source)
	names := schemeNames{}
	for n := range ast.Preorder(file) {
		if spec, ok := n.(*ast.ValueSpec); ok && spec.Type == nil && len(spec.Values) == len(spec.Names) {
			for i, value := range spec.Values {
				if _, literal := value.(*ast.BasicLit); literal && names.isScheme(value) {
					names[spec.Names[i].Name] = true
				}
			}
		}
	}
	for _, decl := range file.Decls {
		name := "a variable"
		if function, ok := decl.(*ast.FuncDecl); ok {
			name = function.Name.Name
		}
		for n := range ast.Preorder(decl) {
			if names.compares(n) {
				found = append(found, finding{positions.Position(n.Pos()), name})
			}
		}
	}
	return found
}

// schemeNames are the constants of a file that stand for a scheme.
type schemeNames map[string]bool

func (s schemeNames) compares(n ast.Node) bool {
	switch n := n.(type) {
	case *ast.BinaryExpr:
		if n.Op == token.ADD {
			return stringOf(n.X) == "file://" // place.FileURL escapes the path
		}
		return (n.Op == token.EQL || n.Op == token.NEQ) && (s.isScheme(n.X) || s.isScheme(n.Y))
	case *ast.CaseClause:
		return slices.ContainsFunc(n.List, s.isScheme)
	case *ast.IndexExpr:
		_, literal := n.X.(*ast.CompositeLit)
		return literal && s.isScheme(n.X)
	case *ast.CallExpr:
		qualifier, name := qualifiedName(n.Fun)
		return (name == "len" || slices.Contains([]string{"strings", "bytes", "slices"}, qualifier)) && slices.ContainsFunc(n.Args, s.isScheme)
	}
	return false
}

// isScheme reports whether an expression is the name of a scheme, or a list or map of such names.
func (s schemeNames) isScheme(e ast.Expr) bool {
	switch e := e.(type) {
	case *ast.BasicLit:
		return place.SchemeNamed(strings.TrimRight(stringOf(e), ":/")).Known()
	case *ast.Ident:
		return s[e.Name]
	case *ast.CompositeLit:
		return slices.ContainsFunc(e.Elts, s.isScheme)
	case *ast.KeyValueExpr:
		return s.isScheme(e.Key)
	case *ast.CallExpr:
		_, conversion := e.Fun.(*ast.ArrayType)
		return conversion && s.isScheme(e.Args[0])
	case *ast.SelectorExpr:
		if call, ok := e.X.(*ast.CallExpr); ok && e.Sel.Name == "Name" {
			_, name := qualifiedName(call.Fun)
			method, _ := call.Fun.(*ast.SelectorExpr)
			return name == "SchemeOf" || name == "SchemeNamed" || (method != nil && method.Sel.Name == "Scheme")
		}
	}
	return false
}

// stringOf returns the value of a string literal, and "" for any other expression.
func stringOf(e ast.Expr) string {
	if literal, ok := e.(*ast.BasicLit); ok && literal.Kind == token.STRING {
		text, _ := strconv.Unquote(literal.Value)
		return text
	}
	return ""
}
