package request

import (
	"net/http"
	"reflect"
	"slices"
	"strings"
	"testing"

	"godwit/transfer/chars"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/outgoing"
	"godwit/transfer/place"
)

func goodUpload() Spec {
	return Spec{
		ID: "a", Direction: Upload, Source: place.EndAt("file:///d/x"), Destination: place.EndAt("http://h/x"), Size: content.UnknownSize, Retries: DefaultRetries,
	}
}

func goodForm() Spec {
	s := goodUpload()
	s.Source.Place = place.Place{}
	s.Outgoing.Form.Parts = []FormPart{{Name: "a", Text: "1"}, {Name: "f", FileName: "x.bin", Source: place.Of("file:///d//x")}}
	return s
}

func goodPresigned() Spec {
	s := goodUpload()
	s.Outgoing.Protocol = outgoing.ProtocolS3
	s.Outgoing.Presigned = Presigned{PartURLs: []string{"http://H/1", "http://h/2"}, CompleteURL: "http://h:80/c"}
	return s
}

func TestNormalizeUploadRefuses(t *testing.T) {
	for _, tc := range []struct {
		row    string
		from   func() Spec
		change func(*Spec)
		field  string
		code   errcode.Code
	}{
		{"no source", goodUpload, func(s *Spec) { s.Source.Place = place.Place{} }, "source", errcode.DestInvalid},
		{"source is no place", goodUpload, func(s *Spec) { s.Source.Place = place.Of("gopher://h/" + canary) }, "source", errcode.URLScheme},
		{"source is the destination", goodUpload, func(s *Spec) { s.Source.Place = s.Destination.Place }, "destination", errcode.DestInvalid},
		{"headers for a stored source", goodUpload, func(s *Spec) { s.Source.Headers = []place.Header{{Name: "A", Value: canary}} }, "source", errcode.Field},
		{"header for a source on a file server", goodUpload, func(s *Spec) {
			s.Source.Place = place.Of("ftp://h/a")
			s.Source.Headers = []place.Header{{Name: "A", Value: canary}}
		}, "source.headers", errcode.Field},
		{"resolver for two servers", goodUpload, func(s *Spec) {
			s.Source.Place = place.Of("ftp://h/a")
			s.Resolver.URL = "http://h/" + canary
		}, "resolver", errcode.Field},
		{"destination is a file", goodUpload, func(s *Spec) { s.Destination.Place = place.Of("file:///d/x") }, "destination", errcode.URLScheme},
		{"allowed host with a path", goodUpload, func(s *Spec) { s.Outgoing.AllowedHosts = []string{"https://h/x"} }, "upload.allowedHosts", errcode.URLInvalid},
		{"allowed host is none", goodUpload, func(s *Spec) { s.Outgoing.AllowedHosts = []string{"a b"} }, "upload.allowedHosts", errcode.URLInvalid},
		{"source and form", goodForm, func(s *Spec) { s.Source.Place = place.Of("file:///d/x") }, "source", errcode.Form},
		{"skip", goodUpload, func(s *Spec) { s.IfExists = IfExistsSkip }, "if_exists", errcode.Field},
		{"overwrite", goodUpload, func(s *Spec) { s.IfExists = IfExistsOverwrite }, "if_exists", errcode.Field},
		{"mirrors", goodUpload, func(s *Spec) { s.Mirrors = []place.Place{place.Of("http://h/")} }, "mirrors", errcode.Field},
		{"body", goodUpload, func(s *Spec) { s.Body = []byte(canary) }, "body", errcode.Body},
		{"body source", goodUpload, func(s *Spec) { s.BodySource = place.Of("file:///d/x") }, "bodySource", errcode.Body},
		{"protocol", goodUpload, func(s *Spec) { s.Outgoing.Protocol = "ftp" }, "upload.protocol", errcode.Enum},
		{"get", goodUpload, func(s *Spec) { s.Method = "GET" }, "method", errcode.Method},
		{"head", goodUpload, func(s *Spec) { s.Method = "HEAD" }, "method", errcode.Method},
		{"put with POST", goodUpload, func(s *Spec) {
			s.Method = "POST"
			s.Outgoing.Protocol = outgoing.ProtocolPut
		}, "method", errcode.Method},
		{"form by tus", goodForm, func(s *Spec) { s.Outgoing.Protocol = outgoing.ProtocolTus }, "upload.protocol", errcode.Form},
		{"form by ranges", goodForm, func(s *Spec) { s.Outgoing.Protocol = outgoing.ProtocolRange }, "upload.protocol", errcode.Form},
		{"subtype", goodForm, func(s *Spec) { s.Outgoing.Form.Subtype = "alternative" }, formField, errcode.Form},
		{"subtype without parts", goodUpload, func(s *Spec) { s.Outgoing.Form.Subtype = "mixed" }, formField, errcode.Form},
		{"boundary too long", goodForm, func(s *Spec) { s.Outgoing.Form.Boundary = strings.Repeat("b", 71) }, formField, errcode.Form},
		{"boundary ends in space", goodForm, func(s *Spec) { s.Outgoing.Form.Boundary = "b " }, formField, errcode.Form},
		{"boundary with a quote", goodForm, func(s *Spec) { s.Outgoing.Form.Boundary = `b"` }, formField, errcode.Form},
		{"boundary in a text", goodForm, func(s *Spec) {
			s.Outgoing.Form.Boundary = "bbb"
			s.Outgoing.Form.Parts[0].Text = canary + "--bbb"
		}, formField, errcode.Form},
		{"parts", goodForm, func(s *Spec) { s.Outgoing.Form.Parts = slices.Repeat(s.Outgoing.Form.Parts, 501) }, formField, errcode.Form},
		{"no name", goodForm, func(s *Spec) { s.Outgoing.Form.Parts[0].Name = "" }, formField, errcode.Form},
		{"name with a line", goodForm, func(s *Spec) { s.Outgoing.Form.Parts[0].Name = canary + "\r\n" }, formField, errcode.Form},
		{"name no UTF-8", goodForm, func(s *Spec) { s.Outgoing.Form.Parts[0].Name = canary + "\xff" }, formField, errcode.Form},
		{"name too long", goodForm, func(s *Spec) { s.Outgoing.Form.Parts[0].Name = strings.Repeat("n", 1025) }, formField, errcode.Form},
		{"file name with a slash", goodForm, func(s *Spec) { s.Outgoing.Form.Parts[1].FileName = "a/b" }, formField, errcode.Form},
		{"file name with a backslash", goodForm, func(s *Spec) { s.Outgoing.Form.Parts[1].FileName = `a\b` }, formField, errcode.Form},
		{"text and source", goodForm, func(s *Spec) { s.Outgoing.Form.Parts[1].Text = canary }, formField, errcode.Form},
		{"source climbs", goodForm, func(s *Spec) { s.Outgoing.Form.Parts[1].Source = place.Of("file:///d/../x") }, formField, errcode.PathEscape},
		{"part header", goodForm, func(s *Spec) { s.Outgoing.Form.Parts[0].Headers = []place.Header{{Name: "X", Value: canary + "\n"}} }, formField, errcode.Form},
		{"part length", goodForm, func(s *Spec) {
			s.Outgoing.Form.Parts[0].Headers = []place.Header{{Name: "Content-Length", Value: "1"}}
		}, formField, errcode.Form},
		{"part disposition", goodForm, func(s *Spec) {
			s.Outgoing.Form.Parts[0].Headers = []place.Header{{Name: "content-disposition", Value: "x"}}
		}, formField, errcode.Form},
		{"part encoding", goodForm, func(s *Spec) {
			s.Outgoing.Form.Parts[0].Headers = []place.Header{{Name: "Content-Transfer-Encoding", Value: "x"}}
		}, formField, errcode.Form},
		{"part headers", goodForm, func(s *Spec) { s.Outgoing.Form.Parts[0].Headers = repeatHeaders(17) }, formField, errcode.Form},
		{"texts", goodForm, func(s *Spec) { s.Outgoing.Form.Parts[0].Text = strings.Repeat("t", 1<<20) }, formField, errcode.Form},
		{"form's content type", goodForm, func(s *Spec) { s.Server().Headers = []place.Header{{Name: "Content-Type", Value: "text/plain"}} }, "headers", errcode.HeaderResrvd},
		{"range header", goodUpload, func(s *Spec) { s.Server().Headers = []place.Header{{Name: "content-range", Value: "x"}} }, "headers", errcode.HeaderResrvd},
		{"upload header", goodUpload, func(s *Spec) { s.Server().Headers = []place.Header{{Name: "Upload-Offset", Value: "0"}} }, "headers", errcode.HeaderResrvd},
		{"tus header", goodUpload, func(s *Spec) { s.Server().Headers = []place.Header{{Name: "tus-resumable", Value: "0"}} }, "headers", errcode.HeaderResrvd},
		{"key header", goodUpload, func(s *Spec) { s.Server().Headers = []place.Header{{Name: "Idempotency-Key", Value: canary}} }, "headers", errcode.HeaderResrvd},
		{"length header", goodUpload, func(s *Spec) { s.Server().Headers = []place.Header{{Name: "Content-Length", Value: "0"}} }, "headers", errcode.HeaderResrvd},
		{"key too long", goodUpload, func(s *Spec) { s.Outgoing.IdempotencyKey = strings.Repeat("k", 256) }, "upload.idempotencyKey", errcode.KeyHeader},
		{"key with a space", goodUpload, func(s *Spec) { s.Outgoing.IdempotencyKey = canary + " " }, "upload.idempotencyKey", errcode.KeyHeader},
		{"key outside ASCII", goodUpload, func(s *Spec) { s.Outgoing.IdempotencyKey = canary + "é" }, "upload.idempotencyKey", errcode.KeyHeader},
		{"part size", goodUpload, func(s *Spec) { s.PartSize = 4095 }, "part_size", errcode.PartSize},
		{"part size for signed URLs", goodPresigned, func(s *Spec) { s.PartSize = 5<<20 - 1 }, "part_size", errcode.PartSize},
		{"part size of gcs", goodUpload, func(s *Spec) {
			s.Outgoing.Protocol = outgoing.ProtocolGCS
			s.PartSize = 256<<10 + 4
		}, "part_size", errcode.PartSize},
		{"signed URLs for put", goodPresigned, func(s *Spec) { s.Outgoing.Protocol = outgoing.ProtocolPut }, "upload.presigned", errcode.Presigned},
		{"no complete URL", goodPresigned, func(s *Spec) { s.Outgoing.Presigned.CompleteURL = "" }, "upload.presigned", errcode.Presigned},
		{"no part URLs", goodPresigned, func(s *Spec) { s.Outgoing.Presigned.PartURLs = nil }, "upload.presigned", errcode.Presigned},
		{"part URLs", goodPresigned, func(s *Spec) {
			s.Outgoing.Presigned.PartURLs = slices.Repeat([]string{"http://h/"}, 1001)
		}, "upload.presigned", errcode.Presigned},
		{"bad part URL", goodPresigned, func(s *Spec) { s.Outgoing.Presigned.PartURLs[1] = "ftp://" + canary }, "upload.presigned", errcode.Presigned},
		{"bad abort URL", goodPresigned, func(s *Spec) { s.Outgoing.Presigned.AbortURL = canary }, "upload.presigned", errcode.Presigned},
		{"upload of a download", goodSpec, func(s *Spec) { s.Outgoing.Expect = true }, "upload", errcode.Field},
	} {
		t.Run(tc.row, func(t *testing.T) {
			spec := tc.from()
			tc.change(&spec)
			got, err := Normalize(spec)
			if err == nil || err.Code != tc.code || err.Field != tc.field {
				t.Fatalf("got %+v and %+v, want %s of %s", got, err, tc.code, tc.field)
			}
			if text := err.Error(); strings.Contains(text, canary) || strings.ContainsFunc(text, chars.Unprintable) {
				t.Fatalf("the error repeats its input: %q", text)
			}
		})
	}
}

