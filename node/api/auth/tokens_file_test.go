package auth

import "testing"

func TestTokensAreReplaced(t *testing.T) {
	const old = "0123456789abcdef-token"
	tokens, err := NewFileTokens([]byte(old))
	if err != nil {
		t.Fatal(err)
	}
	if err := tokens.Replace([]byte("short")); err == nil || !tokens.Has(old) {
		t.Fatalf("a bad file must change nothing: %v", err)
	}
	if err := tokens.Replace([]byte("another-token-0123456\r\n")); err != nil {
		t.Fatal(err)
	}
	if tokens.Has(old) || !tokens.Has("another-token-0123456") {
		t.Fatal("the old token still works, or the new one does not")
	}
	for _, bad := range []string{"", "\n# only a comment\n", "tooshort"} {
		if _, err := NewFileTokens([]byte(bad)); err == nil {
			t.Errorf("%q was accepted", bad)
		}
	}
}
