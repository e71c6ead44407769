package create

import (
	"os"

	"godwit/cmd/godwit/internal/address"
	"godwit/cmd/godwit/internal/cli"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/request"
)

// continueFrom implements --continue-from, which resumes a download from a partial file left by another program.
func (dl *downloader) continueFrom(all []*file) error {
	switch {
	case dl.partial == "":
		return nil
	case !dl.local():
		return cli.Usagef("--continue-from cannot be used with --server, which cannot read local files; omit --server")
	case len(all) != 1 || dl.input != "":
		return cli.Usagef("--continue-from requires a single download")
	}
	info, err := os.Stat(dl.partial)
	if err != nil {
		return cli.Unreadable("--continue-from", err)
	}
	if !info.Mode().IsRegular() {
		return cli.Usagef("--continue-from: %s is not a regular file", cli.Printable(dl.partial))
	}
	for _, suffix := range request.ControlSuffixes {
		if _, err := os.Lstat(dl.partial + suffix); err == nil {
			dl.warn("cannot resume %s: found control file %s, so the partial download may have gaps",
				cli.Printable(dl.partial), cli.Printable(dl.partial+suffix))
			return nil
		}
	}
	folder, err := address.CurrentFolder()
	if err != nil {
		return err
	}
	url, err := folder.Resolve(dl.partial, "")
	t := all[0].request.Message()
	t.ContinueFrom = &pb.Endpoint{Url: url}
	all[0].request = dl.requests.Pack(t)
	return err
}
