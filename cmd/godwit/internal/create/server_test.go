package create

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"godwit/cmd/godwit/internal/login"
	pb "godwit/protos/godwit/v1"
)

func TestLoginBecomesAHeader(t *testing.T) {
	netrc := login.ParseNetrc("machine h login n password p default login d password d")
	typed := func() (string, error) { return "t", nil }
	for name, tc := range map[string]struct {
		server        server
		url, header   string
		wantURL, want string
	}{
		"flag":           {server{serverFlags: serverFlags{user: "bob:a:b"}, netrc: netrc}, "http://x:y@h/p", "", "http://h/p", "Basic Ym9iOmE6Yg=="},
		"URL":            {server{netrc: netrc}, "http://bob:p%40s@s@h/p@q", "", "http://h/p@q", "Basic Ym9iOnBAc0Bz"},
		"name":           {server{}, "https://bob@h?q=a@b", "", "https://h?q=a@b", "Basic Ym9iOg=="},
		"netrc":          {server{netrc: netrc}, "http://h:81/p", "", "http://h:81/p", "bASIc bjpw"},
		"name in URL":    {server{netrc: login.ParseNetrc("machine h login a password b machine h login n password p")}, "http://n@h/p", "", "http://h/p", "bASIc bjpw"},
		"name in flag":   {server{serverFlags: serverFlags{user: "n"}, netrc: netrc}, "http://h/p", "", "http://h/p", "Basic bjpw"},
		"other name":     {server{serverFlags: serverFlags{user: "bob"}, netrc: netrc}, "http://h/p", "", "http://h/p", "Basic Ym9iOg=="},
		"prompt":         {server{serverFlags: serverFlags{user: "bob"}, netrc: netrc, askPassword: typed}, "http://h/p", "", "http://h/p", "Basic Ym9iOnQ="},
		"no prompt":      {server{serverFlags: serverFlags{user: "n"}, netrc: netrc, askPassword: typed}, "http://h/p", "", "http://h/p", "Basic bjpw"},
		"header":         {server{serverFlags: serverFlags{user: "bob:b"}}, "http://h/p", "Bearer x", "http://h/p", "Bearer x"},
		"default, HTTPS": {server{netrc: netrc}, "https://other/p", "", "https://other/p", ""},
		"default, name":  {server{netrc: netrc}, "https://d@other/p", "", "https://other/p", "Basic ZDo="},
		"default, FTP":   {server{netrc: netrc}, "ftp://other/p", "", "ftp://other/p", "bASIc ZDpk"},
		"default, FTPS":  {server{netrc: netrc}, "ftps://other/p", "", "ftps://other/p", "bASIc ZDpk"},
		"default, HTTP":  {server{netrc: netrc}, "http://other/p", "", "http://other/p", ""},
	} {
		for _, r := range []route{downloads, uploads} {
			c := parse(t, cpCmd)
			f := &file{operands: &operands{from: operandAt(tc.url), to: operandAt("file:///x")}}
			own := &c.source
			if r == uploads {
				f.from, f.to = f.to, f.from
				own = &c.destination
			}
			if tc.header != "" {
				tc.server.headers = []string{"authorization: " + tc.header}
			}
			c.connector.servers[serverKey{side: own}] = &tc.server
			m, err := c.requests.build(r, f)
			if err != nil {
				t.Fatal(err)
			}
			remote := m.GetSource()
			if r == uploads {
				remote = m.GetDestination()
			}
			var values []string
			for _, h := range m.GetHeaders() {
				values = append(values, h.GetValue())
			}
			if got := strings.Join(values, "|"); got != tc.want || remote.GetUrl() != tc.wantURL {
				t.Errorf("%s, route %d: %q to %s", name, r, got, remote.GetUrl())
			}
		}
	}
}

// A document may name other servers, which must not get the credentials for the document's server.
func TestCredentialsStayWithTheirServer(t *testing.T) {
	c := parse(t, getCmd)
	c.connector.netrc = login.ParseNetrc("machine other login n password p default login d password d")
	for url, want := range map[string]string{
		"https://h/b": "Authorization=secret Accept=a", "https://third/b": "Accept=a", "http://h/b": "Accept=a",
		"https://other/b": "Accept=a Authorization=bASIc bjpw",
	} {
		m := &pb.Transfer{Source: &pb.Endpoint{Url: url}, Headers: []*pb.Header{{Name: "Authorization", Value: "secret"}, {Name: "Accept", Value: "a"}}}
		c.connector.dropCredentials(m, "https://h/a")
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
		c := parse(t, getCmd)
		c.App.Lookup = os.LookupEnv
		c.Target.Servers = tc.servers
		f, err := c.connector.loadServer(&c.source, serverFlags{proxy: tc.proxy})
		if err != nil {
			t.Fatal(err)
		}
		if !proto.Equal(f.network, tc.want) || f.netrc.IsEmpty() == (tc.servers == nil) {
			t.Errorf("%s: %v, netrc %v", name, f.network, f.netrc)
		}
	}
}

// The password that a user types for one end must not be sent to the other.
func TestEndsShareNoServer(t *testing.T) {
	c := parse(t, cpCmd, "--source-user", "bob", "--dest-user", "bob")
	load := func(own *side) *server {
		s, err := c.connector.loadServer(own, c.both)
		if err != nil {
			t.Fatal(err)
		}
		return s
	}
	source := load(&c.source)
	if source != load(&c.source) || source == load(&c.destination) {
		t.Error("each end must have one server of its own")
	}
}
