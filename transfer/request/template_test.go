package request

import (
	"strings"
	"testing"
	"time"

	"godwit/transfer/errcode"
)

func TestExpandTemplate(t *testing.T) {
	values := map[string]string{"id": "a", "name": "{id}", "empty": ""}
	for text, want := range map[string]string{
		"": "", "plain": "plain", "{id}": "a", "x{id}y{id}z": "xayaz", "{name}": "{id}", "[{empty}]": "[]",
	} {
		if got, err := ExpandTemplate(text, "f", values); err != nil || got != want {
			t.Errorf("%q: %q, %v; want %q", text, got, err, want)
		}
	}
	for _, text := range []string{"{", "}", "{}", "{ID}", "{ id }", "{{id}}", "{.Secrets}", "{id", "id}", "{id}}", "{sec\nret}", "{{.Secrets}}", "%{id"} {
		_, err := ExpandTemplate(text, "f", values)
		if err == nil || err.Code != errcode.Template || err.Field != "f" || strings.Contains(err.Error(), "ecret") {
			t.Errorf("ExpandTemplate(%q): %v, want %s in the field f, without the text", text, err, errcode.Template)
		}
	}
}

// A template is accepted only if every brace in it is part of a variable. All braces in the result
// then come from values.
func FuzzExpandTemplate(f *testing.F) {
	for _, seed := range []string{"{id}", "a{id}b{name}", "{{id}}", "}{", "{id"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		out, err := ExpandTemplate(text, "f", map[string]string{"id": "1", "name": "x"})
		if err == nil && strings.ContainsAny(out, "{}") {
			t.Errorf("%q became %q", text, out)
		}
		if plain := !strings.ContainsAny(text, "{}"); plain && (err != nil || out != text) {
			t.Errorf("%q became %q, %v", text, out, err)
		}
	})
}

const goodSecret = "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw"

func TestParseSecret(t *testing.T) {
	if key, err := ParseSecret(goodSecret, "f"); err != nil || len(key) != 24 {
		t.Errorf("%d bytes, %v", len(key), err)
	}
	if key, err := ParseSecret("whsec_"+strings.Repeat("AAAA", 21)+"AA==", "f"); err != nil || len(key) != 64 {
		t.Errorf("%d bytes, %v", len(key), err)
	}
	for _, secret := range []string{
		"", "whsec_", "MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw", "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLQ==",
		"whsec_" + strings.Repeat("AAAA", 22), "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaS-", goodSecret + "\n",
		"whsec_MfKQ9r8G\nKYqrTwjUPD8ILPZIo2LaLaSw", "whsec_" + strings.Repeat("AAAA", 8) + "AB==",
	} {
		_, err := ParseSecret(secret, "f")
		if err == nil || err.Code != errcode.Secret || err.Field != "f" {
			t.Errorf("ParseSecret(%q): %v, want %s in the field f", secret, err, errcode.Secret)
		}
	}
}

func FuzzParseSecret(f *testing.F) {
	f.Add(goodSecret)
	f.Add("whsec_")
	f.Fuzz(func(t *testing.T, secret string) {
		key, err := ParseSecret(secret, "f")
		if (err == nil) != (len(key) >= leastSecret && len(key) <= mostSecret) {
			t.Errorf("%q: %d bytes, %v", secret, len(key), err)
		}
	})
}

func TestNormalizeWebhook(t *testing.T) {
	got, err := NormalizeWebhook(Webhook{URL: "HTTPS://Example.COM:443", Secret: goodSecret}, "resolver")
	if err != nil || got != (Webhook{URL: "https://example.com/", Secret: goodSecret}) {
		t.Errorf("NormalizeWebhook = %v, %v; want https://example.com/ with the same secret, nil", got, err)
	}
	for _, tt := range []struct {
		w     Webhook
		code  errcode.Code
		field string
	}{
		{Webhook{URL: "https://u:pw@h/", Secret: goodSecret}, errcode.URLUserinfo, "resolver.url"},
		{Webhook{URL: "file:///etc", Secret: goodSecret}, errcode.URLScheme, "resolver.url"},
		{Webhook{URL: "https://h/", Secret: "pw"}, errcode.Secret, "resolver.secret"},
	} {
		_, err := NormalizeWebhook(tt.w, "resolver")
		if err == nil || err.Code != tt.code || err.Field != tt.field || strings.Contains(err.Error(), "pw") {
			t.Errorf("NormalizeWebhook(%v): %v, want %s in the field %s, without the password", tt.w, err, tt.code, tt.field)
		}
	}
}

func TestNormalizeNotification(t *testing.T) {
	good := Notification{Channel: "log", Success: "{id} {status}: {completed}/{total}", Failure: "{error} {failed} {canceled}", Tag: "a", TTL: time.Hour}
	if got, err := normalizeNotification(good); err != nil || got != good {
		t.Errorf("normalizeNotification = %v, %v; want %v, nil", got, err, good)
	}
	for name, tt := range map[string]struct {
		change func(*Notification)
		code   errcode.Code
	}{
		"no channel":  {func(n *Notification) { n.Channel = "" }, errcode.Channel},
		"bad channel": {func(n *Notification) { n.Channel = "../x" }, errcode.Channel},
		"no text": {func(n *Notification) {
			n.Success = ""
			n.Failure = ""
		}, errcode.Template},
		"unknown variable": {func(n *Notification) { n.Failure = "{secret}" }, errcode.Template},
		"a program":        {func(n *Notification) { n.Success = "{{.Secrets}}" }, errcode.Template},
		"two lines":        {func(n *Notification) { n.Success = "a\nb" }, errcode.Template},
		"long":             {func(n *Notification) { n.Success = strings.Repeat("x", maxText+1) }, errcode.Template},
		"bad tag":          {func(n *Notification) { n.Tag = "a b" }, errcode.Template},
		"long tag":         {func(n *Notification) { n.Tag = strings.Repeat("x", maxTag+1) }, errcode.Template},
		"negative":         {func(n *Notification) { n.TTL = -1 }, errcode.Duration},
		"too long":         {func(n *Notification) { n.TTL = maxTTL + 1 }, errcode.Duration},
	} {
		n := good
		tt.change(&n)
		if _, err := normalizeNotification(n); err == nil || err.Code != tt.code {
			t.Errorf("%s: normalizeNotification: %v, want %s", name, err, tt.code)
		}
	}
}

func TestNoticeRender(t *testing.T) {
	n := Notice{ID: "a", Status: "FAILED", Error: "http.status", Total: 4, Completed: 1, Failed: 2, Canceled: 1}
	got, err := n.Render("{id} {status} {error}: {completed}+{failed}+{canceled}={total}")
	if err != nil || got != "a FAILED http.status: 1+2+1=4" {
		t.Errorf(`Render = %q, %v; want "a FAILED http.status: 1+2+1=4", nil`, got, err)
	}
	n.ID = strings.Repeat("é\x1b", maxNotice)
	if got, err := n.Render("{id}"); err != nil || len(got) > maxNotice || strings.Contains(got, "\x1b") {
		t.Errorf("%d bytes, %v", len(got), err)
	}
}
