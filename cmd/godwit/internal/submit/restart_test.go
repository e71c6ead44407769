package submit

import (
	"strings"
	"testing"

	pb "godwit/protos/godwit/v1"
)

func TestRestartCause(t *testing.T) {
	for source, want := range map[string]string{"s3://a/f": "cannot copy", "https://example.com/f": "range requests", "": "range requests"} {
		m := &pb.Transfer{Source: &pb.Endpoint{Url: source}, Destination: &pb.Endpoint{Url: "s3://b/f"}}
		if got := restartCause(m); !strings.Contains(got, want) {
			t.Errorf("from %q: %s", source, got)
		}
	}
}
