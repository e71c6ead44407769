package auth

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"
	"unicode/utf8"

	"google.golang.org/protobuf/types/known/durationpb"

	pb "godwit/protos/godwit/v1"
	"godwit/storage/storagetest"
	"godwit/transfer/errcode"
)

func TestCreateNamespace(t *testing.T) {
	root := t.TempDir()
	outside := t.TempDir()
	r := open(t, storagetest.NewMemory(), root)
	in := func(paths ...string) []string { return []string{filepath.Join(root, filepath.Join(paths...))} }
	must(r.CreateNamespace(t.Context(), &pb.Namespace{Name: "ml", Roots: in("teams/ml"), EgressAllow: []string{"10.1.2.3/16"}}))
	for link, target := range map[string]string{"out": outside, "alias": in("teams/ml")[0]} {
		if err := os.Symlink(target, in(link)[0]); err != nil {
			t.Fatal(err)
		}
	}
	const invalid = errcode.NamespaceInvalid
	for name, tc := range map[string]struct {
		n    *pb.Namespace
		want errcode.Code
	}{
		"repeated":                 {&pb.Namespace{Name: "ml", Roots: []string{root + "/teams//ml/"}, EgressAllow: []string{"10.1.0.0/16"}, Weight: 1}, ""},
		"other settings":           {&pb.Namespace{Name: "ml"}, errcode.NamespaceExists},
		"root with a longer name":  {&pb.Namespace{Name: "ml2", Roots: in("teams/ml2"), Commands: []string{"scan"}}, ""},
		"nothing":                  {nil, errcode.ID},
		"same root":                {&pb.Namespace{Name: "x", Roots: in("teams/ml")}, invalid},
		"root below another":       {&pb.Namespace{Name: "x", Roots: in("teams/ml/x")}, invalid},
		"root above another":       {&pb.Namespace{Name: "x", Roots: in("teams")}, invalid},
		"link into another root":   {&pb.Namespace{Name: "x", Roots: in("alias/x")}, invalid},
		"root outside":             {&pb.Namespace{Name: "x", Roots: []string{outside}}, invalid},
		"link to the outside":      {&pb.Namespace{Name: "x", Roots: in("out/x")}, invalid},
		"relative root":            {&pb.Namespace{Name: "x", Roots: []string{"x"}}, invalid},
		"network":                  {&pb.Namespace{Name: "x", EgressAllow: []string{"intranet"}}, invalid},
		"command":                  {&pb.Namespace{Name: "x", Commands: []string{"sh"}}, invalid},
		"weight":                   {&pb.Namespace{Name: "x", Weight: maxWeight + 1}, invalid},
		"limit":                    {&pb.Namespace{Name: "x", MaxQueued: -1}, invalid},
		"root of the default name": {&pb.Namespace{Name: "default", Roots: in("x")}, invalid},
	} {
		if _, err := r.CreateNamespace(t.Context(), tc.n); codeOf(err) != tc.want {
			t.Errorf("%s: %v, want %q", name, err, tc.want)
		}
	}
	if got := must(r.Current(t.Context())).Names(); !slices.Equal(got, []string{"default", "ml", "ml2"}) {
		t.Errorf("namespaces: %v", got)
	}
	if len(must(os.ReadDir(outside)))+len(must(os.ReadDir(in("teams/ml")[0]))) > 0 {
		t.Error("a refused root was created")
	}
	if _, err := r.UpdateNamespace(t.Context(), &pb.Namespace{Name: "ml2", Roots: in("teams")}, []string{"roots"}); codeOf(err) != invalid {
		t.Errorf("an update to an overlapping root: %v", err)
	}
	must(r.UpdateNamespace(t.Context(), &pb.Namespace{Name: "ml", Weight: 3}, []string{"weight"}))
	if s, _ := r.Lookup("ml"); s.Weight != 3 || !slices.Equal(s.Roots, in("teams/ml")) || fmt.Sprint(s.EgressAllow) != "[10.1.0.0/16]" {
		t.Errorf("settings: %+v", s)
	}
}