func TestUploadProtocolAndMethod(t *testing.T) {
	for _, tc := range []struct {
		protocol   outgoing.Protocol
		method     string
		form       bool
		want       outgoing.Protocol
		wantMethod string
	}{
		{"", "", false, outgoing.ProtocolAuto, "PUT"},
		{outgoing.ProtocolAuto, "PUT", false, outgoing.ProtocolAuto, "PUT"},
		{outgoing.ProtocolAuto, "POST", false, outgoing.ProtocolPost, "POST"},
		{outgoing.ProtocolAuto, "PATCH", false, outgoing.ProtocolPost, "PATCH"},
		{outgoing.ProtocolAuto, "DELETE", false, outgoing.ProtocolPut, "DELETE"},
		{"", "", true, outgoing.ProtocolPost, "POST"},
		{"", "PUT", true, outgoing.ProtocolPut, "PUT"},
		{outgoing.ProtocolPut, "", true, outgoing.ProtocolPut, "PUT"},
		{outgoing.ProtocolPost, "", false, outgoing.ProtocolPost, "POST"},
		{outgoing.ProtocolPost, "PUT", false, outgoing.ProtocolPost, "PUT"},
		{outgoing.ProtocolTus, "", false, outgoing.ProtocolTus, "PUT"},
		{outgoing.ProtocolIETF, "POST", false, outgoing.ProtocolIETF, "POST"},
	} {
		in := goodUpload()
		if tc.form {
			in = goodForm()
		}
		in.Outgoing.Protocol = tc.protocol
		in.Method = tc.method
		got, err := Normalize(in)
		if err != nil || got.Outgoing.Protocol != tc.want || got.Method != tc.wantMethod {
			t.Errorf("%q with %q (form: %v): %q with %q (%v)", tc.protocol, tc.method, tc.form, got.Outgoing.Protocol, got.Method, err)
		}
	}
}

