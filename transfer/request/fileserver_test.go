package request

import (
	"testing"

	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/outgoing"
	"godwit/transfer/place"
)

func TestFileServerTakesNoRequest(t *testing.T) {
	good := Spec{ID: "a", Source: place.EndAt("sftp://h/a"), Destination: place.EndAt("file:///a"), Size: content.UnknownSize}
	if _, err := Normalize(good); err != nil {
		t.Fatal(err)
	}
	for name, change := range map[string]func(*Spec){
		"method": func(s *Spec) { s.Method = "POST" },
		"body": func(s *Spec) {
			s.Method = "POST"
			s.Body = []byte("x")
		},
		"header": func(s *Spec) { s.Server().Headers = []place.Header{{Name: "Accept", Value: "x"}} },
		"bearer": func(s *Spec) { s.Server().Headers = []place.Header{{Name: "Authorization", Value: "Bearer x"}} },
		"key": func(s *Spec) {
			s.Source.Place = place.Of("https://h/a")
			s.Server().Network.Key = "key"
		},
	} {
		bad := good
		change(&bad)
		if _, err := Normalize(bad); err == nil {
			t.Errorf("%s: accepted", name)
		}
	}
}

func TestUploadToFileServer(t *testing.T) {
	upload := func(to string, change func(*Spec)) *errcode.Error {
		s := Spec{ID: "a", Direction: Upload, Source: place.EndAt("file:///a"), Destination: place.EndAt(to), Size: content.UnknownSize}
		change(&s)
		normal, err := Normalize(s)
		if err == nil && normal.Outgoing.Protocol != outgoing.ProtocolAuto {
			t.Errorf("%s: protocol %s", to, normal.Outgoing.Protocol)
		}
		return err
	}
	for to, change := range map[string]func(*Spec){
		"sftp://h/a": func(s *Spec) {
			s.IfExists = IfExistsSkip
			s.Server().Network.Key = "key"
		},
		"sftp://h/~/b": func(s *Spec) { s.Method = "PUT" },
		"sftp://h/b/":  func(s *Spec) { s.Outgoing.Name = "c/d" },
		"ftp://h/a":    func(s *Spec) { s.Outgoing.InPlace = true },
		"sftp://h/~":   func(s *Spec) { s.Outgoing.Name = "c" },
	} {
		if err := upload(to, change); err != nil {
			t.Errorf("the upload to %s is refused with %v, want it accepted", to, err)
		}
	}
	for name, change := range map[string]func(*Spec){
		"folder":   func(s *Spec) { s.Destination.Place = place.Of("sftp://h/a/") },
		"method":   func(s *Spec) { s.Method = "POST" },
		"protocol": func(s *Spec) { s.Outgoing.Protocol = outgoing.ProtocolTus },
		"its own":  func(s *Spec) { s.Outgoing.Protocol = outgoing.ProtocolSFTP },
		"form": func(s *Spec) {
			s.Source.Place = place.Place{}
			s.Outgoing.Form.Parts = []FormPart{{Name: "a"}}
		},
		"key":    func(s *Spec) { s.Outgoing.IdempotencyKey = "k" },
		"header": func(s *Spec) { s.Server().Headers = []place.Header{{Name: "Accept", Value: "x"}} },
		"web": func(s *Spec) {
			s.Destination.Place = place.Of("http://h/a")
			s.IfExists = IfExistsSkip
		},
	} {
		if upload("sftp://h/a", change) == nil {
			t.Errorf("%s: accepted", name)
		}
	}
}
