package request_test

import (
	"testing"

	"godwit/transfer/place"
	"godwit/transfer/request"
)

func TestLogin(t *testing.T) {
	login := func(id, url, remote string, headers ...place.Header) request.Login {
		source := place.End{Place: place.Of(url), Headers: headers, Account: place.Account{Remote: remote}}
		spec := request.Spec{ID: id, Source: source}
		return spec.Login()
	}
	object := func(settings place.S3) request.Login {
		source := place.End{Place: place.Of("s3://bucket/a"), Account: place.Account{S3: settings}}
		spec := request.Spec{ID: "a", Source: source}
		return spec.Login()
	}
	token := func(value string) place.Header { return place.Header{Name: "Authorization", Value: value} }
	agent := place.Header{Name: "User-Agent", Value: "x"}
	const url = "https://example.com/a"
	// The logins of a row are equal, and differ from those of all other rows.
	rows := [][]request.Login{
		{{}, object(place.S3{Unsigned: true}), login("a", url, ""), login("_ml.a", url+"?page=2", "", agent), login("_ml.a", "hf://o/r/a", "")},
		{login("_ml.a", url, "", token("one")), login("_web.b", url+"b", "", agent, token("one"))},
		{login("_ml.a", url, "", token("two"))},
		{login("_ml.a", url, "box"), login("_ml.b", url+"b", "box")},
		{login("_web.a", url, "box")},
		{login("_ml.a", url+"?Signature=1", ""), login("_ml.b", url+"b?Signature=2", ""), login("_ml.c", url+"?sp=r&sig=3", "")},
		{login("_web.a", url+"?api_key=1", "")},
		{login("a", "hf://o/r/a", "")},
		{object(place.S3{}), login("_ml.b", "s3://bucket/b", "")},
		{object(place.S3{Profile: "other"})},
		{object(place.S3{Endpoint: "http://127.0.0.1:1"})},
	}
	seen := map[request.Login]int{}
	for i, row := range rows {
		if other, found := seen[row[0]]; found {
			t.Errorf("rows %d and %d have the same login", other, i)
		}
		seen[row[0]] = i
		for j := range row {
			if row[j] != row[0] {
				t.Errorf("login %d of row %d differs", j, i)
			}
		}
	}
}
