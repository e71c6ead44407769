// Package repotest holds the rules that no single package can check: who may
// import whom, and what every package and every file owes its readers.
package repotest

import (
	"bytes"
	"errors"
	"go/ast"
	"go/build"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
)

// TestMain runs the tests in the root of the repository, to which all their paths are relative.
func TestMain(m *testing.M) {
	if err := os.Chdir("../.."); err != nil {
		panic(err)
	}
	m.Run()
}

// pkg is what is known of one package of the module.
type pkg struct {
	ImportPath string
	Dir        string
	GoFiles    []string
	Imports    []string
}

// path is the import path within the module, such as "transfer", or "." for the root.
func (p pkg) path() string { return filepath.ToSlash(p.Dir) }

// walkRepository walks the repository, except for installed npm packages.
func walkRepository(visit fs.WalkDirFunc) error {
	return filepath.WalkDir(".", func(name string, entry fs.DirEntry, err error) error {
		if err == nil && entry.IsDir() && entry.Name() == "node_modules" {
			return fs.SkipDir
		}
		return visit(name, entry, err)
	})
}

// load lists all packages of the module once.
var load = sync.OnceValues(func() ([]pkg, error) {
	var found []pkg
	err := walkRepository(func(dir string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.IsDir() {
			return err
		}
		if entry.Name() == "testdata" || (dir != "." && strings.HasPrefix(entry.Name(), ".")) {
			return fs.SkipDir
		}
		p, err := build.ImportDir(dir, 0)
		if _, empty := errors.AsType[*build.NoGoError](err); empty {
			return nil
		}
		if len(p.GoFiles) > 0 {
			found = append(found, pkg{ImportPath: path.Join("godwit", dir), Dir: dir, GoFiles: p.GoFiles, Imports: p.Imports})
		}
		return err
	})
	return found, err
})

func packages(t *testing.T) []pkg {
	t.Helper()
	found, err := load()
	if err != nil {
		t.Fatal(err)
	}
	if len(found) < 10 {
		t.Fatalf("only %d packages found", len(found))
	}
	return found
}

// under tells whether a path is that of a folder or below it.
func under(path, folder string) bool { return path == folder || strings.HasPrefix(path, folder+"/") }

// layers says what the packages of each top-level folder may import from other folders. As in the
// go command, "x/..." is x and all packages below it; "x/*" leaves x itself out. Every package may
// import panics and lazyregexp.
var layers = map[string][]string{
	"cmd":      {"client", "node/...", "actors/record/upgrade", "internal/...", "syncs", "syncs/filter", "syncs/plan", "storage/disk", "transfer/...", "protos/..."},
	".":        {"client", "internal/abspath", "internal/apirevision", "internal/journal", "protos/godwit/v1"},
	"examples": {".", "client"},
	"client":   {"internal/apirevision", "protos/..."},
	"embedded": {"client", "node", "node/background/handover", "node/config", "protos/godwit/v1"},
	"node":     {"actors", "actors/record/...", "cluster/...", "syncs/...", "storage/...", "internal/...", "transfer/...", "protos/..."},
	"actors":   {"cluster/placement", "syncs", "syncs/batch", "syncs/filetree", "syncs/filter", "syncs/pages", "syncs/plan", "syncs/syncio", "storage", "storage/backend", "storage/backend/upload", "storage/filecompare", "storage/filecopy", "storage/filemove", "storage/hedge", "internal/caller", "internal/hostgate", "internal/invariants", "internal/manifest", "internal/outflow", "internal/protofield", "internal/retry", "internal/webhook", "transfer/...", "protos/..."},
	"cluster":  {"internal/retry", "protos/..."},
	"syncs":    {"storage", "storage/backend", "storage/backend/upload", "storage/backend/walk", "storage/disk", "storage/filecompare", "storage/filecopy", "storage/filemove", "storage/hedge", "internal/abspath", "internal/hostgate", "internal/network", "internal/outflow", "internal/retry", "transfer/...", "protos/godwit/record/v1"},
	"storage":  {"internal/hostgate", "internal/network/...", "internal/openssh", "internal/outflow", "internal/retry", "internal/textfile", "transfer/*"},
	"internal": {"transfer/..."},
	"docs":     {"transfer/*"},
	"transfer": {}, "protos": {},
}

