package cli

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// commandGroups are the groups of the top-level commands.
var commandGroups = helpGroups{
	{"Move files", "get put cp sync ls"},
	{"Manage transfers", "transfer remote group completion task warm"},
	{"Run a service", "serve health node link doctor state certs demo"},
	{"Share a service among teams", "namespace token binding whoami"},
	{"Other commands", ""},
}

// helpLayout is how the flags of a command are shown.
type helpLayout struct {
	groups helpGroups
	// common lists the flags of the short page. If it is empty, all but rareFlags are shown.
	common string
}

// layouts holds the layouts of the commands with many flags. All other commands use defaultLayout.
var layouts = map[string]helpLayout{
	"get": {transferGroups, "out directory-prefix input-file recursive if-exists if-newer continue checksum checksum-file " +
		"user header limit-rate total-rate quiet output server detach"},
	"put":         {transferGroups, "input-file if-exists protocol form checksum user header key limit-rate total-rate quiet output server detach"},
	"cp":          {transferGroups, "if-exists if-newer checksum user source-user dest-user header limit-rate total-rate quiet output server detach"},
	"sync":        {syncGroups, "include exclude delete dry-run server"},
	"sync create": {syncGroups, "every cron replace include exclude delete max-delete webhook exec limit-rate server"},
	"ls":          {transferGroups, "recursive user header key no-sign-request output server"},
	"serve":       {nodeGroups, "config data-dir file-root state-store api-addr api-token-file tls-cert tls-key name join advertise slots limit-rate egress-allow"},
	"doctor":      {nodeGroups, "config data-dir file-root state-store bucket output"},
}

var defaultLayout = helpLayout{groups: helpGroups{{"Flags", ""}, outputGroup, serviceGroup}}

// rareFlags are left off the short page of a command with the default layout.
const rareFlags = "data-dir log-level tls-ca tls-cert tls-key version"

var (
	outputGroup  = helpGroup{"Output", "quiet no-progress output"}
	serviceGroup = helpGroup{"godwit service", "server detach namespace api-token-file tls-ca tls-cert tls-key data-dir log-level"}
	loginGroup   = helpGroup{
		"Login and TLS",
		"user header load-cookies cacert cert key host-key insecure-tls *netrc* *cookie* *auth* *ssh* *pass* *known-hosts* *identity* *tls* *cert* *pubkey*",
	}
	networkGroup = helpGroup{
		"Network",
		"limit-rate *-rate connections retries timeout first-byte-timeout proxy no-proxy proxy-insecure " +
			"*proxy* *timeout* *retry* *redir* *resolve* *connect* ftp* http* ipv* *agent* referer compressed",
	}
	endsGroup = helpGroup{"Source or destination only", "source-* dest-*"}
	s3Group   = helpGroup{"S3", "source-endpoint-url source-profile no-sign-request request-payer s3-*"}
)

var transferGroups = helpGroups{
	{"Files", "out directory-prefix content-disposition input-file base recursive after sort-first mirror if-exists if-newer continue continue-from remote-time inplace *name*"},
	{"Verification", "checksum checksum-file digest digest-headers *checksum* ignore-*"},
	{"Upload", "protocol form form-related presigned part-size idempotency-key repeat-unsafe expect allow-upload-host"},
	endsGroup, loginGroup, networkGroup,
	{"HTTP request", "method body recoverable resolver resolver-secret-file attention-ttl"},
	s3Group,
	{"Scheduling", "id label priority start-at not-before no-start group completion-group cost-policy while-attached random-access no-share notify"},
	outputGroup, serviceGroup,
	{"Accepted as in curl", "location fail silent show-error"},
	{"Other flags", ""},
}

var syncGroups = helpGroups{
	{"Schedule", "every cron replace"},
	{"Selection", "include exclude exclude-from files-from min-size max-size min-age max-age"},
	{"Changes", "delete dry-run max-delete backup-dir compare if-exists links perms checksum-file ignore-*"},
	{"After each run", "webhook webhook-* exec notify"},
	endsGroup, loginGroup, networkGroup, s3Group, outputGroup, serviceGroup,
	{"Other flags", ""},
}

var nodeGroups = helpGroups{
	{"Storage", "config data-dir file-root state-store bucket secrets-key-file retention"},
	{"API", "api-addr api-token-file tls-cert tls-key tls-ca insecure no-ui api-* tls-* oidc* audit* *token*"},
	{"Cluster", "name join advertise remote-addr gossip-addr gossip-*"},
	{"Limits", "slots limit-rate egress-allow memory-budget min-* max-*"},
	{"Outgoing connections", "proxy no-proxy known-hosts *proxy* *ssh*"},
	{"Output", "output log-*"},
	{"Other flags", ""},
}

func layoutOf(cmd *cobra.Command) helpLayout {
	if l, ok := layouts[strings.TrimPrefix(cmd.CommandPath(), cmd.Root().Name()+" ")]; ok {
		return l
	}
	return defaultLayout
}

func (l helpLayout) isCommon(f *pflag.Flag) bool {
	if l.common == "" {
		return !slices.Contains(strings.Fields(rareFlags), f.Name)
	}
	return slices.Contains(strings.Fields(l.common), f.Name)
}
