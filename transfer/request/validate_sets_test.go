package request

import (
	"encoding/base64"
	"testing"
	"time"

	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

func secretOf(bytes int) string {
	return SecretPrefix + base64.StdEncoding.EncodeToString(make([]byte, bytes))
}

// TestNormalizeWhatComesAfter checks the normalization of a transfer's groups, resolver and
// notifications.
func TestNormalizeWhatComesAfter(t *testing.T) {
	hook := func(url, secret string) func(*Spec) {
		return func(s *Spec) { s.Resolver = Webhook{URL: url, Secret: secret} }
	}
	tell := func(n Notification) func(*Spec) { return func(s *Spec) { s.Notifications = []Notification{n} } }
	const url = "https://example.com/hook"
	for name, tt := range map[string]struct {
		change func(*Spec)
		code   errcode.Code
		field  string
	}{
		"group":                 {func(s *Spec) { s.Group = "a.b-c" }, "", ""},
		"bad group":             {func(s *Spec) { s.Group = "../x" }, errcode.ID, "group"},
		"completion group":      {func(s *Spec) { s.CompletionGroup = "nightly-7" }, "", ""},
		"completion with a dot": {func(s *Spec) { s.CompletionGroup = "a.b" }, errcode.ID, "completionGroup"},
		"bad completion group":  {func(s *Spec) { s.CompletionGroup = "-" }, errcode.ID, "completionGroup"},
		"body of a POST": {func(s *Spec) {
			s.Method = "POST"
			s.BodySource = place.Of("s3://bucket/key")
		}, "", ""},
		"body of a GET": {func(s *Spec) { s.BodySource = place.Of("file:///f") }, errcode.Body, "bodySource"},
		"two bodies": {func(s *Spec) {
			s.Method = "PUT"
			s.BodySource = place.Of("file:///f")
			s.Body = []byte("b")
		}, errcode.Body, "bodySource"},
		"body of our records": {func(s *Spec) {
			s.Method = "PUT"
			s.BodySource = place.Of("s3://bucket/_godwit/x")
		}, errcode.KeyReserved, "bodySource"},
		"body over http": {func(s *Spec) {
			s.Method = "PUT"
			s.BodySource = place.Of("http://h/x")
		}, errcode.DestInvalid, "bodySource"},
		"attention":              {func(s *Spec) { s.AttentionTTL = time.Minute }, "", ""},
		"short attention":        {func(s *Spec) { s.AttentionTTL = time.Second }, errcode.Duration, "attentionTtl"},
		"long attention":         {func(s *Spec) { s.AttentionTTL = 91 * 24 * time.Hour }, errcode.Duration, "attentionTtl"},
		"resolver":               {hook(url, secretOf(24)), "", ""},
		"longest secret":         {hook(url, secretOf(64)), "", ""},
		"secret without URL":     {hook("", secretOf(24)), errcode.URLEmpty, "resolver.url"},
		"resolver with password": {hook("https://u:p@example.com/", secretOf(24)), errcode.URLUserinfo, "resolver.url"},
		"no secret":              {hook(url, ""), errcode.Secret, "resolver.secret"},
		"notification":           {tell(Notification{Channel: "log", Success: "{id} {status} {error} {total} {completed} {failed} {canceled}", TTL: maxTTL}), "", ""},
		"many notifications":     {func(s *Spec) { s.Notifications = make([]Notification, 9) }, errcode.Template, "notifications"},
	} {
		s := Spec{ID: "t", Source: place.EndAt("http://h/"), Destination: place.EndAt("file:///f"), Size: content.UnknownSize}
		tt.change(&s)
		got, err := Normalize(s)
		if (err == nil && tt.code != "") || (err != nil && (err.Code != tt.code || err.Field != tt.field)) {
			t.Errorf("%s: Normalize: %v, want the error code %q in the field %q", name, err, tt.code, tt.field)
		}
		if err != nil {
			continue
		}
		if again, err := Normalize(got); err != nil || again.Resolver != got.Resolver {
			t.Errorf("%s: not canonical: %v", name, err)
		}
	}
}
