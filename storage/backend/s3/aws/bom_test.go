package aws

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestCredentialsWithAByteOrderMark(t *testing.T) {
	const keys = "[p]\r\naws_access_key_id = id\r\naws_secret_access_key = sesame\r\n"
	utf16 := "\xff\xfe" + strings.Join(strings.Split(keys, ""), "\x00") + "\x00"
	path := filepath.Join(t.TempDir(), "credentials")
	t.Setenv("AWS_SHARED_CREDENTIALS_FILE", path)
	t.Setenv("AWS_CONFIG_FILE", os.DevNull)
	t.Setenv("AWS_EC2_METADATA_DISABLED", "true")
	for saved, want := range map[string]string{
		"\ufeff" + keys:                          "sesame",
		"\ufeff[other]\n" + keys:                 "sesame",
		utf16:                                    "sesame",
		"\ufeff[p]\ncredential_process = true\n": "byte order mark",
	} {
		if err := os.WriteFile(path, []byte(saved), 0o600); err != nil {
			t.Fatal(err)
		}
		found, err := Find(t.Context(), Server{Endpoint: "http://127.0.0.1:1", Profile: "p"})
		if found.Secret != want && (err == nil || !strings.Contains(err.Error(), want)) {
			t.Errorf("Find with the file %q = %+v, %v; want %q as the secret or in the error", saved, found, err, want)
		}
	}
}
