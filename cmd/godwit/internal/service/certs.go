package service

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"godwit/cmd/godwit/internal/cli"
	"godwit/node/config"
	"godwit/node/secret"
)

// NewCerts returns the "certs" command, which creates a cluster's certificates and keys.
func NewCerts(a *cli.App) *cobra.Command {
	return a.Group("certs", "Create TLS certificates and keys for a small cluster",
		`  godwit certs init certs
  godwit certs node certs n1=10.0.0.1 n2=10.0.0.2 n3=10.0.0.3
  godwit certs client certs alice`,
		newCertsInit(a), newCertsNode(a), newCertsClient(a),
	)
}

func newCertsInit(a *cli.App) *cobra.Command {
	var keep bool
	cmd := &cobra.Command{
		Use:   "init DIR",
		Short: "Create a CA, the shared cluster keys and an API token",
		Long: `Create a CA (valid for 10 years), the shared cluster keys and an API token in the folder
DIR. Existing files are never overwritten.

Anyone with this folder can join the cluster and read its secrets. Store it on a machine that
does not run a node, and back it up.`,
		Example: `  godwit certs init certs`,
		Args:    cli.Arguments(1, 1),
		RunE: func(_ *cobra.Command, args []string) error {
			made, err := secret.InitAuthority(args[0])
			if keep && errors.Is(err, fs.ErrExist) {
				if err := secret.CheckAuthority(args[0]); err != nil {
					return &cli.Error{
						Code:    cli.CodeUnreadable,
						Message: err.Error(),
						Advice:  "The folder is incomplete: restore the missing files, or rename the folder.",
						Err:     err,
					}
				}
				return printBundles(a, nil, []string{args[0] + " is already initialized"})
			}
			if err != nil {
				return certsError(err)
			}
			next := []string{"Next, for each node: " + cli.QuoteAll([]string{"godwit", "certs", "node", args[0], "NAME=HOST"})}
			return printBundles(a, []secret.Bundle{made}, next)
		},
	}
	cmd.Flags().BoolVar(&keep, "keep", false, "succeed without changes if the folder is already initialized")
	a.AddOutput(cmd)
	return cmd
}

func newCertsNode(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "node DIR NAME[=HOST,…] …",
		Short: "Create a folder for each node, with its certificate and the shared keys",
		Long: `Create a folder DIR/NAME for each node, with the shared keys and a certificate that is valid for 2
years and signed by the CA from 'godwit certs init DIR'. Each HOST is a DNS name or an address at
which nodes and clients reach the node; the default is NAME. Loopback addresses are always included.

The token and keys are copied from DIR. If you change them on the nodes, update DIR too.

To renew a certificate, rename the node's folder, run this command again, copy node.pem and node.key
to the node and send the node SIGHUP.`,
		Example: `  godwit certs node certs n1=10.0.0.1,n1.example.com n2=10.0.0.2 n3=10.0.0.3
  godwit certs node certs n1 n2 n3`,
		Args: cli.Arguments(2, -1),
		RunE: func(_ *cobra.Command, args []string) error {
			for _, path := range secret.ChangedCopies(args[0]) {
				original := filepath.Join(args[0], filepath.Base(path))
				a.Warn(fmt.Sprintf("%s is newer than %s, which is copied to new nodes; if the original is obsolete, replace it and the new copies", path, original))
			}
			var all []secret.Bundle
			for _, arg := range args[1:] {
				name, list, hasHosts := strings.Cut(arg, "=")
				var hosts []string
				if list != "" {
					hosts = strings.Split(list, ",")
				} else if hasHosts {
					return cli.Usagef("%q: missing host after '='", arg)
				}
				made, err := secret.IssueNode(args[0], name, hosts)
				if err != nil {
					return errors.Join(printBundles(a, all, nil), certsError(err))
				}
				all = append(all, made)
			}
			return printBundles(a, all, serveCommands(all))
		},
	}
	a.AddOutput(cmd)
	return cmd
}

func newCertsClient(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "client DIR NAME",
		Short: "Create a folder with a client certificate and the API token",
		Long: `Create a folder DIR/NAME with the API token and a client certificate that is valid for 2 years and
signed by the CA from 'godwit certs init DIR'. Nodes with --tls-ca reject clients without such a
certificate.`,
		Example: `  godwit certs client certs alice`,
		Args:    cli.Arguments(2, 2),
		RunE: func(_ *cobra.Command, args []string) error {
			made, err := secret.IssueClient(args[0], args[1])
			if err != nil {
				return certsError(err)
			}
			example := cli.QuoteAll([]string{"godwit", "node", "ls", "--server", "https://HOST:7480", "--keys-dir", made.Folder})
			return printBundles(a, []secret.Bundle{made}, []string{"To use the certificate:", "  " + example})
		},
	}
	a.AddOutput(cmd)
	return cmd
}

// serveCommands returns the commands that start the nodes.
func serveCommands(all []secret.Bundle) []string {
	_, port, _ := net.SplitHostPort(config.DefaultAPIAddr)
	lines := []string{"Copy each folder to its node, readable only by the user that runs godwit. Then start the nodes, adding --state-store:"}
	for _, m := range all {
		lines = append(lines, "  "+cli.QuoteAll([]string{
			"godwit", "serve", "--name", m.Name, "--advertise", m.Hosts[0],
			"--api-addr", net.JoinHostPort("0.0.0.0", port), "--keys-dir", m.Folder,
		}))
	}
	return lines
}

// certsError attaches an error code to err.
func certsError(err error) error {
	e := &cli.Error{Code: cli.CodeUnwritable, Message: err.Error(), Err: err}
	switch {
	case errors.Is(err, secret.ErrInvalidName):
		return cli.Usagef("%s", err)
	case errors.Is(err, fs.ErrExist):
		e.Code = cli.CodeFileExists
		e.Advice = "Move the existing file, or choose a different name."
	case errors.Is(err, secret.ErrAuthority) && errors.Is(err, fs.ErrNotExist):
		e.Code = cli.CodeUnreadable
		e.Advice = "Create a CA with 'godwit certs init DIR'."
	case errors.Is(err, secret.ErrAuthority):
		e.Code = cli.CodeUnreadable
	}
	return e
}

// printBundles prints the created files and, in table format, the next steps.
func printBundles(a *cli.App, all []secret.Bundle, next []string) error {
	return a.Print(map[string][]secret.Bundle{"made": all}, func(w io.Writer) {
		for _, m := range all {
			writeBundle(w, m)
		}
		for _, line := range next {
			fmt.Fprintln(w, cli.Printable(line))
		}
	})
}

func writeBundle(w io.Writer, m secret.Bundle) {
	whose := ""
	if len(m.Hosts) > 0 {
		whose = " for " + strings.Join(m.Hosts, ", ")
	}
	fmt.Fprintf(w, "%s%s, valid until %s\n", cli.Printable(m.Folder), cli.Printable(whose), m.NotAfter.UTC().Format(time.DateOnly))
	tb := &cli.TextTable{}
	for _, f := range m.Files {
		tb.Add("", f.Name, f.Description)
	}
	tb.Print(w)
}