// clientsInNode call a node through its API, as a program does. Nothing else below node may import client.
var clientsInNode = []string{"node/background/handover", "node/background/relay"}

// supports are packages that only tests and other such packages import. They may import anything.
var supports = regexp.MustCompile(`(^|/)(\w+test|chaos|bench)(/|$)`)

func TestLayers(t *testing.T) {
	for _, p := range packages(t) {
		for _, imported := range p.Imports {
			if imported == "godwit" {
				imported += "/."
			}
			if path, ours := strings.CutPrefix(imported, "godwit/"); ours && !mayImport(p.path(), path) {
				t.Errorf("%s must not import %s", p.path(), path)
			}
			if imported == "testing" && !supports.MatchString(p.path()) {
				t.Errorf("%s imports package testing", p.path())
			}
		}
	}
}

func mayImport(from, to string) bool {
	folder, _, _ := strings.Cut(from, "/")
	switch {
	case supports.MatchString(from):
		return true
	case supports.MatchString(to):
		return false
	case under(to, folder), to == "internal/panics", to == "internal/lazyregexp":
		return true
	case to == "client" && slices.Contains(clientsInNode, from):
		return true
	}
	return slices.ContainsFunc(layers[folder], func(pattern string) bool {
		root := path.Dir(pattern)
		rest := path.Base(pattern)
		return to == pattern || (rest == "..." && under(to, root)) || (rest == "*" && strings.HasPrefix(to, root+"/"))
	})
}

// longest returns the longest key that a path is under, or "".
func longest[V any](path string, table map[string]V) string {
	best := ""
	for folder := range table {
		if under(path, folder) && len(folder) > len(best) {
			best = folder
		}
	}
	return best
}

func TestMayImport(t *testing.T) {
	for _, tc := range []struct {
		from, to string
		allowed  bool
	}{
		{"transfer", "storage", false},
		{"actors/internal/copying/fetch", "storage", true},
		{"actors/internal/copying/fetch", "storage/backend/file", false},
		{"actors", "actors/transferactor", true},
		{"actors", "cluster", false},
		{"actors", "cluster/placement", true},
		{"actors", "node/internal/peers", false},
		{"actors/syncactor", "syncs/remove", false},
		{"node", "storage/backend/s3", true},
		{"node", "storage/storagetest", false},
		{"node/background/handover", "client", true},
		{"node/background", "client", false},
		{"syncs/syncio", "storage/filecopy", true},
		{"syncs/syncio", "storage/backend/file", false},
		{"storage/filemove", "syncs/filetree", false},
		{"transfer", "syncs", false},
		{"client", "node", false},
		{".", "client", true},
		{".", "embedded", false},
		{"client", ".", false},
		{"storage/backend", "transfer", false},
		{"storage/backend/ftp", "transfer/remote", true},
		{"cmd/godwit", "actors", false},
		{"unlisted", "storage", false},
	} {
		if got := mayImport(tc.from, tc.to); got != tc.allowed {
			t.Errorf("%s may import %s: %v", tc.from, tc.to, got)
		}
	}
}

// concrete matches the packages of one kind of place.
var concrete = regexp.MustCompile(`^godwit/storage/backend/(file|s3|azure|gcs|objstore|web|webdav|hf|sftp|ftp|fileserver)(/|$)`)

// TestOnlyNodeKnowsBackends checks that all other code reaches files through the contract.
func TestOnlyNodeKnowsBackends(t *testing.T) {
	for _, p := range packages(t) {
		if under(p.path(), "node") || under(p.path(), "storage/backend") || supports.MatchString(p.path()) {
			continue
		}
		for _, imported := range p.Imports {
			if concrete.MatchString(imported) {
				t.Errorf("%s imports %s; use an interface of package backend", p.path(), imported)
			}
		}
	}
}

