package create

import (
	"strings"
	"testing"

	"godwit/cmd/godwit/internal/submit"
	pb "godwit/protos/godwit/v1"
)

func TestMayNameAllLater(t *testing.T) {
	link := &file{nameless: true, request: &submit.Request{Source: "https://h/download?id=1", Options: &pb.Transfer{}}}
	for flags, want := range map[string]bool{
		"--detach":                       true,
		"--detach --retries 2":           true,
		"--detach --if-exists fail":      true,
		"--detach --if-exists skip":      false,
		"--detach --if-exists overwrite": false,
		"--if-exists fail":               false,
	} {
		c := parse(t, getCmd, strings.Fields(flags)...)
		if got := c.downloader.mayNameAllLater([]*file{link, link}); got != want {
			t.Errorf("%s: got %t, want %t", flags, got, want)
		}
	}
}
