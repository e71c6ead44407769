//go:build integration

package systemtest

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// TestOffboardingRecipe checks that the commands in the manual find everything that a user has created.
func TestOffboardingRecipe(t *testing.T) {
	t.Parallel()
	page := readPage(t, filepath.Join(repositoryRoot, "docs/security.md"))
	recipe := regexp.MustCompile("(?s)## When someone leaves.*?```sh\n(.*?)\n```").FindStringSubmatch(page)[1]
	w := newExampleWorld(t)
	w.write("root.token", "0123456789abcdef-root")
	w.write("keys.json", `{"keys": [{"kty": "OKP", "crv": "Ed25519", "x": "11qYAYKxCrfVS_7TyWQHOg7hcvPapiMlrwIaaPcHURo"}]}`)
	w.write("godwit.yaml", "issuers: {sso: {url: sso, audience: [cli, web], keys-file: keys.json}}")
	for _, command := range []string{
		"mkdir -p files/ml/in",
		"godwit serve --config godwit.yaml --data-dir data --file-root files --api-token-file root.token",
		"export GODWIT_SERVER=" + defaultService + " GODWIT_API_TOKEN_FILE=root.token",
		`godwit namespace create ml --root "$PWD/files/ml" --egress-allow 127.0.0.1`,
		"godwit binding create -n ml --issuer sso --subject ml/ann --role viewer",
		"umask 077; godwit token create ann -n ml --role admin > ann.token",
		"godwit token create ci --role writer --api-token-file ann.token",
		"godwit remote create box https://example.com/ --api-token-file ann.token",
		"godwit sync create nightly files/ml/in/ files/ml/out/ --cron '0 3 * * *' --api-token-file ann.token",
	} {
		output := w.run(command)
		if w.exitCode != 0 {
			t.Fatalf("%s: exit code %d: %s", command, w.exitCode, output)
		}
	}
	for command := range strings.SplitSeq(recipe, "\n") {
		for _, output := range []string{w.runOnTerminal(command), w.run(command + " -o json")} {
			if !strings.Contains(output, "ml/ann") {
				t.Errorf("%s does not name the user:\n%s", command, output)
			}
		}
	}
	for command, last := range map[string]string{"godwit sync ls -n ml": "DESTINATION", "godwit remote ls -n ml": "ACCESS"} {
		if titles, _, _ := strings.Cut(w.run(command), "\n"); !strings.HasSuffix(titles, last) {
			t.Errorf("piped output of %s has the columns %q, want %s last", command, titles, last)
		}
	}
}
