package create

import (
	"strings"
	"testing"
)

func TestDigestHasTwoMeanings(t *testing.T) {
	for args, want := range map[string]digestFlag{
		"--digest sha256 URL":          {algorithm: "sha256"},
		"--digest=sha256 URL":          {algorithm: "sha256"},
		"--digest URL":                 {login: true},
		"URL --digest":                 {login: true},
		"--digest --digest sha256 URL": {login: true, algorithm: "sha256"},
	} {
		c := parse(t, getCmd, JoinDigest(strings.Fields(args))...)
		if c.digest != want || c.flagSet.NArg() != 1 {
			t.Errorf("%s: %+v with the arguments %q", args, c.digest, c.flagSet.Args())
		}
	}
	if err := parse(t, getCmd).flagSet.Parse(JoinDigest([]string{"--digest", "md5"})); err == nil {
		t.Error("an unsupported algorithm is taken for an argument")
	}
}
