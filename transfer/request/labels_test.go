package request

import "testing"

func TestLabelText(t *testing.T) {
	text := LabelText(map[string]string{"b": "1=2", "a": "", "a.b": "x y"})
	if want := "\na=\na.b=x y\nb=1=2\n"; text != want {
		t.Errorf("%q, want %q", text, want)
	}
	for _, test := range []struct {
		key, value string
		want       bool
	}{{"a", "", true}, {"a.b", "x y", true}, {"b", "1=2", true}, {"b", "1", false}, {"b", "", false}, {"a.b", "x", false}, {"c", "", true}, {"c", "1", false}} {
		if got := HasLabel(text, test.key, test.value); got != test.want {
			t.Errorf("HasLabel(%q, %q) = %v, want %v", test.key, test.value, got, test.want)
		}
	}
	if LabelText(nil) != "" || HasLabel("", "a", "b") || !HasLabel("", "a", "") {
		t.Error("without labels there are some")
	}
}
