package place

import "testing"

func TestNormalizeRemote(t *testing.T) {
	for in, want := range map[string]string{
		"SFTP://Files.Example.com:22/a": "sftp://files.example.com/a",
		"sftp://h:2222/~/a%20b":         "sftp://h:2222/~/a%20b",
		"sftp://h/what?#1;v=2":          "sftp://h/what%3F%231;v=2",
		"sftp://[::1]:22/a":             "sftp://[::1]/a",
		"sftp://0x7f.1/a":               "sftp://127.0.0.1/a",
		"FTP://h:21/a;type=i":           "ftp://h/a",
		"ftps://h:990//a":               "ftps://h//a",
		"ftpes://h/a":                   "ftps://h:21/a",
		"ftpes://[::1]:2121/a":          "ftps://[::1]:2121/a",
		"ftp://h/a%0D%0ADELE%20b":       "",
		"https://h:443/a?b#c":           "https://h/a?b",
		"sftp://h/folder/":              "",
		"sftp://h":                      "",
		"sftp://h/~":                    "",
		"sftp://h/a%0d%0aDELE%20b":      "sftp://h/a%0d%0aDELE%20b",
		"ftp://h/a%FF%F4":               "ftp://h/a%FF%F4",
		"ftp://h/a%09%E9":               "ftp://h/a%09%E9",
		"sftp://h/a%00":                 "",
		"sftp://h/a b":                  "",
		"sftp://h/100%":                 "",
		"sftp://bob:pa55word@h/a":       "",
		"sftp:/h/a":                     "",
		"gopher://h/a":                  "",
		"sftp://h?pa55word@other/a":     "",
		"sftp://pa55word#x@h/a":         "",
	} {
		got, err := NormalizeRemote(in, "source")
		if got != want || (err == nil) != (want != "") {
			t.Errorf("NormalizeRemote(%q) = %q, %v; want %q and an error: %t", in, got, err, want, want == "")
		}
	}
}

func TestRemoteNameOnFileServer(t *testing.T) {
	for in, want := range map[string]string{
		"sftp://bob:x@h/a/100%25 of #1?.txt": "100% of #1?.txt",
		"ftp://h/a/b.iso;type=i":             "b.iso",
		"sftp://h/a;type=i":                  "a;type=i",
	} {
		if got := FileName(in); got != want {
			t.Errorf("FileName(%q) = %q, want %q", in, got, want)
		}
	}
}
