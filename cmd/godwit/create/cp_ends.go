package create

import (
	"cmp"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"godwit/cmd/godwit/cli"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/place"
)

// endFlags are the login, the headers and the network options for one end of a copy, that is, its
// source or its destination.
type endFlags struct {
	// prefix is the prefix of the flag names. noun is the word for this end in messages.
	prefix, noun string
	// names are the names of the flags.
	names   []string
	headers []string
	own     networkFlags
}

func (f *endFlags) add(cmd *cobra.Command, prefix, noun string) {
	f.prefix, f.noun = prefix+"-", noun
	usage := func(flag, value string) string {
		return strings.TrimSpace("--" + flag + " " + value + " for the " + noun + " only")
	}
	f.names = flagsAddedBy(cmd, func(cmd *cobra.Command) {
		fs := cmd.Flags()
		fs.StringVar(&f.own.user, f.prefix+"user", "", usage("user", "`USER:PASSWORD`"))
		fs.StringArrayVar(&f.headers, f.prefix+"header", nil, usage("header", "`'Name: value'`")+" (repeatable)")
		fs.StringVar(&f.own.proxy, f.prefix+"proxy", "", usage("proxy", "`URL`"))
		fs.StringVar(&f.own.caFile, f.prefix+"cacert", "", usage("cacert", "`file`"))
		fs.StringVar(&f.own.certFile, f.prefix+"cert", "", usage("cert", "`file`"))
		fs.StringVar(&f.own.keyFile, f.prefix+"key", "", usage("key", "`file`"))
		fs.StringVar(&f.own.hostKey, f.prefix+"host-key", "", usage("host-key", "`fingerprint`"))
		fs.BoolVar(&f.own.insecure, f.prefix+"insecure-tls", false, "--insecure-tls for the "+noun+" only")
	})
}

// check refuses flags that would have no effect on the end.
func (f *endFlags) check(given *pflag.FlagSet, end *pb.Endpoint) error {
	scheme := place.SchemeOf(end.GetUrl())
	for _, name := range f.names {
		switch {
		case !given.Changed(name):
		case !scheme.HasHost():
			return cli.Usagef("--%s needs a %s on a server", name, f.noun)
		case name == f.prefix+"host-key" && !scheme.SSH:
			return cli.Usagef("--%s needs a %s on an SFTP server", name, f.noun)
		}
	}
	return nil
}

// over returns the shared options, overridden by the options for this end.
func (f *endFlags) over(shared networkFlags) networkFlags {
	n, own := shared, &f.own
	n.user, n.proxy = cmp.Or(own.user, n.user), cmp.Or(own.proxy, n.proxy)
	n.caFile, n.hostKey = cmp.Or(own.caFile, n.caFile), cmp.Or(own.hostKey, n.hostKey)
	n.insecure = n.insecure || own.insecure
	if own.certFile != "" || own.keyFile != "" {
		n.certFile, n.keyFile = own.certFile, own.keyFile
	}
	return n
}

// withKeyFor returns the options for an end, omitting the key if it is of the wrong kind for that
// end. A key with an X.509 certificate is for TLS, and any other key is for SSH.
func (f networkFlags) withKeyFor(end *pb.Endpoint) networkFlags {
	if place.SchemeOf(end.GetUrl()).SSH != f.hasSSHKey() {
		f.certFile, f.keyFile = "", ""
	}
	return f
}

// serverSource has the options for the source of a copy between two servers.
type serverSource struct {
	network networkFlags
	headers []string
}

// apply gives each end of an upload its own headers and network settings. The settings of the
// transfer itself apply to the destination.
func (s *serverSource) apply(t *pb.Transfer) (err error) {
	download := &pb.Transfer{Source: t.GetSource()}
	if download.Headers, err = cli.ParseHeaders(s.headers); err != nil {
		return err
	}
	if err := s.network.apply(download); err != nil {
		return err
	}
	t.Source.Headers, t.Source.Network = download.GetHeaders(), download.GetNetwork()
	t.Destination.Headers, t.Destination.Network = t.GetHeaders(), t.GetNetwork()
	t.Headers, t.Network = nil, nil
	return nil
}
