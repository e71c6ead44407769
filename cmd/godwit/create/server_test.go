package create

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"godwit/cmd/godwit/cli"
	"godwit/cmd/godwit/session"
	pb "godwit/protos/godwit/v1"
)

func TestLoginBecomesAHeader(t *testing.T) {
	const netrc = "machine h login n password p"
	typed := func() (string, error) { return "t", nil }
	for name, tc := range map[string]struct {
		flags         networkFlags
		url, header   string
		wantURL, want string
	}{
		"flag":         {networkFlags{user: "bob:a:b", netrc: netrc}, "http://x:y@h/p", "", "http://h/p", "Basic Ym9iOmE6Yg=="},
		"URL":          {networkFlags{netrc: netrc}, "http://bob:p%40s@s@h/p@q", "", "http://h/p@q", "Basic Ym9iOnBAc0Bz"},
		"name":         {networkFlags{}, "https://bob@h?q=a@b", "", "https://h?q=a@b", "Basic Ym9iOg=="},
		"netrc":        {networkFlags{netrc: netrc}, "http://h:81/p", "", "http://h:81/p", "Basic bjpw"},
		"name in URL":  {networkFlags{netrc: "machine h login a password b " + netrc}, "http://n@h/p", "", "http://h/p", "Basic bjpw"},
		"name in flag": {networkFlags{user: "n", netrc: netrc}, "http://h/p", "", "http://h/p", "Basic bjpw"},
		"other name":   {networkFlags{user: "bob", netrc: netrc}, "http://h/p", "", "http://h/p", "Basic Ym9iOg=="},
		"prompt":       {networkFlags{user: "bob", netrc: netrc, askPassword: typed}, "http://h/p", "", "http://h/p", "Basic Ym9iOnQ="},
		"no prompt":    {networkFlags{user: "n", netrc: netrc, askPassword: typed}, "http://h/p", "", "http://h/p", "Basic bjpw"},
		"header":       {networkFlags{user: "bob:b"}, "http://h/p", "Bearer x", "http://h/p", "Bearer x"},
		"stranger":     {networkFlags{netrc: netrc}, "http://other/p", "", "http://other/p", ""},
	} {
		for _, direction := range []pb.Transfer_Direction{pb.Transfer_DOWNLOAD, pb.Transfer_UPLOAD} {
			remote, near := &pb.Endpoint{Url: tc.url}, &pb.Endpoint{Url: "file:///x"}
			m := &pb.Transfer{Direction: direction, Source: remote, Destination: near}
			if direction == pb.Transfer_UPLOAD {
				m.Source, m.Destination = near, remote
			}
			if tc.header != "" {
				m.Headers = []*pb.Header{{Name: "authorization", Value: tc.header}}
			}
			if err := tc.flags.apply(m); err != nil {
				t.Fatal(err)
			}
			var values []string
			for _, h := range m.GetHeaders() {
				values = append(values, h.GetValue())
			}
			if got := strings.Join(values, "|"); got != tc.want || remote.GetUrl() != tc.wantURL {
				t.Errorf("%s, %s: %q to %s", name, direction, got, remote.GetUrl())
			}
		}
	}
}

// A document may name other servers, which must not get the credentials for the document's server.
func TestCredentialsStayWithTheirServer(t *testing.T) {
	f := networkFlags{netrc: "machine other login n password p default login d password d"}
	for url, want := range map[string]string{
		"https://h/b": "Authorization=secret Accept=a", "https://third/b": "Accept=a", "http://h/b": "Accept=a",
		"https://other/b": "Accept=a Authorization=Basic bjpw",
	} {
		m := &pb.Transfer{Source: &pb.Endpoint{Url: url}, Headers: []*pb.Header{{Name: "Authorization", Value: "secret"}, {Name: "Accept", Value: "a"}}}
		f.dropCredentials(m, "https://h/a")
		var got []string
		for _, h := range m.GetHeaders() {
			got = append(got, h.GetName()+"="+h.GetValue())
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%s gets %s, want %s", url, got, want)
		}
	}
}

// With --server, the proxies and passwords of this machine are not sent.
func TestNetworkOfServersIsTheirs(t *testing.T) {
	original := t.TempDir()
	if err := os.WriteFile(filepath.Join(original, ".netrc"), []byte("default login a password b"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"http_proxy", "HTTP_PROXY", "https_proxy", "no_proxy", "all_proxy", "ftp_proxy", "sftp_proxy", "SFTP_PROXY", "NETRC", "REQUEST_METHOD"} {
		t.Setenv(name, "")
	}
	t.Setenv("HTTPS_PROXY", "secure:1")
	t.Setenv("ALL_PROXY", "socks5://all")
	t.Setenv("FTP_PROXY", "files:1")
	t.Setenv("NO_PROXY", "corp")
	t.Setenv("HOME", original)
	for name, tc := range map[string]struct {
		servers []string
		proxy   string
		want    *pb.Network
	}{
		"here":             {nil, "", &pb.Network{HttpProxy: "socks5://all", HttpsProxy: "secure:1", FtpProxy: "files:1", SftpProxy: "socks5://all", NoProxy: "corp"}},
		"here, named":      {nil, "named", &pb.Network{Proxy: "named", NoProxy: "corp"}},
		"on server":        {[]string{"http://s"}, "", nil},
		"on server, named": {[]string{"http://s"}, "named", &pb.Network{Proxy: "named"}},
	} {
		f := networkFlags{proxy: tc.proxy}
		a := &cli.App{Stdin: strings.NewReader(""), Stderr: &bytes.Buffer{}, Lookup: os.LookupEnv}
		if err := f.load(a, &session.Target{Servers: tc.servers}); err != nil {
			t.Fatal(err)
		}
		if !proto.Equal(f.network, tc.want) || (f.netrc != "") != (tc.servers == nil) {
			t.Errorf("%s: %v, netrc %q", name, f.network, f.netrc)
		}
	}
}
