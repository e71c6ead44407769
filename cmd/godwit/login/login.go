// Package login finds the credentials for a server: in a URL or a flag, in ~/.netrc and files of
// cookies, and in the keys and the user name of ssh.
package login

import (
	"encoding/base64"
	"net/url"
	"os"
	"slices"
	"strings"

	"godwit/cmd/godwit/cli"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/locator"
)

// Add adds a login to headers that have none.
func Add(headers []*pb.Header, login string) []*pb.Header {
	authorized := slices.ContainsFunc(headers, func(h *pb.Header) bool { return strings.EqualFold(h.GetName(), "Authorization") })
	if login == "" || authorized {
		return headers
	}
	if !strings.Contains(login, ":") {
		login += ":"
	}
	return append(headers, &pb.Header{Name: "Authorization", Value: "Basic " + base64.StdEncoding.EncodeToString([]byte(login))})
}

// Cut removes NAME:PASSWORD from a URL and returns both parts.
func Cut(raw string) (bare, login string) {
	if !locator.SchemeOf(raw).HasHost() {
		return raw, ""
	}
	scheme, rest, _ := strings.Cut(raw, "://")
	end := strings.IndexAny(rest, `/?#\`)
	if locator.SchemeOf(raw).ServesFiles() {
		end = strings.IndexByte(rest, '/')
	}
	if end < 0 {
		end = len(rest)
	}
	at := strings.LastIndex(rest[:end], "@")
	if at < 0 {
		return raw, ""
	}
	name, password, _ := strings.Cut(rest[:at], ":")
	return scheme + "://" + rest[at+1:], decoded(name) + ":" + decoded(password)
}

// decoded decodes percent-encoding. Invalid escapes are kept, because users type passwords without
// encoding.
func decoded(s string) string {
	if plain, err := url.PathUnescape(s); err == nil {
		return plain
	}
	return s
}

// CurrentUser returns who runs the command, as user@host.
func CurrentUser(a *cli.App) string {
	host, err := os.Hostname()
	if err != nil {
		host = "unknown"
	}
	return SSH(a).User + "@" + host
}
