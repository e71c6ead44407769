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
	if login == "" {
		return headers
	}
	return addFirstLogin(headers, place.LoginHeader(login))
}

// AddFromNetrc is like [Add], for a login that the user did not ask to send; see [place.DeferredLoginHeader].
func AddFromNetrc(headers []*pb.Header, login string) []*pb.Header {
	if login == "" {
		return headers
	}
	return addFirstLogin(headers, place.DeferredLoginHeader(login))
}

func addFirstLogin(headers []*pb.Header, login place.Header) []*pb.Header {
	if slices.ContainsFunc(headers, func(h *pb.Header) bool { return strings.EqualFold(h.GetName(), login.Name) }) {
		return headers
	}
	return append(headers, &pb.Header{Name: login.Name, Value: login.Value})
}

// CurrentUser returns the current user as user@host.
func CurrentUser(a *cli.App) string {
	host, err := os.Hostname()
	if err != nil {
		host = "unknown"
	}
	return node.UserSSH(a.Lookup).User + "@" + host
}
