package login

import (
	"cmp"
	"strings"

	"golang.org/x/net/http/httpproxy"

	pb "godwit/protos/godwit/v1"
)

// ReadProxyVariables fills n from the standard proxy environment variables, in lower or upper case.
func ReadProxyVariables(n *pb.Network, lookup func(string) (string, bool)) {
	env := httpproxy.FromEnvironment()
	if env.CGI {
		env.HTTPProxy = "" // under CGI, a request header can set HTTP_PROXY
	}
	variable := func(name string) string {
		lower, _ := lookup(name)
		upper, _ := lookup(strings.ToUpper(name))
		return cmp.Or(lower, upper)
	}
	all := variable("all_proxy")
	if n.GetProxy() == "" {
		n.HttpProxy = cmp.Or(env.HTTPProxy, all)
		n.HttpsProxy = cmp.Or(env.HTTPSProxy, all)
		n.FtpProxy = cmp.Or(variable("ftp_proxy"), all)
		n.SftpProxy = cmp.Or(variable("sftp_proxy"), all)
	}
	if cmp.Or(n.GetProxy(), n.GetHttpProxy(), n.GetHttpsProxy(), n.GetFtpProxy(), n.GetSftpProxy()) != "" {
		n.NoProxy = cmp.Or(n.GetNoProxy(), env.NoProxy)
	}
}
