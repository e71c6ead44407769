package ftp_test

import (
	"strings"
	"testing"

	"godwit/storage/backend/ftp/ftptest"
)

func TestMirrorIsNotSentTheLogin(t *testing.T) {
	server := ftptest.New(t, t.TempDir())
	client, at := clientOf(t, server, "f")
	req := at.Request()
	req.Home = "ftp://main.test/f"
	_, err := client.Open(t.Context(), req)
	if err == nil || !strings.Contains(err.Error(), "anonymous") || !strings.Contains(err.Error(), server.Addr+" does not receive the main URL's credentials") {
		t.Errorf("got %v, want the refusal of an anonymous login that names the mirror", err)
	}
}
