package auth

import (
	"testing"

	"godwit/internal/network"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

func TestAdmissionOfUploads(t *testing.T) {
	server := Rules{Policy: network.ServerPolicy(nil, nil), Roots: []string{"/srv"}, Spool: "file:///state/spool/"}
	person := Rules{Policy: network.ForegroundPolicy(), Personal: true, Spool: "file:///state/spool/"}
	inS3 := Rules{Policy: network.ServerPolicy(nil, nil), Spool: "s3://state/cluster-spool/"}
	upload := func(change func(*request.Spec)) request.Spec {
		spec := request.Spec{Direction: request.Upload, Source: place.EndAt("file:///srv/f"), Destination: place.EndAt("https://example.com/u")}
		change(&spec)
		return spec
	}
	for name, row := range map[string]struct {
		a     Rules
		spec  request.Spec
		code  errcode.Code
		field string
	}{
		"good":          {server, upload(func(*request.Spec) {}), "", ""},
		"destination":   {server, upload(func(s *request.Spec) { s.Destination.Place = place.Of("http://10.0.0.1/") }), errcode.Egress, "destination.url"},
		"resolver":      {server, upload(func(s *request.Spec) { s.Resolver.URL = "http://10.0.0.1/" }), errcode.Egress, "resolver.url"},
		"source":        {server, upload(func(s *request.Spec) { s.Source.Place = place.Of("file:///etc/passwd") }), errcode.PathDenied, "source.url"},
		"source of one": {person, upload(func(s *request.Spec) { s.Source.Place = place.Of("file:///etc/passwd") }), "", ""},
		"in S3":         {server, upload(func(s *request.Spec) { s.Source.Place = place.Of("s3://bucket/k") }), "", ""},
		"complete":      {server, upload(func(s *request.Spec) { s.Outgoing.Presigned.CompleteURL = "http://10.0.0.1/" }), errcode.Egress, "upload.presigned"},
		"abort":         {server, upload(func(s *request.Spec) { s.Outgoing.Presigned.AbortURL = "http://10.0.0.1/" }), errcode.Egress, "upload.presigned"},
		"object":        {server, upload(func(s *request.Spec) { s.Outgoing.Presigned.ObjectURL = "http://10.0.0.1/" }), errcode.Egress, "upload.presigned"},
		"part":          {server, upload(func(s *request.Spec) { s.Outgoing.Presigned.PartURLs = []string{"http://10.0.0.1/"} }), errcode.Egress, "upload.presigned"},
		"form": {server, upload(func(s *request.Spec) {
			s.Source.Place = place.Place{}
			s.Outgoing.Form.Parts = []request.FormPart{{Source: place.Of("file:///srv/a")}, {Text: "x"}}
		}), "", ""},
		"part of a form": {server, upload(func(s *request.Spec) {
			s.Source.Place = place.Place{}
			s.Outgoing.Form.Parts = []request.FormPart{{Source: place.Of("file:///etc/a")}}
		}), errcode.PathDenied, "upload.form"},
		"spooled": {server, upload(func(s *request.Spec) {
			s.Source.Place = place.Of("file:///state/spool/x")
			s.Outgoing.Spooled = true
		}), "", ""},
		"not spooled": {server, upload(func(s *request.Spec) { s.Outgoing.Spooled = true }), errcode.PathDenied, "source.url"},
		"no spool":    {Rules{Personal: true}, upload(func(s *request.Spec) { s.Outgoing.Spooled = true }), errcode.PathDenied, "source.url"},
		"of somebody": {person, upload(func(s *request.Spec) { s.Source.Place = place.Of("file:///state/spool/x") }), errcode.PathDenied, "source.url"},
		"spooled in S3": {inS3, upload(func(s *request.Spec) {
			s.Source.Place = place.Of("s3://state/cluster-spool/x")
			s.Outgoing.Spooled = true
		}), "", ""},
		"elsewhere in S3": {inS3, upload(func(s *request.Spec) {
			s.Source.Place = place.Of("s3://other/cluster-spool/x")
			s.Outgoing.Spooled = true
		}), errcode.PathDenied, "source.url"},
		"fetched file":    {server, request.Spec{Source: place.EndAt("file:///etc/passwd"), Destination: place.EndAt("s3://bucket/k")}, errcode.PathDenied, "source.url"},
		"fetched spool":   {person, request.Spec{Source: place.EndAt("file:///state/spool/x"), Destination: place.EndAt("s3://bucket/k")}, errcode.PathDenied, "source.url"},
		"fetched object":  {server, request.Spec{Source: place.EndAt("s3://bucket/j"), Destination: place.EndAt("s3://bucket/k")}, "", ""},
		"download there":  {inS3, request.Spec{Source: place.EndAt("https://h/"), Destination: place.EndAt("s3://state/CLUSTER%2dspool/x")}, errcode.KeyReserved, "destination.url"},
		"download beside": {inS3, request.Spec{Source: place.EndAt("https://h/"), Destination: place.EndAt("s3://state/cluster-spoolx/x")}, "", ""},
	} {
		e := row.a.Check(t.Context(), &row.spec)
		if (e == nil) != (row.code == "") || (e != nil && (e.Code != row.code || e.Field != row.field)) {
			t.Errorf("%s: %v, want %s of %s", name, e, row.code, row.field)
		}
	}
}