// TestNothingWrapsABackend looks for types outside storage/backend that are backends, because they
// embed one or have its method Stat. Such a type would hide the optional interfaces of a real backend.
func TestNothingWrapsABackend(t *testing.T) {
	isOneOf := func(typ ast.Expr, names ...string) bool { return slices.Contains(names, types.ExprString(typ)) }
	for _, p := range packages(t) {
		if under(p.path(), "storage/backend") || supports.MatchString(p.path()) {
			continue
		}
		for name, file := range parse(t, p) {
			ast.Inspect(file, func(n ast.Node) bool {
				switch n := n.(type) {
				case *ast.StructType:
					for _, f := range n.Fields.List {
						if f.Names == nil && isOneOf(f.Type, "backend.Backend", "backend.PartWriter", "backend.StreamWriter", "backend.FileSystem") {
							t.Errorf("%s: a struct embeds %s", name, types.ExprString(f.Type))
						}
					}
				case *ast.FuncDecl:
					params := n.Type.Params.List
					if n.Recv != nil && n.Name.Name == "Stat" && len(params) == 2 && isOneOf(params[1].Type, "backend.Location") {
						t.Errorf("%s: %s is a backend", name, types.ExprString(n.Recv.List[0].Type))
					}
				}
				return true
			})
		}
	}
}

// owners are the folders that alone import a module.
var owners = map[string][]string{
	"github.com/minio/minio-go/v7":        {"storage/backend/s3"},
	"github.com/asynkron/protoactor-go":   {"actors"},
	"github.com/hashicorp/memberlist":     {"cluster"},
	"github.com/prometheus/client_golang": {"node/internal/telemetry"},
	"github.com/Azure":                    {"storage/backend/azure"},
	"golang.org/x/oauth2/google":          {"storage/backend/gcs"},
	"github.com/spf13":                    {"cmd"},
	"github.com/vbauerster/mpb":           {"cmd"},
	"connectrpc.com/connect":              {"node", "client", "protos", "cmd"},
	"github.com/standard-webhooks":        {"internal/webhook"},
	"github.com/dunglas/httpsfv":          {"storage/backend/web/httpupload"},
	"github.com/chromedp":                 {"bench"},
	"connectrpc.com/grpcreflect":          {"node/api"},
	"github.com/pkg/sftp":                 {"storage/backend/sftp/sftptest"},
	"go.opentelemetry.io/otel":            {"actors", "node/internal/telemetry"},
	"github.com/coreos/go-oidc":           {"node/api/auth"},
	"github.com/go-jose":                  {"node/api/auth"},
	"github.com/KimMachineGun":            {"node/config"},
	"github.com/aws":                      {"storage/backend/s3"},
}

func TestModulesHaveOwners(t *testing.T) {
	for _, p := range packages(t) {
		for _, imported := range p.Imports {
			module := longest(imported, owners)
			if module == "" {
				continue
			}
			if !slices.ContainsFunc(owners[module], func(f string) bool { return under(p.path(), f) }) {
				t.Errorf("%s imports %s, which belongs to %v", p.path(), imported, owners[module])
			}
		}
	}
}

// pure matches the folders of the packages that only decide.
var pure = regexp.MustCompile(`^(transfer(/.*)?|syncs(/batch|/filter|/plan)?)$`)

// purely are all packages that the pure ones may import besides each other and the standard
// library; acts are those of the standard library that act on the world.
var (
	purely = []string{"godwit/internal/lazyregexp", "github.com/robfig/cron/v3", "golang.org/x/net/idna", "golang.org/x/net/http/httpguts", "golang.org/x/text/cases", "golang.org/x/text/unicode/norm"}
	acts   = []string{"context", "io", "io/fs", "log", "log/slog", "math/rand", "math/rand/v2", "crypto/rand", "os", "os/exec", "runtime", "sync", "sync/atomic", "syscall", "testing"}
)

// TestTransferIsPure covers the decisions of syncs too.
func TestTransferIsPure(t *testing.T) {
	for _, p := range packages(t) {
		if !pure.MatchString(p.path()) {
			continue
		}
		for _, imported := range p.Imports {
			first, _, _ := strings.Cut(imported, "/")
			folder, ours := strings.CutPrefix(imported, "godwit/")
			standard := first != "godwit" && !strings.Contains(first, ".")
			allowed := standard || (ours && pure.MatchString(folder)) || slices.Contains(purely, imported)
			if !allowed || slices.Contains(acts, imported) {
				t.Errorf("%s imports %s", p.path(), imported)
			}
		}
		for name, file := range parse(t, p) {
			ast.Inspect(file, func(n ast.Node) bool {
				switch n := n.(type) {
				case *ast.GoStmt:
					t.Errorf("%s starts a goroutine", name)
				case *ast.SelectorExpr:
					if x, ok := n.X.(*ast.Ident); ok && x.Name == "time" && slices.Contains([]string{"Now", "Sleep", "After", "AfterFunc", "Since", "Until", "NewTimer", "NewTicker", "Tick"}, n.Sel.Name) {
						t.Errorf("%s reads the clock: time.%s", name, n.Sel.Name)
					}
				}
				return true
			})
		}
	}
}

