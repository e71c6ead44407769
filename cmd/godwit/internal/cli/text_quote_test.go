package cli

import (
	"fmt"
	"strings"
	"testing"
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
		{"get", "http://bob:%zz:sesame@h/"},
		{"get", "http://h/x", "-qu", "bob:sesame"},
		{"get", "h.example/x?sig=sesame"},
		{"get", "http://h/x", "--resolver", "https://h/sesame"},
		{"get", "http://h/x", "-b", "sid=sesame"},
		{"get", "http://h/x", "--cookie=sid=sesame"},
		{"get", "http://h/x", "--data-raw", "token=sesame"},
		{"get", "http://h/x", "--data-binary", "token=sesame"},
		{"get", "--url=http://h/x?sesame"},
		{"get", "sftp://h/x", "--pass", "sesame"},
		{"get", "sftp://h/x", "--pass=sesame"},
		{"put", "--form", "password=sesame", "http://h/x"},
		{"put", "--form=password=sesame", "http://h/x"},
		{"put", "-Fpassword=sesame", "http://h/x"},
	} {
		if got := SameCommand(args); strings.Contains(got, "sesame") || got == "" {
			t.Errorf("SameCommand(%q) = %q, want a command without the secret", args, got)
		}
		if got := WithoutSecrets(args); strings.Contains(fmt.Sprint(got), "sesame") {
			t.Errorf("WithoutSecrets(%q) = %q", args, got)
		}
	}
	got := SameCommand([]string{"get", "http://h/it's", "--label", "a=b c"})
	if want := `godwit get 'http://h/it'\''s' --label 'a=b c'`; got != want {
		t.Errorf("%s, want %s", got, want)
	}
}

func TestWithoutSecrets(t *testing.T) {
	for line, want := range map[string]string{
		"get -u bob:pw http://h/f":                     "get -u  http://h/f",
		"get -qubob:pw -HKey:pw out":                   "get -qu -H out",
		"cp --source-user=bob:pw --dest-header K:pw a": "cp --source-user= --dest-header  a",
		"get --pass pw --pass-file f":                  "get --pass  --pass-file f",
		"get --user= out":                              "get --user= out",
		"get --proxy bob:pw@h -x h --proxy-insecure a": "get --proxy  -x  --proxy-insecure a",
		"get https://token@h/f?sig=pw#pw":              "get https://h/f",
		"task set a --webhook https://h/pw":            "task set a --webhook ",
		"transfer set a --append-header Key:pw":        "transfer set a --append-header ",
		"serve --state-store=postgres://u:pw@h/db":     "serve --state-store=postgres://h/db",
		"serve --state-store postgres://h/?password=p": "serve --state-store postgres://h/",
		"sync -q /a/what?x=1 s3://b/k --data-dir /d@e": "sync -q /a/what?x=1 s3://b/k --data-dir /d@e",
	} {
		if got := strings.Join(WithoutSecrets(strings.Fields(line)), " "); got != want {
			t.Errorf("%s: got %q, want %q", line, got, want)
		}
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
