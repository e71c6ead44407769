package record

import (
	"testing"

	recordpb "godwit/protos/godwit/record/v1"
	"godwit/transfer/place"
)

// File URLs in records hold literal paths, because earlier versions write and read them in that
// form.
func TestFileURLsOfRecordsAreLiteral(t *testing.T) {
	const path = "/d/a%20b 100%"
	literal := "file://" + path
	spec := decodeSpec(
		&recordpb.Spec{Destination: literal, BodySource: literal, ContinueFrom: literal, Previous: literal},
		&recordpb.Secret{Source: literal, Outgoing: &recordpb.Outgoing{FormParts: []*recordpb.FormPart{{Source: literal}}}})
	version := decodeWarmVersion(&recordpb.WarmVersion{Destination: literal})
	for i, url := range []string{
		spec.Source.URL(), spec.Destination.URL(), spec.BodySource.URL(), spec.ContinueFrom.URL(), spec.Previous.URL(), spec.Outgoing.Form.Parts[0].Source.URL(), version.Destination,
	} {
		if got, _ := place.FilePath(url); got != path {
			t.Errorf("URL %d is read as the file %q", i, got)
		}
	}
	spec.Outgoing.Spooled = true
	m := encodeSpec(nil, &spec)
	secret := secretOfSpec(&spec)
	for i, url := range []string{
		secret.GetSource(), m.GetShownSource(), m.GetDestination(), m.GetBodySource(), m.GetContinueFrom(), m.GetPrevious(),
		secret.GetOutgoing().GetFormParts()[0].GetSource(), encodeWarmVersion(version).GetDestination(),
	} {
		if url != literal {
			t.Errorf("URL %d is written as %q", i, url)
		}
	}
}

// A record keeps its URLs byte for byte, even if a new request could not have them.
func TestRecordsKeepURLsThatAreNowRefused(t *testing.T) {
	for _, url := range []string{"https://host/100%", "https://Host_/a b", "s3://UPPER/_godwit/a", "file:///d/../a", "gopher://host/a"} {
		if _, e := place.Parse(url, "url"); e == nil {
			t.Errorf("%s is accepted", url)
		}
		spec := decodeSpec(&recordpb.Spec{Destination: url}, &recordpb.Secret{Source: url})
		if spec.Source.Scheme() != place.SchemeOf(url) {
			t.Errorf("%s is read with the scheme %q", url, spec.Source.Scheme().Name)
		}
		source := secretOfSpec(&spec).GetSource()
		destination := encodeSpec(nil, &spec).GetDestination()
		if source != url || destination != url {
			t.Errorf("%s is written as %s and %s", url, source, destination)
		}
	}
}