// The files that have been parsed, by absolute path, and the positions in them.
var (
	parsed    = map[string]*ast.File{}
	positions = token.NewFileSet()
)

// syntaxOf parses source, or the file at path if source is nil. Each file is parsed once.
func syntaxOf(t *testing.T, path string, source any) *ast.File {
	t.Helper()
	path, err := filepath.Abs(path)
	if err != nil {
		t.Fatal(err)
	}
	if source == nil && parsed[path] != nil {
		return parsed[path]
	}
	file, err := parser.ParseFile(positions, path, source, parser.ParseComments|parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	if source == nil {
		parsed[path] = file
	}
	return file
}

// parse reads the files of a package, those of tests and generated ones left out.
func parse(t *testing.T, p pkg) map[string]*ast.File {
	t.Helper()
	files := make(map[string]*ast.File)
	for _, name := range p.GoFiles {
		file := syntaxOf(t, filepath.Join(p.Dir, name), nil)
		if !ast.IsGenerated(file) {
			files[p.path()+"/"+name] = file
		}
	}
	return files
}

func TestEveryPackageSaysWhatItIsFor(t *testing.T) {
	for _, p := range packages(t) {
		files := parse(t, p)
		if len(files) == 0 {
			continue // generated as a whole
		}
		var docs []string
		for name, file := range files {
			if file.Doc != nil {
				docs = append(docs, name)
				if text := file.Doc.Text(); !strings.HasPrefix(text, "Package "+file.Name.Name+" ") && !strings.HasPrefix(text, "Command ") {
					t.Errorf("%s: the package comment begins %.30q", name, text)
				}
			}
		}
		if len(docs) != 1 {
			t.Errorf("%s has %d package comments, not 1: %v", p.path(), len(docs), docs)
		}
	}
}

func TestEveryExportIsDocumented(t *testing.T) {
	for _, p := range packages(t) {
		for name, file := range parse(t, p) {
			if file.Name.Name == "main" {
				continue
			}
			for _, decl := range file.Decls {
				for _, missing := range undocumented(decl) {
					t.Errorf("%s: %s has no comment", name, missing)
				}
			}
		}
	}
}

// undocumented returns the exported names of a declaration that lack a comment.
// A group of constants or variables may share one.
func undocumented(decl ast.Decl) []string {
	var names []string
	switch d := decl.(type) {
	case *ast.FuncDecl:
		if d.Name.IsExported() && exportedReceiver(d) && d.Doc == nil && !conventional(d) {
			names = append(names, d.Name.Name)
		}
	case *ast.GenDecl:
		for _, spec := range d.Specs {
			switch s := spec.(type) {
			case *ast.TypeSpec:
				if s.Name.IsExported() && s.Doc == nil && (d.Doc == nil || d.Lparen.IsValid()) && s.Comment == nil {
					names = append(names, s.Name.Name)
				}
			case *ast.ValueSpec:
				for _, name := range s.Names {
					if name.IsExported() && s.Doc == nil && s.Comment == nil && d.Doc == nil {
						names = append(names, name.Name)
					}
				}
			}
		}
	}
	return names
}

// conventional are methods whose meaning their name fixes.
func conventional(d *ast.FuncDecl) bool {
	return d.Recv != nil && slices.Contains([]string{"Error", "Unwrap", "String", "Is", "As", "Len", "Less", "Swap"}, d.Name.Name)
}

// exportedReceiver tells whether a function is reachable: it has no receiver,
// or one of an exported type.
func exportedReceiver(d *ast.FuncDecl) bool {
	if d.Recv == nil {
		return true
	}
	typ := d.Recv.List[0].Type
	if star, ok := typ.(*ast.StarExpr); ok {
		typ = star.X
	}
	if index, ok := typ.(*ast.IndexExpr); ok {
		typ = index.X
	}
	ident, ok := typ.(*ast.Ident)
	return ok && ident.IsExported()
}

// unfinished are marks of work that was left for later. They are put together
// here so that this file does not hold them.
var unfinished = []string{"TO" + "DO", "FIX" + "ME", "XX" + "X", "HA" + "CK"}

func TestFilesAreFinished(t *testing.T) {
	for _, p := range packages(t) {
		names, err := filepath.Glob(filepath.Join(p.Dir, "*.go"))
		if err != nil {
			t.Fatal(err)
		}
		for _, name := range names {
			body, err := os.ReadFile(name)
			if err != nil {
				t.Fatal(err)
			}
			for _, mark := range unfinished {
				// The plain search is many times faster than the pattern.
				if bytes.Contains(body, []byte(mark)) && regexp.MustCompile(`\b`+mark+`\b`).Match(body) {
					t.Errorf("%s says %s", name, mark)
				}
			}
		}
	}
}

// goFiles returns the content of all Go files by their paths, including tests and files for other systems.
var goFiles = sync.OnceValues(func() (map[string][]byte, error) {
	files := map[string][]byte{}
	err := walkRepository(func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil || name == ".":
		case entry.IsDir() && (entry.Name() == "testdata" || strings.HasPrefix(entry.Name(), ".")):
			return fs.SkipDir
		case !entry.IsDir() && strings.HasSuffix(name, ".go"):
			files[name], err = os.ReadFile(name)
		}
		return err
	})
	return files, err
})

