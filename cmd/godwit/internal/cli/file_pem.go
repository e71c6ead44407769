package cli

import (
	"crypto/tls"
	"crypto/x509"

	"godwit/internal/textfile"
)

// ReadAuthorities reads CA certificates from the PEM file given by flag. It returns "" if file is empty.
func ReadAuthorities(flag, file string) (string, error) {
	if file == "" {
		return "", nil
	}
	text, err := readPEM(flag, file)
	if err != nil {
		return "", err
	}
	if !x509.NewCertPool().AppendCertsFromPEM(text) {
		return "", Usagef("%s: no PEM certificate found", flag)
	}
	return string(text), nil
}

// ReadKeyPair reads a certificate and its key from PEM files. It returns empty strings if neither file is specified.
func ReadKeyPair(certFlag, certFile, keyFlag, keyFile string) (certificate, key string, err error) {
	if certFile == "" && keyFile == "" {
		return "", "", nil
	}
	if certFile == "" || keyFile == "" {
		return "", "", Usagef("%s and %s must be used together", certFlag, keyFlag)
	}
	cert, err := readPEM(certFlag, certFile)
	if err != nil {
		return "", "", err
	}
	secret, err := readPEM(keyFlag, keyFile)
	if err != nil {
		return "", "", err
	}
	if _, err := tls.X509KeyPair(cert, secret); err != nil {
		return "", "", Usagef("%s and %s: %s", certFlag, keyFlag, err)
	}
	return string(cert), string(secret), nil
}

func readPEM(flag, file string) ([]byte, error) {
	content, err := File{Flag: flag, Name: file}.RawText()
	return textfile.PEM(content), err
}