func TestNormalizeUploadAccepts(t *testing.T) {
	for name, change := range map[string]func(*Spec){
		"limits": func(s *Spec) {
			*s = goodForm()
			s.Outgoing.Form.Boundary = "b '()+_,-./:=?" + strings.Repeat("b", 56)
			s.Outgoing.Form.Parts = slices.Repeat(s.Outgoing.Form.Parts, 500)
			s.Outgoing.IdempotencyKey = strings.Repeat("~", 255)
		},
		"related without a name": func(s *Spec) {
			*s = goodForm()
			s.Outgoing.Form.Subtype = "related"
			s.Outgoing.Form.Parts[0] = FormPart{Headers: []place.Header{{Name: "content-id", Value: "<a>"}}}
		},
		"content type": func(s *Spec) {
			s.Server().Headers = []place.Header{{Name: "Content-Type", Value: "text/plain"}, {Name: "Content-Encoding", Value: "gzip"}, {Name: "Upload-Metadata", Value: "a YQ=="}}
		},
		"s3 source": func(s *Spec) {
			s.Source.Place = place.Of("s3://bucket/k")
			s.PartSize = 4096
		},
		"signed": func(s *Spec) { *s = goodPresigned() },
		"gcs": func(s *Spec) {
			s.Outgoing.Protocol = outgoing.ProtocolGCS
			s.PartSize = 512 << 10
		},
	} {
		in := goodUpload()
		change(&in)
		got, err := Normalize(in)
		if err != nil {
			t.Errorf("%s: Normalize: %v, want no error", name, err)
			continue
		}
		if again, err := Normalize(got); err != nil || !reflect.DeepEqual(again, got) {
			t.Errorf("%s: the canonical form is not stable: %+v (%v)", name, again, err)
		}
	}
}

