package cli

import (
	"fmt"
	"os/exec"
	"strings"
	"testing"

	"pgregory.net/rapid"

	_ "godwit/internal/seedtest"
	"godwit/internal/speedtest"
)

func TestSameCommandKeepsSecrets(t *testing.T) {
	for _, args := range [][]string{
		{"get", "-H", "Authorization: sesame", "http://h/x"},
		{"get", "-HX: sesame", "http://h/x"},
		{"get", "--header=X: sesame", "http://h/x"},
		{"get", "http://h/x?sig=sesame"},
		{"get", "http://h/x", "-u", "bob:sesame"},
		{"get", "http://h/x", "--user=bob:sesame"},
		{"get", "http://h/x", "--proxy", "bob:sesame@proxy"},
		{"get", "http://u:sesame@h/x"},
		{"get", "--mirror=http://h/x?sesame", "http://h/x"},
		{"get", "http://h/%zz:sesame"},
		{"get", "http://h/x", "-qu", "bob:sesame"},
		{"get", "h.example/x?sig=sesame"},
		{"get", "http://h/x", "--resolver", "https://h/sesame"},
		{"get", "http://h/x", "-b", "sid=sesame"},
		{"get", "http://h/x", "--cookie=sid=sesame"},
		{"get", "http://h/x", "--data-raw", "token=sesame"},
		{"get", "http://h/x", "--data-binary", "token=sesame"},
		{"get", "--url=http://h/x?sesame"},
		{"put", "--form", "password=sesame", "http://h/x"},
		{"put", "--form=password=sesame", "http://h/x"},
		{"put", "-Fpassword=sesame", "http://h/x"},
	} {
		if got := SameCommand(args); strings.Contains(got, "sesame") || got == "" {
			t.Errorf("SameCommand(%q) = %q, want a command without the secret", args, got)
		}
	}
	got := SameCommand([]string{"get", "http://h/it's", "--label", "a=b c"})
	if want := `godwit get 'http://h/it'\''s' --label 'a=b c'`; got != want {
		t.Errorf("%s, want %s", got, want)
	}
}

// A shell parses quoted arguments back to the same ones.
func TestQuoteComesBack(t *testing.T) {
	speedtest.Slow(t)
	sh, err := exec.LookPath("sh")
	if err != nil {
		t.Skip("there is no sh")
	}
	words := rapid.SliceOfN(rapid.StringMatching(`[ -~é\n]{0,8}`), 20, 20).Example(1)
	out, err := exec.Command(sh, "-c", `printf '%s\0' `+QuoteAll(words)).Output()
	if err != nil || string(out) != strings.Join(words, "\x00")+"\x00" {
		t.Errorf("%q came back as %q, %v", words, out, err)
	}
}

func TestMaskArguments(t *testing.T) {
	for arg, want := range map[string]string{
		"https://bob:pw@h/f?sig=s": "https://h/f",
		"https://h/\"f?s":          "https://h/\"f",
		"bob:pw@h/f":               "h/f",
		"h.example/f?sig=s":        "h.example/f",
		"sftp://bob@h:22/a@b":      "sftp://bob@h:22/a@b",
		"bob@h:dir/f":              "bob@h:dir/f",
		"s3://bucket/what?x=1":     "s3://bucket/what?x=1",
		"dir/what?.txt":            "dir/what?.txt",
	} {
		got := maskArguments(fmt.Sprintf("%s, %[1]q", arg), []string{"get", "--input-file=" + arg})
		if want := fmt.Sprintf("%s, %[1]q", want); got != want {
			t.Errorf("%s, want %s", got, want)
		}
	}
}
