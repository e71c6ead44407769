package background

import (
	"bytes"
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"godwit/node"
	"godwit/node/secret"
)

// notSettings are the fields that describe a process or are derived from other fields, so that work cannot lose them.
var notSettings = []string{
	"DataDir", "Version", "Logger", "Library", "Worker", "Waiting",
	"AWSError", "Process", "Login", "Cookies.Store", "BackgroundTransfers",
}

// unclassed returns the fields of a struct that neither have a class, nor consist of fields that have one.
func unclassed(t reflect.Type, prefix string) (names []string) {
	for field := range t.Fields() {
		name := prefix + field.Name
		classed := slices.Contains(notSettings, name)
		for _, s := range settings {
			classed = classed || s.field == name
		}
		switch {
		case classed:
		case field.Type.Kind() == reflect.Struct:
			names = append(names, unclassed(field.Type, name+".")...)
		default:
			names = append(names, name)
		}
	}
	return names
}

func TestEverySettingIsClassed(t *testing.T) {
	for _, settingsType := range []reflect.Type{reflect.TypeFor[node.Settings](), reflect.TypeFor[node.EmbedConfig]()} {
		if names := unclassed(settingsType, ""); len(names) > 0 {
			t.Errorf("%s has the fields %q, which background work would lose in a crash; class them in settings.go", settingsType, names)
		}
	}
	type later struct {
		Netrc, Token string
		SSH          struct{ User, Config string }
	}
	if got, want := unclassed(reflect.TypeFor[later](), ""), []string{"Token", "SSH.Config"}; !slices.Equal(got, want) {
		t.Errorf("of a struct with new fields, %q are found, want %q", got, want)
	}
}

// variableInSource matches a variable that the code reads, or that it names with the prefix of a cloud.
var variableInSource = regexp.MustCompile(
	`(?:Getenv|LookupEnv|[lL]ookup)\("([A-Z][A-Z0-9_]+)"|Getenv\("(\w+)"|"((?:AWS|AZURE|GOOGLE|CLOUDSDK|HF)_\w*[A-Z0-9])"`)

func TestEveryVariableIsClassed(t *testing.T) {
	found := map[string]string{}
	for _, folder := range []string{"actors", "internal", "node", "storage/backend", "cmd/godwit/internal/login"} {
		err := filepath.WalkDir("../../"+folder, func(path string, d fs.DirEntry, err error) error {
			switch {
			case err != nil:
				return err
			case d.IsDir() && strings.HasSuffix(path, "test"):
				return fs.SkipDir
			case !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go"):
				return nil
			}
			source, err := os.ReadFile(path)
			for _, match := range variableInSource.FindAllSubmatch(source, -1) {
				found[string(bytes.Join(match[1:], nil))] = path
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	if found["NETRC"] == "" || found["AWS_ROLE_ARN"] == "" {
		t.Errorf("the search has found only %v", found)
	}
	for name, path := range found {
		concernsWork := name != "XDG_DATA_HOME" && !strings.HasPrefix(name, "OTEL_")
		if concernsWork && classOf(name) == 0 {
			t.Errorf("%s reads %s, which background work would lose in a crash; class it in settings.go", path, name)
		}
	}
}

func TestVariablesFollowTheirClass(t *testing.T) {
	for _, s := range settings {
		for name := range strings.FieldsSeq(s.variables) {
			e := environmentOf(Variables{name: "/first"})
			want := map[class]string{stored: "/first", storedPath: "/first", hashed: "", ofLogin: "/second"}[s.class]
			if got := e.restore(Variables{name: "/second"})[name]; got != want {
				t.Errorf("a revived keeper gets %s=%q, want %q", name, got, want)
			}
		}
	}
}

const cookieFile = "files.example\tFALSE\t/\tFALSE\t0\tsession\thunter2\n"

// storeTicket writes a ticket with the settings of a command, and returns its name.
func storeTicket(t *testing.T, cfg node.EmbedConfig) Name {
	t.Helper()
	f := Folder{cfg.DataDir}
	if err := f.create(); err != nil {
		t.Fatal(err)
	}
	h := &Handover{folder: f, setup: Request{Config: cfg}.setup()}
	h.setup.Key = "keeper"
	w := &Work{Ticket: Ticket{Transfers: []string{"t1"}}}
	if err := h.writeTicket(t.Context(), w); err != nil {
		t.Fatal(err)
	}
	return w.Name
}

func readTicket(t *testing.T, dataDir string, name Name) *Ticket {
	t.Helper()
	ticket, err := Folder{dataDir}.Read(name)
	if err != nil {
		t.Fatal(err)
	}
	return ticket
}

func TestResumedWorkerUsesOriginalSettings(t *testing.T) {
	dir := t.TempDir()
	want := node.EmbedConfig{DataDir: dir, Slots: 3, MemoryBudget: 4, Cookies: node.Cookies{File: []byte(cookieFile)}}
	name := storeTicket(t, want)
	ticket := readTicket(t, dir, name)
	want.Group = os.Getegid()
	got := node.EmbedConfig{DataDir: dir}
	(&Worker{setup: ticket.setup("")}).Configure(&got)
	if !reflect.DeepEqual(got, want) {
		t.Errorf("the keeper has %+v, want %+v", got, want)
	}
	if text, _ := os.ReadFile(Folder{dir}.ticketPath(name)); bytes.Contains(text, []byte("hunter2")) || bytes.Contains(ticket.SealedCookies, []byte("hunter2")) {
		t.Errorf("the cookie is readable in the ticket %s", text)
	}
}

func TestResumedWorkerUsesTicketGroup(t *testing.T) {
	project := Ticket{Environment: Environment{Group: 7}}
	var got node.EmbedConfig
	(&Worker{setup: project.setup("")}).Configure(&got)
	if got.Group != 7 {
		t.Errorf("the keeper has the group %d, want 7", got.Group)
	}
	if other := (Ticket{Environment: Environment{Group: 8}}); other.group() == project.group() {
		t.Error("tickets of two groups share a keeper")
	}
}

func TestWorkerIsSharedOnlyWithEqualCookies(t *testing.T) {
	dir := t.TempDir()
	groupOf := func(file string) string {
		name := storeTicket(t, node.EmbedConfig{DataDir: dir, Cookies: node.Cookies{File: []byte(file)}})
		return readTicket(t, dir, name).group()
	}
	first := groupOf(cookieFile)
	if groupOf(cookieFile) != first {
		t.Error("tickets with equal cookies get two keepers")
	}
	if groupOf(strings.Replace(cookieFile, "hunter2", "other", 1)) == first || groupOf("") == first {
		t.Error("tickets with different cookies share a keeper")
	}
}

func TestWorkWaitsForUnreadableCookies(t *testing.T) {
	for file, waits := range map[string]bool{cookieFile: true, "# Netscape HTTP Cookie File\n": false} {
		dir := t.TempDir()
		name := storeTicket(t, node.EmbedConfig{DataDir: dir, Cookies: node.Cookies{File: []byte(file)}})
		if err := os.WriteFile(filepath.Join(dir, secret.KeyFile), make([]byte, secret.KeySize), 0o600); err != nil {
			t.Fatal(err)
		}
		ticket := readTicket(t, dir, name)
		if lacks := ticket.Lacks(t.Context()); strings.Contains(lacks, "cookies") != waits || ticket.Resumable(t.Context(), true) == waits {
			t.Errorf("with the cookie file %q and another key, the work lacks %q; want it to wait: %t", file, lacks, waits)
		}
	}
}
