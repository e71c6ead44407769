package systemtest

import (
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"godwit/client"
	"godwit/cmd/godwit/internal/cli"
	"godwit/transfer/errcode"
)

// TestReleasedSurface checks that the commands, flags, defaults, exit codes, API, metrics and exports of packages
// godwit, client and embedded are those of the last release, except for additions and the lines in breaks.txt.
func TestReleasedSurface(t *testing.T) {
	const (
		surfaceFile = "../testdata/released/surface.txt"
		breaksFile  = "../testdata/released/breaks.txt"
	)
	read := func(name string) string {
		text, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}
	now := surface(t)
	released := strings.Split(strings.TrimSpace(read(surfaceFile)), "\n")
	breaks := read(breaksFile)
	for _, problem := range compareSurfaces(released, now, breaks, read("../../../CHANGELOG.md")) {
		t.Error(problem)
	}
	if os.Getenv("WRITE_RELEASED_SURFACE") == "" || t.Failed() {
		return
	}
	comments := regexp.MustCompile(`(?m)^#.*\n`).FindAllString(breaks, -1)
	err := errors.Join(
		os.WriteFile(surfaceFile, []byte(strings.Join(now, "\n")+"\n"), 0o600),
		os.WriteFile(breaksFile, []byte(strings.Join(comments, "")), 0o600),
	)
	if err != nil {
		t.Fatal(err)
	}
}

func TestSurfaceHasThePackages(t *testing.T) {
	now := surface(t)
	for _, want := range []string{"embedded func (*Engine) Close() (error)", "embedded type Engine embeds *client.Client", "godwit type Manager struct"} {
		if !slices.Contains(now, want) {
			t.Errorf("missing: %s", want)
		}
	}
}

// surface lists the public interfaces of godwit, one per line.
func surface(t *testing.T) []string {
	lines := commandSurface(newRoot(&cli.App{}))
	codes := []string{
		cli.CodeUsage, cli.CodeUnreadable, cli.CodeFileExists, cli.CodeUnwritable, cli.CodeSomeFailed, cli.CodeTimedOut, cli.CodeInterrupted,
		client.CodeUnreachable, client.CodeAuth, client.CodeIncompatible, client.CodeNotReady, client.CodeInvalid, client.CodeInterrupted, client.CodeCanceled,
	}
	for _, c := range errcode.Codes() {
		codes = append(codes, string(c.Code))
	}
	for _, c := range codes {
		lines = append(lines, fmt.Sprintf("exit %d for %s", cli.ExitOf(c), c))
	}
	protoregistry.GlobalFiles.RangeFilesByPackage("godwit.v1", func(f protoreflect.FileDescriptor) bool {
		lines = append(lines, apiSurface(f)...)
		return true
	})
	lines = append(lines, packageSurface(t, ".")...)
	lines = append(lines, packageSurface(t, "client")...)
	lines = append(lines, packageSurface(t, "embedded")...)
	lines = append(lines, matchesIn(t, "route", "../../../node/api/openapi/openapi.yaml", `(?m)^  '?(/\S+?)'?:$`)...)
	// Take the metrics from the manual. A test of package telemetry checks that the manual matches
	// the registry.
	lines = append(lines, matchesIn(t, "metric", "../../../docs/*.md", "(?m)^\\| `(godwit_\\w+)")...)
	slices.Sort(lines)
	return slices.Compact(lines)
}

// matchesIn returns a line for the first group of each match of an expression in some files.
func matchesIn(t *testing.T, kind, glob, expression string) (lines []string) {
	names, err := filepath.Glob(glob)
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range names {
		text, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		for _, match := range regexp.MustCompile(expression).FindAllStringSubmatch(string(text), -1) {
			lines = append(lines, kind+" "+match[1])
		}
	}
	return lines
}

func commandSurface(cmd *cobra.Command) []string {
	lines := []string{"command " + cmd.CommandPath()}
	for _, alias := range cmd.Aliases {
		lines = append(lines, fmt.Sprintf("command %s, or %s", cmd.CommandPath(), alias))
	}
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		lines = append(lines, fmt.Sprintf("flag %s --%s -%s %s, default %q", cmd.CommandPath(), f.Name, f.Shorthand, f.Value.Type(), f.DefValue))
	})
	for _, sub := range cmd.Commands() {
		lines = append(lines, commandSurface(sub)...)
	}
	return lines
}

