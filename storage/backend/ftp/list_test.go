package ftp_test

import (
	"slices"
	"testing"

	"godwit/internal/network"
	"godwit/internal/network/egress"
	"godwit/storage/backend"
	"godwit/storage/backend/backendtest"
	"godwit/storage/backend/ftp"
	"godwit/storage/backend/ftp/ftptest"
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
		"confirmed with 250": {always(line, "250 done"), "a"},
		"no reply":           {always(line, ""), "!net.reset"},
		"aborted":            {always(line, "426 aborted"), "!http.unavailable"},
		"half a line":        {always(line+line[:34], "226 done"), "!net.reset"},
		"unknown line":       {always(line+"what\r\n", "226 done"), "!list.failed"},
		"unreadable folder":  {always("", "226 Transfer done (but failed to open directory)."), "!list.failed"},
		"path as name":       {always("-rw-r--r-- 1 0 0 5 Nov 14  2023 ../a\r\n", "226 done"), "../a!list.name"},
		"option as name": {func(argument string) (string, string) {
			return map[string]string{"": line}[argument], "226 done"
		}, "a"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			server := ftptest.New(t, t.TempDir())
			server.Listing.Send = tc.send
			client := ftp.New(network.Config{Policy: egress.ForegroundPolicy()})
			t.Cleanup(client.Close)
			at := backend.Location{URL: "ftp://" + server.Addr + "/", Headers: login(ftptest.User, ftptest.Password)}
			if got := backendtest.Paths(client.List(t.Context(), at, backend.ListOptions{})); !slices.Equal(got, []string{tc.want}) {
				t.Errorf("got %q, want %q", got, tc.want)
			}
		})
	}
}
