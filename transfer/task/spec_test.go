package task

import (
	"bytes"
	"net/url"
	"reflect"
	"strings"
	"testing"
	"time"

	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

const secret = "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw"

func template() *request.Spec {
	return &request.Spec{
		Source: place.EndAt("https://api/convert?file={destination}"), Destination: place.EndAt("s3://results/{group}/{id}-{name}"),
		Labels: map[string]string{"task": "{task}"}, Size: content.UnknownSize,
	}
}

func hook(h Hook) Spec { return Spec{Kind: Webhook, URL: "https://h/", Secret: secret, Hook: h} }

// Fields that an update omits are neither required nor changed.
func TestNormalizeUpdate(t *testing.T) {
	for name, in := range map[string]Spec{
		"url":     {Kind: Webhook, URL: "https://other/"},
		"secret":  {Kind: Webhook, Secret: secret},
		"timeout": {Kind: Webhook, Hook: Hook{Timeout: time.Minute}},
	} {
		if got, err := NormalizeUpdate(in); err != nil || !reflect.DeepEqual(got, in) {
			t.Errorf("%s: NormalizeUpdate = %+v, %v; want %+v, nil", name, got, err, in)
		}
	}
	if _, err := NormalizeUpdate(Spec{Kind: Webhook, URL: "ftp://h/"}); err == nil || err.Field != "webhook.url" {
		t.Error(err)
	}
}

func TestNormalize(t *testing.T) {
	later := time.Unix(1_800_000_000, 0)
	full := func(s Spec) Spec { // sets a field of another kind
		s.Tag = "t"
		s.Expires = later
		return s
	}
	for name, tt := range map[string]struct{ in, want Spec }{
		"webhook": {
			full(Spec{Kind: Webhook, URL: "HTTPS://H:443", Secret: secret, Command: "c"}),
			Spec{Kind: Webhook, URL: "https://h/", Secret: secret},
		},
		"hook": {
			hook(Hook{Headers: []place.Header{{Name: "authorization", Value: " Bearer x"}}, Format: JSON, Timeout: time.Minute}),
			hook(Hook{Headers: []place.Header{{Name: "Authorization", Value: "Bearer x"}}, Format: JSON, Timeout: time.Minute}),
		},
		"exec":   {full(Spec{Kind: Exec, Command: "scan-it", URL: "x"}), Spec{Kind: Exec, Command: "scan-it"}},
		"submit": {full(Spec{Kind: Submit, Template: template()}), Spec{Kind: Submit, Template: template()}},
		"notification": {
			Spec{Kind: Notification, Channel: "log", Text: "{done}", Tag: "t", Expires: later, Secret: "s"},
			Spec{Kind: Notification, Channel: "log", Text: "{done}", Tag: "t", Expires: later},
		},
	} {
		got, err := Normalize(tt.in)
		if err != nil || !reflect.DeepEqual(got, tt.want) {
			t.Errorf("%s: Normalize = %+v, %v; want %+v, nil", name, got, err, tt.want)
			continue
		}
		if again, err := Normalize(got); err != nil || !reflect.DeepEqual(again, got) {
			t.Errorf("%s: not normal yet: %+v, %v", name, again, err)
		}
	}
}

func TestNormalizeRefuses(t *testing.T) {
	with := func(change func(*request.Spec)) *request.Spec {
		s := template()
		change(s)
		return s
	}
	for name, tt := range map[string]struct {
		spec  Spec
		code  errcode.Code
		field string
	}{
		"no kind":          {Spec{}, errcode.Enum, "kind"},
		"userinfo":         {Spec{Kind: Webhook, URL: "https://u:pw@h/", Secret: secret}, errcode.URLUserinfo, "webhook.url"},
		"scheme":           {Spec{Kind: Webhook, URL: "ftp://h/", Secret: secret}, errcode.URLScheme, "webhook.url"},
		"short secret":     {Spec{Kind: Webhook, URL: "https://h/", Secret: "whsec_cHdwdw=="}, errcode.Secret, "webhook.secret"},
		"no secret":        {Spec{Kind: Webhook, URL: "https://h/"}, errcode.Secret, "webhook.secret"},
		"own header":       {hook(Hook{Headers: []place.Header{{Name: "Webhook-Id", Value: "pw"}}}), errcode.HeaderResrvd, "webhook.headers"},
		"bad header":       {hook(Hook{Headers: []place.Header{{Name: "A b", Value: "pw"}}}), errcode.HeaderName, "webhook.headers"},
		"endless":          {hook(Hook{Timeout: time.Hour}), errcode.Duration, "webhook.timeout"},
		"no command":       {Spec{Kind: Exec}, errcode.ID, "exec"},
		"path":             {Spec{Kind: Exec, Command: "/bin/sh"}, errcode.ID, "exec"},
		"shell":            {Spec{Kind: Exec, Command: "a;id"}, errcode.ID, "exec"},
		"no template":      {Spec{Kind: Submit}, errcode.Template, "submit.transfer"},
		"variable":         {Spec{Kind: Submit, Template: with(func(s *request.Spec) { s.Source.Place = place.Of("https://h/{secret}") })}, errcode.Template, "submit.transfer.source"},
		"variable in host": {Spec{Kind: Submit, Template: with(func(s *request.Spec) { s.Source.Place = place.Of("https://{name}.h/") })}, errcode.Template, "submit.transfer.source"},
		"in a label":       {Spec{Kind: Submit, Template: with(func(s *request.Spec) { s.Labels = map[string]string{"a": "}"} })}, errcode.Template, "submit.transfer.labels"},
		"never a transfer": {Spec{Kind: Submit, Template: with(func(s *request.Spec) { s.Destination.Place = place.Of("{name}") })}, errcode.DestInvalid, "destination"},
		"no text":          {Spec{Kind: Notification, Channel: "log"}, errcode.Template, "text"},
		"channel":          {Spec{Kind: Notification, Channel: "a/b", Text: "x"}, errcode.Channel, "channel"},
	} {
		_, err := Normalize(tt.spec)
		if err == nil || err.Code != tt.code || err.Field != tt.field || strings.Contains(err.Error(), "pw") {
			t.Errorf("%s: %v (field %s)", name, err, func() string {
				if err != nil {
					return err.Field
				}
				return ""
			}())
		}
	}
}

func TestNewSecret(t *testing.T) {
	s := NewSecret(bytes.Repeat([]byte{7}, 32))
	if key, err := request.ParseSecret(s, "f"); err != nil || len(key) != 32 || key[0] != 7 {
		t.Errorf("ParseSecret of the new secret %s = %x, %v; want the 32 given bytes, nil", s, key, err)
	}
}

func TestTargetHidesCredentials(t *testing.T) {
	for want, s := range map[string]Spec{
		"https://h/p": {Kind: Webhook, URL: "https://h/p?token=1", Secret: secret},
		"c":           {Kind: Exec, Command: "c"},
		"submit":      {Kind: Submit, Template: template()},
		"log":         {Kind: Notification, Channel: "log"},
	} {
		if got := s.Target(); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}

func TestExpand(t *testing.T) {
	got, err := Expand(*template(), VarsOf("m.1", "file:///d/a b&c.bin", "g", "t1"))
	if err != nil {
		t.Fatal(err)
	}
	if got.Source.URL() != "https://api/convert?file=file%3A%2F%2F%2Fd%2Fa%20b%26c.bin" ||
		got.Destination.URL() != "s3://results/g/m.1-a b&c.bin" || got.Labels["task"] != "t1" {
		t.Errorf(`Expand = %+v, want the file escaped in the source, the destination "s3://results/g/m.1-a b&c.bin" and the label task=t1`, got)
	}
	if got.ID != submitID("t1", "m.1") || got.ID == submitID("t1", "m.2") || got.ID == submitID("t2", "m.1") || request.CheckID(got.ID) != nil {
		t.Errorf("id %s", got.ID)
	}
	if template().Labels["task"] != "{task}" {
		t.Error("the template was changed")
	}
	upload := request.Spec{Direction: request.Upload, Source: place.EndAt("{destination}"), Destination: place.EndAt("https://h/{name}"), Size: content.UnknownSize}
	got, err = Expand(upload, VarsOf("m", "file:///d/ä?.bin", "g", "t"))
	if err != nil || got.Source.URL() != "file:///d/ä?.bin" || got.Destination.URL() != "https://h/%C3%A4%3F.bin" {
		t.Errorf("Expand of an upload = %+v, %v; want the name literal in the source and escaped in the destination, nil", got, err)
	}
}

func TestExpandKeepsPercentSignsOfNames(t *testing.T) {
	for template, want := range map[string]string{
		"file:///a%20b/{name}": "file:///a b/c%2541", "s3://bucket/{name}": "s3://bucket/c%41", "{destination}.bak": "file:///d/c%2541.bak",
	} {
		got, err := Expand(request.Spec{Source: place.EndAt("sftp://h/{name}"), Destination: place.EndAt(template), Size: content.UnknownSize}, VarsOf("m", "file:///d/c%2541", "g", "t"))
		if err != nil || got.Source.URL() != "sftp://h/c%2541" || got.Destination.URL() != want {
			t.Errorf("%s: from %s to %s, %v", template, got.Source.URL(), got.Destination.URL(), err)
		}
	}
}

func TestExpandRefusesHostileNames(t *testing.T) {
	files := request.Spec{Source: place.EndAt("https://h/x"), Destination: place.EndAt("file:///out/{name}"), Size: content.UnknownSize}
	for _, destination := range []string{"s3://b/..", "s3://b/a/../..", "s3://b/a\x00", "s3://b/x/"} {
		if got, err := Expand(files, VarsOf("m", destination, "g", "t")); err == nil {
			t.Errorf("%q became %s", destination, got.Destination.URL())
		}
	}
}

func TestVarsOf(t *testing.T) {
	for destination, want := range map[string]string{
		"file:///a/b c?d": "b c?d", "s3://b/k/%41": "%41", "https://h/p/a%20b?q=1/2": "a b", "https://h/a%2Fb": "a%2Fb", "https://h/": "",
	} {
		if got := VarsOf("m", destination, "g", "t").Name; got != want {
			t.Errorf("%s: %q, want %q", destination, got, want)
		}
	}
}

// No member name changes the host or the number of segments of a URL, or leaves the destination
// folder.
func FuzzExpand(f *testing.F) {
	f.Add("file:///d/x", "https://h/a/{name}/b?c={id}")
	f.Add("s3://b/../x", "https://h/{destination}")
	f.Fuzz(func(t *testing.T, destination, source string) {
		spec := request.Spec{Source: place.EndAt(source), Destination: place.EndAt("file:///out/{name}"), Size: content.UnknownSize}
		got, err := Expand(spec, VarsOf("m", destination, "g", "t"))
		if err != nil {
			return
		}
		if !strings.HasPrefix(got.Destination.URL(), "file:///out/") || strings.Count(got.Destination.URL(), "/") != 4 {
			t.Errorf("%q became %q", destination, got.Destination.URL())
		}
		before, err1 := url.Parse(strings.NewReplacer("{", "", "}", "").Replace(source))
		after, err2 := url.Parse(got.Source.URL())
		if err1 != nil || err2 != nil || !place.SchemeOf(source).HasHost() {
			return
		}
		n := strings.Count(before.EscapedPath(), "/")
		m := strings.Count(after.EscapedPath(), "/")
		if before.Path != "" && n != m {
			t.Errorf("%q became %q", source, got.Source.URL())
		}
	})
}