// inComments returns the matches of a pattern in the comments of each Go file. Only the files that contain
// the text hint are parsed, and tests only if withTests is set.
func inComments(t *testing.T, hint string, pattern *regexp.Regexp, withTests bool) map[string][]string {
	t.Helper()
	files, err := goFiles()
	if err != nil {
		t.Fatal(err)
	}
	found := map[string][]string{}
	for name, body := range files {
		if !bytes.Contains(body, []byte(hint)) || (!withTests && strings.HasSuffix(name, "_test.go")) {
			continue
		}
		for _, comment := range syntaxOf(t, name, nil).Comments {
			found[name] = append(found[name], pattern.FindAllString(comment.Text(), -1)...)
		}
	}
	return found
}

func TestEveryDesignNoteIsNamedByAPackage(t *testing.T) {
	var comments strings.Builder
	for _, p := range packages(t) {
		for _, file := range parse(t, p) {
			comments.WriteString(file.Doc.Text())
		}
	}
	notes, err := fs.Glob(os.DirFS("."), "docs/adr/*.md")
	if err != nil || len(notes) == 0 {
		t.Fatalf("listing docs/adr: got %d notes and the error %v, want some notes", len(notes), err)
	}
	for _, note := range notes {
		if path.Base(note) != "README.md" && !strings.Contains(comments.String(), note) {
			t.Errorf("no package comment names %s; name it in the package whose design it explains", note)
		}
	}
}

func TestPagesThatCommentsNameExist(t *testing.T) {
	for name, pages := range inComments(t, "docs/", regexp.MustCompile(`\bdocs/[\w./-]+\.md\b`), true) {
		for _, page := range pages {
			if _, err := os.Stat(page); err != nil {
				t.Errorf("%s: a comment names the page %s, which cannot be found: %v", name, page, err)
			}
		}
	}
}

func TestTestsThatCommentsNameExist(t *testing.T) {
	files, err := goFiles()
	if err != nil {
		t.Fatal(err)
	}
	declaration := regexp.MustCompile(`\nfunc (Test\w+)\(`)
	exists := map[string]bool{}
	for _, body := range files {
		for _, match := range declaration.FindAllSubmatch(body, -1) {
			exists[string(match[1])] = true
		}
	}
	for name, tests := range inComments(t, "Test", regexp.MustCompile(`\bTest[A-Z]\w*`), false) {
		for _, test := range tests {
			if !exists[test] {
				t.Errorf("%s: a comment names the test %s, which does not exist", name, test)
			}
		}
	}
}
