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
		spec.Source.URL(), spec.Destination.URL(), spec.BodySource, spec.ContinueFrom, spec.Previous, spec.Outgoing.Form.Parts[0].Source, version.Destination,
	} {
		if got, _ := place.FilePath(url); got != path {
			t.Errorf("URL %d is read as the file %q", i, got)
		}
	}
	spec.Outgoing.Spooled = true
	m, secret := encodeSpec(nil, &spec), secretOfSpec(&spec)
	for i, url := range []string{
		secret.GetSource(), m.GetShownSource(), m.GetDestination(), m.GetBodySource(), m.GetContinueFrom(), m.GetPrevious(),
		secret.GetOutgoing().GetFormParts()[0].GetSource(), encodeWarmVersion(&version).GetDestination(),
	} {
		if url != literal {
			t.Errorf("URL %d is written as %q", i, url)
		}
	}
}
