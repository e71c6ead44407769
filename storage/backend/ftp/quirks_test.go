package ftp_test

import (
	"bytes"
	"cmp"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"godwit/storage/backend/ftp/ftptest"
	"godwit/transfer/errcode"
)

// replace makes a server substitute the replies that have certain codes or respond to certain
// commands.
func (s *site) replace(replies map[string]string) {
	for key := range replies {
		if _, err := strconv.Atoi(key); err != nil {
			s.Refuse = func(command, _ string) string { return replies[command] }
		} else {
			s.Rewrite(func(reply string) string { return cmp.Or(replies[reply[:3]], reply) })
		}
	}
}

// download reads the whole file, and repeats the request after transient errors as a transfer does.
func (s *site) download(t *testing.T, url string) (got []byte, err error) {
	t.Helper()
	req := s.all()
	req.URL = cmp.Or(url, req.URL)
	for range 3 {
		r, failure := s.client.Open(t.Context(), req)
		if err = failure; err == nil {
			got, err = io.ReadAll(r.Body)
			_ = r.Body.Close()
		}
		if err == nil || codeOf(t, err).Class() != errcode.Transient {
			break
		}
	}
	return got, err
}

func TestOptionalCommands(t *testing.T) {
	s := newSite(t)
	write(t, s.path, s.content[:1000])
	for _, command := range []string{"FEAT", "SIZE", "MDTM", "EPSV", "PASV"} {
		for _, reply := range []string{"500 unknown", "550 forbidden", "451 not now", "200 nonsense", "229 (|||1|)", ftptest.HangUp} {
			s.Server = ftptest.New(t, filepath.Dir(s.path))
			s.replace(map[string]string{command: reply})
			if got, err := s.download(t, ""); err != nil || !bytes.Equal(got, s.content[:1000]) {
				t.Errorf("%s gets %q: %d bytes, %v", command, reply, len(got), err)
			}
		}
	}
}

func TestErrorsQuoteTheReply(t *testing.T) {
	s := newSite(t)
	write(t, s.path, nil)
	for _, tt := range []struct {
		replies map[string]string
		code    errcode.Code
		quote   string
	}{
		{map[string]string{"220": "421 closed today"}, errcode.StatusRetry, "421 closed today"},
		{map[string]string{"220": "550 not from there"}, errcode.Status, "550 not from there"},
		{map[string]string{"331": "421 come back later"}, errcode.StatusRetry, "421 come back later"},
		{map[string]string{"331": "534 Policy requires SSL"}, errcode.Login, "534 Policy requires SSL; use ftpes://"},
		{map[string]string{"230": "530 too many users"}, errcode.StatusRetry, "530 too many users"},
		{map[string]string{"230": "530 I can't accept more than 3 connections"}, errcode.StatusRetry, "more than 3"},
		{map[string]string{"230": "530 too many failed logins"}, errcode.Login, "530 too many failed logins"},
		{map[string]string{"230": "530 " + ftptest.Password + " is wrong"}, errcode.Login, "530 *** is wrong"},
		{map[string]string{"230": "332 account"}, errcode.Login, "ACCT"},
		{map[string]string{"TYPE": "504 text only"}, errcode.Status, "504 text only"},
		{map[string]string{"EPSV": "550 no", "PASV": "550 active only"}, errcode.Status, "passive mode (550 active only)"},
		{map[string]string{"EPSV": "425 no ports", "PASV": "500 unknown"}, errcode.StatusRetry, "425 no ports"},
		{map[string]string{"RETR": "550 Permission denied"}, errcode.SourceMissing, "550 Permission denied"},
		{map[string]string{"RETR": "450 locked"}, errcode.StatusRetry, "450 locked"},
		{map[string]string{"226": "451 disk error"}, errcode.Reset, "451 disk error"},
		{map[string]string{"226": "522 session reuse required"}, errcode.Status, "522 session reuse required"},
	} {
		s.Server = ftptest.New(t, filepath.Dir(s.path))
		s.replace(tt.replies)
		if _, err := s.download(t, ""); codeOf(t, err) != tt.code || !strings.Contains(err.Error(), tt.quote) {
			t.Errorf("%v: got %s: %v, want %s with %q", tt.replies, codeOf(t, err), err, tt.code, tt.quote)
		}
	}
}

func TestServerWithPlainNamesOnly(t *testing.T) {
	s := newSite(t)
	folder := filepath.Join(filepath.Dir(s.path), "a", "b")
	if err := os.MkdirAll(folder, 0o700); err != nil {
		t.Fatal(err)
	}
	write(t, filepath.Join(folder, "c"), []byte("nested"))
	s.Refuse = func(_, argument string) string {
		if strings.Contains(argument, "/") && !filepath.IsAbs(argument) {
			return "553 invalid name"
		}
		return ""
	}
	for range 2 {
		if got, err := s.download(t, "ftp://"+s.Addr+"/a/b/c"); string(got) != "nested" {
			t.Errorf("got %q, %v", got, err)
		}
		if _, err := s.download(t, "ftp://"+s.Addr+"/a/b/none"); codeOf(t, err) != errcode.SourceMissing {
			t.Errorf("a missing file: %v", err)
		}
	}
	if n := s.Accepted.Load(); n != 1 {
		t.Errorf("%d connections", n)
	}
}
