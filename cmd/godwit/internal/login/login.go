// Package login looks up server credentials in URLs, flags, ~/.netrc, cookie files,
// and the user's SSH keys and configuration.
package login

import (
	"os"
	"slices"
	"strings"

	"godwit/cmd/godwit/internal/cli"
	"godwit/node"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/place"
)

// Add appends an Authorization header for login, unless login is empty or headers already contains one.
func Add(headers []*pb.Header, login string) []*pb.Header {
	authorized := slices.ContainsFunc(headers, func(h *pb.Header) bool { return strings.EqualFold(h.GetName(), "Authorization") })
	if login == "" || authorized {
		return headers
	}
	h := place.LoginHeader(login)
	return append(headers, &pb.Header{Name: h.Name, Value: h.Value})
}

// CurrentUser returns the current user as user@host.
func CurrentUser(a *cli.App) string {
	host, err := os.Hostname()
	if err != nil {
		host = "unknown"
	}
	return node.UserSSH(a.Lookup).User + "@" + host
}
