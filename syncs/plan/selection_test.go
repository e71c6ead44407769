package plan

import (
	"testing"

	"godwit/syncs/filter"
	"godwit/transfer/place"
)

func TestRejectsAbsolutePaths(t *testing.T) {
	for pattern, refused := range map[string]bool{
		"/srv/data/private/*":     true,
		"- /srv/data/private":     true,
		"/copy/uploads/":          true,
		"s3://bucket/copy/a":      true,
		"./srv/data/private/*":    false,
		"/srv/database/private/*": false,
		"/copy/":                  false,
		"/private/*":              false,
	} {
		spec := Spec{Filter: filter.Filter{Exclude: []string{pattern}}}
		spec.Template.Source.Place = place.Of("file:///srv/data/")
		spec.Template.Destination.Place = place.Of("s3://bucket/copy/")
		if s := spec.Selection(); (s.Err() != nil) != refused {
			t.Errorf("Selection that excludes %s: %v, want an error: %t", pattern, s.Err(), refused)
		}
	}
}
