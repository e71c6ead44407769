package create

import (
	"fmt"
	"os"
	"testing"
)

func TestIsPipe(t *testing.T) {
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	defer w.Close()
	pipe := fmt.Sprintf("/dev/fd/%d", r.Fd())
	for name, want := range map[string]bool{"-": true, pipe: true, "get_list.go": false, "s3://bucket/list": false} {
		if got := isPipe(name); got != want {
			t.Errorf("isPipe(%q) = %v, want %v", name, got, want)
		}
	}
}
