package groups

import (
	"strings"
	"testing"

	pb "godwit/protos/godwit/v1"
)

func TestCompletionDetailsShowAttention(t *testing.T) {
	for _, attention := range []*pb.Error{nil, {Code: "members.invalid", Message: "members may be missing"}} {
		var out strings.Builder
		completionDetails(&out, &pb.CompletionGroup{Id: "g", Attention: attention}, false)
		if text := out.String(); strings.Contains(text, "attention") != (attention != nil) || !strings.Contains(text, attention.GetMessage()) {
			t.Errorf("with attention %v, got:\n%s", attention, text)
		}
	}
}
