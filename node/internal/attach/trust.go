package attach

import (
	"crypto/x509"
	"os"
	"path/filepath"
	"runtime"

	"godwit/internal/textfile"
)

// Trust specifies where a process finds the system's CA certificates: the values of SSL_CERT_FILE and SSL_CERT_DIR.
type Trust struct {
	File    string
	Folders []string
}

// OwnTrust returns the Trust of this process.
func OwnTrust() Trust {
	t := Trust{File: Absolute(os.Getenv("SSL_CERT_FILE"))}
	for _, folder := range filepath.SplitList(os.Getenv("SSL_CERT_DIR")) {
		t.Folders = append(t.Folders, Absolute(folder))
	}
	return t
}

// Absolute makes a path absolute, so that another process can use it. It returns "" for "".
func Absolute(path string) string {
	if abs, err := filepath.Abs(path); err == nil && path != "" {
		return abs
	}
	return path
}

// These are the usual locations of CA certificates on Unix. Package x509 has the same lists, but can load them only
// with this process's environment variables.
var (
	systemBundles = []string{
		"/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt", "/etc/ssl/ca-bundle.pem", "/etc/pki/tls/cacert.pem",
		"/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem", "/usr/local/etc/ssl/cert.pem", "/etc/ssl/cert.pem",
	}
	systemFolders = []string{"/etc/ssl/certs", "/etc/pki/tls/certs"}
)

// Roots returns the certificates that a process with this Trust accepts, or nil if they are the
// same as for this process. As in package x509, unreadable files are ignored.
func (t Trust) Roots() *x509.CertPool {
	if runtime.GOOS == "darwin" || runtime.GOOS == "windows" || hash(t) == hash(OwnTrust()) {
		return nil
	}
	pool := x509.NewCertPool()
	add := func(path string) bool {
		pem, err := textfile.ReadFile(path)
		return err == nil && pool.AppendCertsFromPEM(pem)
	}
	bundles := systemBundles
	folders := systemFolders
	if t.File != "" {
		bundles = []string{t.File}
	}
	if t.Folders != nil {
		folders = t.Folders
	}
	for _, bundle := range bundles {
		if add(bundle) {
			break
		}
	}
	for _, folder := range folders {
		entries, _ := os.ReadDir(folder)
		for _, entry := range entries {
			add(filepath.Join(folder, entry.Name()))
		}
	}
	return pool
}
