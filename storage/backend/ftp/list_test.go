package ftp_test

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"godwit/internal/faulttest"
	"godwit/internal/network"
	"godwit/storage/backend"
	"godwit/storage/backend/backendtest"
	"godwit/storage/backend/ftp"
	"godwit/storage/backend/ftp/ftptest"
	"godwit/transfer/place"
)

func TestListingsNeedTheirFinalReply(t *testing.T) {
	const line = "-rw-r--r-- 1 0 0 5 Nov 14  2023 a\r\n"
	always := func(content, reply string) func(string) (string, string) {
		return func(string) (string, string) { return content, reply }
	}
	for name, tc := range map[string]struct {
		send func(argument string) (content, reply string)
		want string
	}{
		"confirmed with 250":  {always(line, "250 done"), "a"},
		"no reply":            {always(line, ""), "!net.reset"},
		"aborted":             {always(line, "426 aborted"), "!http.unavailable"},
		"half a line":         {always(line+line[:34], "226 done"), "!net.reset"},
		"unknown line":        {always(line+"what\r\n", "226 done"), "!list.failed"},
		"unreadable folder":   {always("", "226 Transfer done (but failed to open directory)."), "!list.failed"},
		"path as name":        {always("-rw-r--r-- 1 0 0 5 Nov 14  2023 ../a\r\n", "226 done"), "../a!list.name"},
		"total":               {always("total 12\r\n"+line, "226 done"), "a"},
		"duplicates":          {always(strings.Repeat(line, 100), "226 done"), "a"},
		"repeated entry":      {always(strings.Repeat(line, 11_000), "226 done"), "!list.failed"},
		"repeated dot":        {always(strings.Repeat("drwxr-xr-x 1 0 0 5 Nov 14  2023 .\r\n", 11_000), "226 done"), "!list.failed"},
		"repeated empty line": {always(strings.Repeat("\r\n", 11_000), "226 done"), "!list.failed"},
		"total for the option": {func(argument string) (string, string) {
			return "total 0\r\n" + map[string]string{"": line}[argument], "226 done"
		}, "a"},
		"failure with the option": {func(argument string) (string, string) {
			if argument == "-a" {
				return "", "426 aborted"
			}
			return line, "226 done"
		}, "!http.unavailable"},
		"option as name": {func(argument string) (string, string) {
			return map[string]string{"": line}[argument], "226 done"
		}, "a"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			server := ftptest.New(t, t.TempDir())
			server.Listing.Send = tc.send
			client, at := clientOf(t, server, "")
			if got := backendtest.Paths(client.List(t.Context(), at, backend.ListOptions{})); !slices.Equal(got, []string{tc.want}) {
				t.Errorf("got %q, want %q", got, tc.want)
			}
		})
	}
}

func TestRefusedListingIsEmptyOnlyIfTheServerSaysSo(t *testing.T) {
	for reply, want := range map[string]string{
		"550 No files found.":                  "",
		"450 No files found":                   "",
		"550 No such file or directory":        "!list.denied",
		"550 No files found, or access denied": "!list.denied",
		"450 Permission denied":                "!list.denied",
	} {
		server := ftptest.New(t, t.TempDir())
		server.Refuse = func(command, _ string) string { return map[string]string{"LIST": reply, "MLSD": reply}[command] }
		client, at := clientOf(t, server, "")
		if got := backendtest.Paths(client.List(t.Context(), at, backend.ListOptions{})); strings.Join(got, " ") != want {
			t.Errorf("%s: got %q, want %q", reply, got, want)
		}
	}
}

func clientOf(t *testing.T, server *ftptest.Server, path string) (*ftp.Client, backend.Location) {
	client := ftp.New(network.Config{Policy: network.ForegroundPolicy()})
	t.Cleanup(client.Close)
	return client, backend.Location{End: place.End{
		Place:   place.Of("ftp://" + server.Addr + "/" + path),
		Headers: login(ftptest.User, ftptest.Password),
	}}
}

func TestListWhereMLSDIsOfferedButRefused(t *testing.T) {
	folder := t.TempDir()
	backendtest.Folder(folder).Put(t, "a/b/c", nil, time.Now())
	server := ftptest.New(t, folder)
	server.Refuse = func(command, _ string) string {
		return map[string]string{"FEAT": "211-Features\r\n MLST type*;\r\n211 End"}[command]
	}
	client, at := clientOf(t, server, "a/")
	if got := backendtest.Paths(client.List(t.Context(), at, backend.ListOptions{Recursive: true})); !slices.Equal(got, []string{"b/c"}) {
		t.Errorf("got %q", got)
	}
}

