package place

import (
	"math/rand/v2"
	"strings"
	"testing"
)

func TestRedactWebhook(t *testing.T) {
	const uuid = "3f2b8c1e-9a4d-4e6f-b7a0-5c1d2e3f4a5b"
	for path, want := range map[string]string{
		"/":                          "/",
		"/hooks/done":                "/hooks/done",
		"/hooks/done/?token=t":       "/hooks/done/",
		"/api/v2/build-finished.php": "/api/v2/build-finished.php",
		"/n8n-flows/onTransferDone":  "/n8n-flows/onTransferDone",
		"/notifications/2026-01-31":  "/notifications/2026-01-31",
		"/r%C3%A9sum%C3%A9":          "/r%C3%A9sum%C3%A9",

		"/services/T024BE7LD/B01ABCDEF/q7Rw2KxVn4Zt9LpBs6Yd3MfH":  "/services/REDACTED/REDACTED/REDACTED",
		"/api/webhooks/112233445566778899/aZ-9_kQ2xW-7mPq_R4tY8u": "/api/webhooks/REDACTED/REDACTED",
		"/webhookb2/" + uuid + "@" + uuid + "/IncomingWebhook/x":  "/webhookb2/REDACTED/IncomingWebhook/x",
		"/webhook/" + uuid:                "/webhook/REDACTED",
		"/hooks/catch/1234567/b3kx9q/":    "/hooks/catch/REDACTED/REDACTED/",
		"/bot12345:AAH-k2x9Q/sendMessage": "/REDACTED/sendMessage",
		"/hook;key=k2x9Qw7":               "/REDACTED",
	} {
		if got := RedactWebhook("https://u:p@h" + path); got != "https://h"+want {
			t.Errorf("%s: %s, want %s", path, got, want)
		}
	}
}

func TestRandomTokensLookSecret(t *testing.T) {
	const lower, upper, digits = "abcdefghijklmnopqrstuvwxyz", "ABCDEFGHIJKLMNOPQRSTUVWXYZ", "0123456789"
	random := rand.New(rand.NewPCG(1, 2))
	for _, alphabet := range []string{lower, upper, digits, digits + "abcdef", lower + digits, lower + upper, lower + upper + digits + "-_"} {
		for range 2000 {
			token := make([]byte, 20+random.IntN(20))
			for i := range token {
				token[i] = alphabet[random.IntN(len(alphabet))]
			}
			if !LooksSecret(string(token)) {
				t.Errorf("%s is shown", token)
			}
		}
	}
}

// Masking must also work on a URL that is already masked, because URLs are masked again when they
// pass from one node to another.
func FuzzRedactWebhook(f *testing.F) {
	for _, seed := range []string{"https://h/a/q7Rw2KxVn4Zt?x", "https://h", "no URL", "file:///x", "https://u:p/w@h/%zz"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, raw string) {
		shown := RedactWebhook(raw)
		if _, err := NormalizeURL(raw, ""); err == nil && (RedactWebhook(shown) != shown || strings.Contains(shown, "?")) {
			t.Errorf("%q, then %q", shown, RedactWebhook(shown))
		}
	})
}