func TestTwoNodesCannotGiveAwayTheSameRoot(t *testing.T) {
	root := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		faults := storagetest.NewFaults(t, storagetest.FailOps(storagetest.Fault{Delay: time.Second}, storagetest.OpCreate))
		store := faults.Records(storagetest.NewMemory())
		var both sync.WaitGroup
		codes := make([]errcode.Code, 2)
		for i, name := range []string{"a", "b"} {
			r := open(t, store, root)
			both.Go(func() {
				_, err := r.CreateNamespace(t.Context(), &pb.Namespace{Name: name, Roots: []string{root}})
				codes[i] = codeOf(err)
			})
		}
		both.Wait()
		slices.Sort(codes)
		if !slices.Equal(codes, []errcode.Code{"", errcode.NamespaceInvalid}) {
			t.Errorf("results: %q", codes)
		}
	})
}

func TestANamespaceIsCreatedWhileANodeIsSilent(t *testing.T) {
	r := open(t, storagetest.NewMemory())
	r.cfg.Announce = func(context.Context) error { return errcode.Errorf(errcode.NodeUnreachable, "no response") }
	_, err := r.CreateNamespace(t.Context(), &pb.Namespace{Name: "ml"})
	if _, exists := r.Lookup("ml"); !exists || err != nil {
		t.Errorf("CreateNamespace returned %v, and the namespace exists: %t; want no error and true", err, exists)
	}
}

func TestDeleteNamespace(t *testing.T) {
	r := open(t, storagetest.NewMemory())
	secrets := map[string]string{}
	for _, name := range []string{"busy", "empty"} {
		must(r.CreateNamespace(t.Context(), &pb.Namespace{Name: name}))
		must(r.CreateBinding(t.Context(), name, &pb.Binding{Issuer: "k8s", Subject: "*", Role: "viewer"}))
		secrets[name] = newToken(t, r, name, "ci")
	}
	for name, want := range map[string]errcode.Code{"busy": errcode.NamespaceInUse, "empty": "", "default": errcode.NamespaceInvalid, "none": errcode.NamespaceNotFound} {
		if err := r.DeleteNamespace(t.Context(), name); codeOf(err) != want {
			t.Errorf("%s: %v, want %q", name, err, want)
		}
	}
	must(r.CreateNamespace(t.Context(), &pb.Namespace{Name: "empty"}))
	if grants := must(r.Current(t.Context())).Grants("k8s", "x", nil); knows(t, r, secrets["empty"]) || !knows(t, r, secrets["busy"]) || len(grants) != 1 {
		t.Errorf("a new namespace of the same name inherits credentials, or others lost theirs: %v", grants)
	}
}

func TestCreateAndRevokeToken(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := open(t, storagetest.NewMemory())
		must(r.CreateNamespace(t.Context(), &pb.Namespace{Name: "ml"}))
		for _, tc := range []struct {
			ns, name, role string
			ttl            time.Duration
			want           errcode.Code
		}{
			{"ml", "ci", "writer", time.Hour, ""},
			{"ml", "ci", "viewer", time.Hour, errcode.TokenExists},
			{"default", "ci", "operator", time.Hour, ""},
			{"default", "ci", "viewer", time.Hour, errcode.TokenExists},
			{"ml", "short", "viewer", time.Second, ""},
			{"ml", "short", "viewer", time.Hour, ""}, // the first has expired
			{"ml", "x", "operator", time.Hour, errcode.TokenInvalid},
			{"default", "x", "root", time.Hour, errcode.TokenInvalid},
			{"default", "root", "monitor", time.Hour, errcode.TokenInvalid},
			{"default", "ml/ci", "monitor", time.Hour, errcode.TokenInvalid},
			{"ml", "x", "viewer", -time.Hour, errcode.TokenInvalid},
			{"none", "x", "viewer", time.Hour, errcode.NamespaceNotFound},
		} {
			time.Sleep(time.Second)
			if _, err := r.CreateToken(t.Context(), tc.ns, "root", &pb.CreateTokenRequest{Name: tc.name, Role: tc.role, Ttl: durationpb.New(tc.ttl)}); codeOf(err) != tc.want {
				t.Errorf("CreateToken(%s, %s, %s, %v): %v, want the error code %q", tc.ns, tc.name, tc.role, tc.ttl, err, tc.want)
			}
		}
		admin := Scope{Namespace: "default"}
		root := Scope{Namespace: "default", Cluster: true}
		if err := r.RevokeToken(t.Context(), admin, "ci"); codeOf(err) != errcode.TokenNotFound || len(must(r.Current(t.Context())).Tokens(admin)) > 0 {
			t.Errorf("an admin of default reaches the token of the cluster or of ml: %v", err)
		}
		if err := r.RevokeToken(t.Context(), root, "ci"); err != nil || len(must(r.Current(t.Context())).Tokens(Scope{Cluster: true})) != 2 {
			t.Errorf("root revokes the token of the cluster: %v", err)
		}
	})
}

