package create

import (
	"os"

	"godwit/cmd/godwit/address"
	"godwit/cmd/godwit/cli"
	"godwit/cmd/godwit/submit"
	pb "godwit/protos/godwit/v1"
)

// continueFrom makes the download resume from the partial file that another program has left
// (--continue-from).
func (c *command) continueFrom(all []*file) error {
	switch {
	case c.partial == "":
		return nil
	case !c.local():
		return cli.Usagef("--continue-from names a file of this machine, which a server does not read; omit --server")
	case len(all) != 1 || c.input != "":
		return cli.Usagef("--continue-from applies to a single download")
	}
	info, err := os.Stat(c.partial)
	if err != nil {
		return cli.Unreadable("--continue-from", err)
	}
	if !info.Mode().IsRegular() {
		return cli.Usagef("--continue-from: %s is not a regular file", cli.Printable(c.partial))
	}
	if warning := submit.Gaps(c.partial); warning != "" {
		c.warn("%s", warning)
		return nil
	}
	folder, err := address.CurrentFolder()
	if err != nil {
		return err
	}
	url, err := folder.Resolve(c.partial, "")
	all[0].transfer.ContinueFrom = &pb.Endpoint{Url: url}
	return err
}