func TestNormalizeUploadLeavesItsArgument(t *testing.T) {
	form := goodForm()
	signed := goodPresigned()
	form.Outgoing.Form.Parts[0].Headers = []place.Header{{Name: "x-a", Value: " v "}}
	f, err := Normalize(form)
	s, err2 := Normalize(signed)
	if err != nil || err2 != nil {
		t.Fatalf("Normalize of the form: %v, of the presigned upload: %v; want no errors", err, err2)
	}
	if p := f.Outgoing.Form.Parts; p[0].Headers[0] != (place.Header{Name: "X-A", Value: "v"}) || p[1].Source.URL() != "file:///d/x" || f.Outgoing.Form.Subtype != formData {
		t.Errorf("the normalized form is %+v, want the header X-A: v, the source file:///d/x and the subtype %s",
			f.Outgoing.Form, formData)
	}
	if p := s.Outgoing.Presigned; p.PartURLs[0] != "http://h/1" || p.CompleteURL != "http://h/c" || p.AbortURL != "" {
		t.Errorf("the normalized URLs are %+v, want the part http://h/1, the completion http://h/c and no AbortURL", p)
	}
	if form.Outgoing.Form.Parts[0].Headers[0].Name != "x-a" || form.Outgoing.Form.Parts[1].Source.URL() != "file:///d//x" || signed.Outgoing.Presigned.PartURLs[0] != "http://H/1" {
		t.Error("the argument was changed")
	}
}

