package backendtest

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"godwit/internal/speedtest"
)

// Lighttpd serves folder under /dav/ using mod_webdav. Only files with the suffix given by typed have a known MIME
// type. For other files, HEAD and GET responses contain no validator.
func Lighttpd(t *testing.T, folder, typed string) (addr string) {
	t.Helper()
	own := t.TempDir()
	return Serve(t, "lighttpd", func(port string) []string {
		config := filepath.Join(own, "config")
		must(t, os.WriteFile(config, fmt.Appendf(nil, `server.bind = "127.0.0.1"
server.port = %s
server.document-root = %[2]q
server.upload-dirs = (%[2]q)
server.stat-cache-engine = "disable"
server.modules = ("mod_alias", "mod_webdav")
alias.url = ("/dav" => %[3]q)
webdav.activate = "enable"
mimetype.assign = (%[4]q => "text/plain")
`, port, own, folder, typed), 0o600))
		return []string{"-D", "-f", config}
	})
}

// PureFTPd serves folder, which must come from t.TempDir, to the user "bob" with the password "sesame". The server must
// be started as root, but accesses files as an unprivileged user.
func PureFTPd(t *testing.T, folder string) (addr string) {
	t.Helper()
	if os.Geteuid() != 0 {
		t.Skip("Pure-FTPd needs root")
	}
	const hash = "$5$9vDT4KWQ6XAFDYrj$t2uuY/NAjnU/NWFkw5E00OLKsHQTLanokHJD7aSe9W."
	own := t.TempDir()
	users := filepath.Join(own, "users")
	must(t, os.Chmod(filepath.Dir(folder), 0o755))
	must(t, os.Chmod(folder, 0o777))
	must(t, os.WriteFile(users, fmt.Appendf(nil, "bob:%s:65534:65534::%s/./::::::::::::\n", hash, folder), 0o600))
	must(t, exec.CommandContext(t.Context(), speedtest.Program(t, "pure-pw"), "mkdb", users+".pdb", "-f", users).Run())
	return Serve(t, "pure-ftpd", func(port string) []string {
		return []string{
			"--bind", "127.0.0.1," + port, "--login", "puredb:" + users + ".pdb", "--pidfile", filepath.Join(own, "pid"),
			"--noanonymous", "--dontresolve", "--syslogfacility", "none",
		}
	})
}