func TestBindings(t *testing.T) {
	r := open(t, storagetest.NewMemory())
	for _, b := range []*pb.Binding{{Issuer: "k8s", Role: "viewer"}, {Issuer: "other", Subject: "*", Role: "viewer"}, {Issuer: "k8s", Subject: "*", Role: "root"}} {
		if _, err := r.CreateBinding(t.Context(), "default", b); codeOf(err) != errcode.BindingInvalid {
			t.Errorf("CreateBinding(%v): %v, want %s", b, err, errcode.BindingInvalid)
		}
	}
	for range 2 {
		must(r.CreateBinding(t.Context(), "default", &pb.Binding{Issuer: "k8s", Subject: "repo:acme/*", Role: "viewer"}))
		must(r.CreateBinding(t.Context(), "default", &pb.Binding{Issuer: "k8s", Subject: "ann", Group: "sre", Role: "operator"}))
	}
	for _, tc := range []struct{ issuer, subject, group, want string }{
		{"k8s", "repo:acme/site:ref:refs/heads/main", "", "[{default viewer}]"},
		{"other", "repo:acme/site", "", "[]"},
		{"k8s", "repo:acme2/site", "", "[]"},
		{"k8s", "ann", "sre", "[{ operator}]"},
		{"k8s", "ann", "dev", "[]"},
		{"k8s", "anna", "sre", "[]"},
	} {
		snapshot := must(r.Current(t.Context()))
		var roles []string
		for _, g := range snapshot.Grants(tc.issuer, tc.subject, []string{tc.group}) {
			roles = append(roles, fmt.Sprintf("{%s %s}", g.Namespace, g.Role))
			if g.Source == 0 || !slices.Contains(snapshot.GrantsIn(g.Namespace), g) {
				t.Errorf("%+v: a link could not find the binding of %v", tc, g)
			}
		}
		if got := fmt.Sprint(roles); got != tc.want {
			t.Errorf("Grants(%q, %q, %q) = %s, want %s", tc.issuer, tc.subject, tc.group, got, tc.want)
		}
	}
}

func TestProblems(t *testing.T) {
	root := t.TempDir()
	r := open(t, storagetest.NewMemory(), root)
	must(r.CreateNamespace(t.Context(), &pb.Namespace{Name: "ml", Roots: []string{root}, Commands: []string{"scan"}}))
	must(r.CreateBinding(t.Context(), "ml", &pb.Binding{Issuer: "k8s", Subject: "*", Role: "viewer"}))
	must(r.CreateToken(t.Context(), "ml", "root", &pb.CreateTokenRequest{Name: "ci", Role: "viewer", Ttl: durationpb.New(24 * time.Hour)}))
	m := must(r.Current(t.Context())).record
	if got := TeamsProblems(r.cfg, m, time.Now()); len(got) > 0 {
		t.Errorf("with the same configuration: %q", got)
	}
	none := func(string) bool { return false }
	if got := TeamsProblems(RegistryConfig{HasCommand: none, HasIssuer: none}, m, time.Now().Add(23*time.Hour)); len(got) != 4 {
		t.Errorf("want the root, the command, the issuer and the token: %q", got)
	}
}

func FuzzMatch(f *testing.F) {
	for _, seed := range [][2]string{{"a*b*c", "a/x/b/c"}, {"ab*ba", "aba"}, {"*", ""}, {"a*a*a", "aa"}, {"*a", "ab"}, {"a*", "ba"}, {"a.", "ab"}} {
		f.Add(seed[0], seed[1])
	}
	f.Fuzz(func(t *testing.T, pattern, text string) {
		expression, err := regexp.Compile(`(?s)^` + strings.ReplaceAll(regexp.QuoteMeta(pattern), `\*`, `.*`) + `$`)
		if err == nil && utf8.ValidString(text) && match(pattern, text) != expression.MatchString(text) {
			t.Errorf("match(%q, %q) = %v", pattern, text, match(pattern, text))
		}
	})
}
