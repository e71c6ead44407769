package create

import (
	"net/http"
	"slices"

	"godwit/cmd/godwit/internal/cli"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/place"
)

// withCookies calls run and then saves the cookies, even if run fails.
func (c *getCommand) withCookies(run func() error) error {
	file := c.savedCookies
	cookies := c.Target.Cookies
	switch {
	case file == "":
		if c.local() { // a service does not return cookies
			c.Revise = c.carryCookies
		}
		return run()
	case !c.local():
		return cli.Usagef("--save-cookies cannot be used with --server: the server does not return cookies")
	}
	c.InOrder = true
	err := run()
	if err == nil {
		return cookies.Save("--save-cookies", file)
	}
	if !cookies.Empty() { // a mistyped command must not empty the file
		if unsaved := cookies.Save("--save-cookies", file); unsaved != nil {
			c.App.Warn(unsaved.Error())
		}
	}
	return err
}

// carryCookies adds the cookies received by other downloads to a download that the server rejected, and reports whether
// any were new, in which case it is worth retrying. Cookies are not shared on the first attempt, because a server may
// track the requested file in its session.
func (c *getCommand) carryCookies(want *pb.Transfer) bool {
	hasLogin := slices.ContainsFunc(want.GetHeaders(), func(h *pb.Header) bool { return place.Header{Name: h.GetName()}.IsAuthorization() })
	isGET := want.GetMethod() == "" || want.GetMethod() == http.MethodGet
	if hasLogin || !isGET {
		return false
	}
	headers, added := c.Target.Cookies.AddReceived(want.GetHeaders(), want.GetSource().GetUrl())
	want.Headers = headers
	return added
}