// ProFTPD omits broken links from MLSD.
func TestFollowedListingHasBrokenLinks(t *testing.T) {
	const long = "-rw-r--r-- 1 0 0 5 févr. 14  2023 a\r\n" +
		"lrwxrwxrwx 1 0 0 1 Nov 14  2023 broken -> away\r\nlrwxrwxrwx 1 0 0 1 Nov 14  2023 whole -> a\r\n"
	for name, tc := range map[string]struct {
		follow        bool
		refusal, want string
	}{
		"followed":     {true, "", "a broken whole"},
		"not followed": {false, "426 aborted", "a whole"},
		"no LIST":      {true, "502 unknown", "a whole"},
		"LIST fails":   {true, "550 Permission denied", "!list.denied"},
	} {
		server := ftptest.New(t, t.TempDir())
		server.Listing.Facts = "type=file;size=5; a\r\ntype=file;size=5; whole\r\n"
		server.Listing.Send = func(string) (string, string) { return long, "226 done" }
		server.Refuse = func(command, _ string) string {
			return map[string]string{"FEAT": "211-Features\r\n MLST type*;\r\n SIZE\r\n211 End", "LIST": tc.refusal}[command]
		}
		client, at := clientOf(t, server, "")
		got := backendtest.Paths(client.List(t.Context(), at, backend.ListOptions{FollowLinks: tc.follow}))
		if strings.Join(got, " ") != tc.want {
			t.Errorf("%s: got %q, want %q", name, got, tc.want)
		}
	}
}

// FTP uses the same reply for protected and for missing files.
func TestRemoveTellsProtectedFromMissingFiles(t *testing.T) {
	folder := t.TempDir()
	backendtest.Folder(folder).Put(t, "open/f", nil, time.Now())
	backendtest.Folder(folder).Put(t, "closed/f", nil, time.Now())
	server := ftptest.New(t, folder)
	server.Refuse = func(command, argument string) string {
		if command == "DELE" || (command == "CWD" && strings.HasPrefix(argument, "closed")) {
			return "550 no"
		}
		return ""
	}
	for path, missing := range map[string]bool{"open/f": false, "closed/f": false, "open/other": true, "other/f": true} {
		client, at := clientOf(t, server, path)
		if err := client.Remove(t.Context(), at); (err == nil) != missing {
			t.Errorf("%s: got %v", path, err)
		}
	}
}

func TestFoldersAreListedOnFewConnections(t *testing.T) {
	dir := t.TempDir()
	var want []string
	for i := range 12 {
		want = append(want, fmt.Sprintf("d%02d/file", i))
		backendtest.Folder(dir).Put(t, want[i], nil, time.Unix(1e9, 0))
	}
	server := ftptest.New(t, dir)
	// The first folder is entered only after the third.
	third := make(chan struct{})
	reached := sync.OnceFunc(func() { close(third) })
	server.Refuse = func(command, argument string) string {
		switch {
		case command != "CWD":
		case argument == "d02":
			reached()
		case argument == "d00":
			faulttest.Hit(t)
			select {
			case <-third:
			case <-t.Context().Done():
			}
		}
		return ""
	}
	client, at := clientOf(t, server, "")
	got := backendtest.Paths(client.List(t.Context(), at, backend.ListOptions{Recursive: true}))
	if !slices.Equal(got, want) || server.Accepted.Load() > 8 {
		t.Errorf("got %q on %d connections", got, server.Accepted.Load())
	}
}

// Some servers refuse a further connection as they refuse a wrong password.
func TestRefusedConnectionsOfAListingDoNotBlockTheLogin(t *testing.T) {
	dir := t.TempDir()
	want := []string{"a/file", "b/file", "c/file", "d/file"}
	for _, name := range want {
		backendtest.Folder(dir).Put(t, name, nil, time.Unix(1e9, 0))
	}
	server := ftptest.New(t, dir)
	var logins atomic.Int32
	refused := make(chan struct{})
	server.Rewrite(func(reply string) string {
		if !strings.HasPrefix(reply, "230") {
			return reply
		}
		n := logins.Add(1)
		if n == 3 {
			close(refused)
		}
		if n == 2 || n == 3 {
			return "530 Not logged in"
		}
		return reply
	})
	server.Refuse = func(command, argument string) string {
		if command == "CWD" && slices.Contains(want, argument+"/file") {
			faulttest.Hit(t)
			select {
			case <-refused:
			case <-t.Context().Done():
			}
		}
		return ""
	}
	client, at := clientOf(t, server, "")
	for range 2 {
		if got := backendtest.Paths(client.List(t.Context(), at, backend.ListOptions{Recursive: true})); !slices.Equal(got, want) {
			t.Errorf("got %q", got)
		}
		server.Cut()
	}
}