func TestPartURL(t *testing.T) {
	for _, destination := range []string{"http://h/x?n={part}", "http://h/x?n=%7Bpart%7D", "http://h/x?n=%7bpart%7d"} {
		s := goodPresigned()
		s.Destination.Place = place.Of(destination)
		s.Outgoing.Presigned.PartURLs = nil
		got, err := Normalize(s)
		if err != nil || got.Destination.URL() != "http://h/x?n={part}" || got.Outgoing.Presigned.PartURL(got.Destination.URL(), 17) != "http://h/x?n=17" {
			t.Errorf("%s: %s, part 17 at %s (%v)", destination, got.Destination.URL(), got.Outgoing.Presigned.PartURL(got.Destination.URL(), 17), err)
		}
	}
	s := goodPresigned()
	if s.Outgoing.Presigned.PartURL(s.Destination.URL(), 2) != "http://h/2" || s.Outgoing.Presigned.PartURL(s.Destination.URL(), 3) != "" || s.Outgoing.Presigned.PartURL(s.Destination.URL(), 0) != "" {
		t.Error("the URLs of parts are not in order")
	}
}

func TestCheckPresigned(t *testing.T) {
	for _, tc := range []struct {
		size, part int64
		urls       int
		ok         bool
	}{
		{0, 0, 1, true},
		{1, 0, 1, true},
		{5 << 20, 0, 1, true},
		{5<<20 + 1, 0, 1, true},
		{10 << 20, 5 << 20, 2, true},
		{10<<20 + 1, 5 << 20, 2, false},
		{5<<30 + 1, 0, 1, false},
		{5 << 30, 0, 1, true},
		{10000 * 5 << 20, 5 << 20, 0, true},
		{10000*5<<20 + 1, 5 << 20, 0, false},
		{10000*5<<20 + 1, 0, 0, true},
	} {
		s := goodPresigned()
		s.PartSize = tc.part
		s.Outgoing.SourcePin.Size = tc.size
		s.Outgoing.Presigned.PartURLs = slices.Repeat([]string{"http://h/"}, tc.urls)
		err := CheckPresigned(&s)
		if (err == nil) != tc.ok || (err != nil && err.Code != errcode.Presigned) {
			t.Errorf("%d bytes in parts of %d at %d URLs: %v", tc.size, tc.part, tc.urls, err)
		}
	}
	s := goodUpload()
	if err := CheckPresigned(&s); err != nil {
		t.Error(err)
	}
}

func FuzzNormalizeUpload(f *testing.F) {
	f.Add("file:///d/x", "http://h/{part}", "PUT", "auto", "", "", "", "", "")
	f.Add("", "http://h/x", http.MethodPost, "", "a", "x.bin", "text", "boundary", "Content-Type")
	f.Add("s3://bucket/key", "https://h/%7Bpart%7D", "", "s3-presigned", "", "", "", "", "Upload-Offset")
	f.Fuzz(func(t *testing.T, source, destination, method, protocol, name, file, text, boundary, header string) {
		s := Spec{ID: "a", Direction: Upload, Source: place.EndAt(source), Destination: place.EndAt(destination), Method: method, Size: content.UnknownSize}
		s.Outgoing.Protocol = outgoing.Protocol(protocol)
		s.Outgoing.Form.Boundary = boundary
		if name != "" {
			s.Outgoing.Form.Parts = []FormPart{{Name: name, FileName: file, Text: text}}
		}
		if header != "" {
			s.Server().Headers = []place.Header{{Name: header, Value: text}}
		}
		if s.Outgoing.Protocol == outgoing.ProtocolS3 {
			s.Outgoing.Presigned.CompleteURL = destination
		}
		got, err := Normalize(s)
		if err != nil {
			if strings.ContainsFunc(err.Error(), chars.Unprintable) {
				t.Fatalf("Normalize fails with %q, want only printable characters", err.Error())
			}
			return
		}
		if again, err := Normalize(got); err != nil || !reflect.DeepEqual(again, got) {
			t.Fatalf("%+v becomes %+v (%v)", got, again, err)
		}
		for _, segment := range got.Content() {
			head, _, _ := strings.Cut(string(segment.Text), "\r\n\r\n")
			if name != "" && strings.Count(head, "\r\n") != 1 {
				t.Fatalf("a name has made a line of its own: %q", head)
			}
		}
	})
}

func TestAllowedHostsAreOrigins(t *testing.T) {
	spec := goodUpload()
	spec.Outgoing.AllowedHosts = []string{"Upload.example", "h:8080", "https://h:443/"}
	got, err := Normalize(spec)
	if want := []string{"http://upload.example", "http://h:8080", "https://h"}; err != nil || !slices.Equal(got.Outgoing.AllowedHosts, want) {
		t.Errorf("Normalize has the allowed hosts %v, %v; want %v, nil", got.Outgoing.AllowedHosts, err, want)
	}
}
