package plan

import (
	"testing"

	"godwit/transfer/place"
)

// A server that drops the byte would store the file under another name, in every run.
func TestRejectsNamesUnsafeForFTP(t *testing.T) {
	for scheme, refused := range map[string]bool{"ftp": true, "sftp": false} {
		rules := Rules{SourceScheme: place.SchemeNamed("file"), DestinationScheme: place.SchemeNamed(scheme)}
		if err := rules.CheckPath("a\xffb"); (err != nil) != refused {
			t.Errorf("CheckPath of a name with the byte 0xff for %s = %v, want an error: %t", scheme, err, refused)
		}
	}
}

func TestRejectsNamesUnsafeForAzure(t *testing.T) {
	for destination, refused := range map[string]bool{"az://container/": true, "s3://bucket/": false} {
		rules := Rules{SourceScheme: place.SchemeOf("gs://bucket/"), DestinationScheme: place.SchemeOf(destination)}
		for _, path := range []string{"file.", `a\b`, "d./x"} {
			if err := rules.CheckPath(path); (err != nil) != refused {
				t.Errorf("%s in %s: got %v, want refused = %v", path, destination, err, refused)
			}
		}
	}
}
