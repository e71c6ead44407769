package create

import (
	"net/http"
	"slices"

	"github.com/spf13/cobra"

	"godwit/cmd/godwit/cli"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/place"
)

func (g *getCommand) addCookieFlags(cmd *cobra.Command) {
	cmd.Flags().StringVar(&g.spec.network.savedCookies, "save-cookies", "",
		"write all cookies to this `file` at the end; URLs are downloaded in order, each with the cookies of those before")
}

// withCookies runs the downloads of a command, and saves the cookies even if the downloads fail.
func (g *getCommand) withCookies(run func() error) error {
	file, cookies := g.spec.network.savedCookies, g.spec.network.cookies
	switch {
	case file == "":
		g.Revise = g.carryCookies
		return run()
	case len(g.Target.Servers) > 0:
		return cli.Usagef("--save-cookies does not work with --server, because a service does not return cookies")
	}
	g.InOrder = true
	err := run()
	if err == nil {
		return cookies.Save("--save-cookies", file)
	}
	if !cookies.Empty() { // a mistyped command must not empty the file
		if unsaved := cookies.Save("--save-cookies", file); unsaved != nil {
			g.App.Warn(unsaved.Error())
		}
	}
	return err
}

// carryCookies prepares the retry of a download that the server refused: it adds the cookies that
// other responses have set, and reports whether any are new. Concurrent downloads do not share
// cookies from the start, because a server may store the selected file in its session.
func (g *getCommand) carryCookies(want *pb.Transfer, failed *pb.Error) bool {
	hasLogin := slices.ContainsFunc(want.GetHeaders(), func(h *pb.Header) bool { return place.Header{Name: h.GetName()}.IsAuthorization() })
	if hasLogin || want.GetMethod() != "" && want.GetMethod() != http.MethodGet ||
		!slices.Contains([]string{"BAD_REQUEST", "UNAUTHORIZED", "FORBIDDEN"}, failed.GetWebErrorStatus()) {
		return false
	}
	headers, added := g.spec.network.cookies.AddReceived(want.GetHeaders(), want.GetSource().GetUrl())
	want.Headers = headers
	return added
}