func apiSurface(f protoreflect.FileDescriptor) (lines []string) {
	for i := range f.Services().Len() {
		methods := f.Services().Get(i).Methods()
		for j := range methods.Len() {
			m := methods.Get(j)
			lines = append(lines, fmt.Sprintf("method %s(%s) %s, streams %v %v", m.FullName(), m.Input().Name(), m.Output().Name(), m.IsStreamingClient(), m.IsStreamingServer()))
		}
	}
	return append(append(lines, enumSurface(f.Enums())...), messageSurface(f.Messages())...)
}

func messageSurface(all protoreflect.MessageDescriptors) (lines []string) {
	for i := range all.Len() {
		fields := all.Get(i).Fields()
		for j := range fields.Len() {
			f := fields.Get(j)
			kind := f.Kind().String()
			if m := f.Message(); m != nil {
				kind = string(m.FullName())
			} else if e := f.Enum(); e != nil {
				kind = string(e.FullName())
			}
			lines = append(lines, fmt.Sprintf("field %s %s = %d, %s %s", f.FullName(), f.JSONName(), f.Number(), f.Cardinality(), kind))
		}
		lines = append(append(lines, enumSurface(all.Get(i).Enums())...), messageSurface(all.Get(i).Messages())...)
	}
	return lines
}

func enumSurface(all protoreflect.EnumDescriptors) (lines []string) {
	for i := range all.Len() {
		values := all.Get(i).Values()
		for j := range values.Len() {
			lines = append(lines, fmt.Sprintf("value %s.%s = %d", all.Get(i).FullName(), values.Get(j).Name(), values.Get(j).Number()))
		}
	}
	return lines
}

// packageSurface lists the exports of the package in a folder from its source, without names of parameters.
func packageSurface(t *testing.T, folder string) (lines []string) {
	var pkg string
	names, err := filepath.Glob("../../../" + folder + "/*.go")
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range names {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		pkg = file.Name.Name
		for _, decl := range file.Decls {
			switch d := decl.(type) {
			case *ast.FuncDecl:
				lines = append(lines, funcSurface(d)...)
			case *ast.GenDecl:
				for _, spec := range d.Specs {
					lines = append(lines, specSurface(d.Tok, spec)...)
				}
			}
		}
	}
	for i, line := range lines {
		lines[i] = pkg + " " + line
	}
	return lines
}

func funcSurface(d *ast.FuncDecl) []string {
	receiver := ""
	if d.Recv != nil {
		receiver = types.ExprString(d.Recv.List[0].Type)
	}
	if !d.Name.IsExported() || (receiver != "" && !ast.IsExported(strings.TrimLeft(receiver, "*"))) {
		return nil
	}
	return []string{fmt.Sprintf("func (%s) %s(%s) (%s)", receiver, d.Name.Name, typesOf(d.Type.Params), typesOf(d.Type.Results))}
}

// typesOf lists the types of parameters or results, without names.
func typesOf(fields *ast.FieldList) string {
	var all []string
	if fields != nil {
		for _, f := range fields.List {
			for range max(len(f.Names), 1) {
				all = append(all, types.ExprString(f.Type))
			}
		}
	}
	return strings.Join(all, ", ")
}

func specSurface(kind token.Token, spec ast.Spec) (lines []string) {
	switch s := spec.(type) {
	case *ast.ValueSpec:
		for _, name := range s.Names {
			if name.IsExported() {
				lines = append(lines, fmt.Sprintf("%s %s", kind, name.Name))
			}
		}
	case *ast.TypeSpec:
		if !s.Name.IsExported() {
			return nil
		}
		structure, ok := s.Type.(*ast.StructType)
		if !ok {
			return []string{fmt.Sprintf("type %s %s", s.Name.Name, types.ExprString(s.Type))}
		}
		lines = append(lines, fmt.Sprintf("type %s struct", s.Name.Name))
		for _, f := range structure.Fields.List {
			typ := types.ExprString(f.Type)
			if f.Names == nil && ast.IsExported(typ[strings.LastIndexAny(typ, "*.")+1:]) {
				lines = append(lines, fmt.Sprintf("type %s embeds %s", s.Name.Name, typ))
			}
			for _, name := range f.Names {
				if name.IsExported() {
					lines = append(lines, fmt.Sprintf("field %s.%s %s", s.Name.Name, name.Name, typ))
				}
			}
		}
	}
	return lines
}
