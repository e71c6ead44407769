package namespace_test

import (
	"strings"
	"testing"

	"godwit/transfer/namespace"
)

func TestCheckName(t *testing.T) {
	for name, valid := range map[string]bool{
		"default": true, "ml": true, "team-2": true, "7": true, strings.Repeat("a", 63): true,
		"": false, "ML": false, "-ml": false, "a.b": false, "a_b": false, "a/b": false, "é": false, strings.Repeat("a", 64): false,
	} {
		if e := namespace.CheckName(name); (e == nil) != valid {
			t.Errorf("CheckName(%q) = %v", name, e)
		}
	}
}

// The qualified form is part of store keys, so it must never change.
func TestQualify(t *testing.T) {
	for _, tc := range []struct{ ns, id, want string }{
		{"default", "a.b", "a.b"},
		{"", "a", "a"},
		{"ml", "a.b", "_ml.a.b"},
		{"ml", "", ""},
	} {
		if got := namespace.Qualify(tc.ns, tc.id); got != tc.want {
			t.Errorf("Qualify(%q, %q) = %q, want %q", tc.ns, tc.id, got, tc.want)
		}
	}
}

func FuzzAnIDStaysInItsNamespace(f *testing.F) {
	for _, id := range []string{"a", "_ml.a", "_default.a", "_", "_.", "."} {
		f.Add("default", id)
		f.Add("ml", id)
	}
	f.Fuzz(func(t *testing.T, ns, id string) {
		if namespace.CheckName(ns) != nil || id == "" {
			return
		}
		if gotNS, gotID := namespace.Split(namespace.Qualify(ns, id)); gotNS != ns || gotID != id {
			t.Errorf("%q in %q became %q in %q", id, ns, gotID, gotNS)
		}
	})
}

func TestPlainText(t *testing.T) {
	for _, tc := range []struct{ ns, text, want string }{
		{"ml", "_ml.a waits for _ml.b (_ml.c)", "a waits for b (c)"},
		{"ml", "cannot open /srv/_ml.csv or data_ml.csv", "cannot open /srv/_ml.csv or data_ml.csv"},
		{"default", "no file _index.html", "no file _index.html"},
	} {
		if got := namespace.PlainText(tc.ns, tc.text); got != tc.want {
			t.Errorf("PlainText(%q, %q) = %q, want %q", tc.ns, tc.text, got, tc.want)
		}
	}
}
