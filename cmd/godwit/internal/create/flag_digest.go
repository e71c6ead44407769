package create

import (
	"errors"
	"slices"

	"godwit/internal/lazyregexp"
	"godwit/transfer/place"
)

// digestLogin is the value that --digest takes when no algorithm is given.
const digestLogin = "login"

// digestFlag implements --digest, which has two meanings. Without a value it selects Digest authentication, as in curl.
// With an algorithm it requests the file's checksum. A command may use both.
type digestFlag struct {
	login     bool
	algorithm string
}

func (d *digestFlag) String() string { return d.algorithm }

func (d *digestFlag) Type() string { return "sha256" }

func (d *digestFlag) Set(s string) error {
	switch s {
	case digestLogin:
		d.login = true
	case "sha256":
		d.algorithm = s
	default:
		return errors.New("must be one of sha256")
	}
	return nil
}

// digestApplies is the condition under which --digest has an effect, whether it selects Digest authentication or a
// checksum.
var digestApplies = condition{
	holds: func(u use) bool {
		if u.flags.Lookup("digest").Value.String() == "" {
			return u.uses(place.Scheme.OverHTTP)
		}
		return !u.stdout && !u.folder
	},
	otherwise: "here: Digest authentication requires an http:// or https:// URL, and a checksum requires saving a single file",
}

// algorithmName matches anything that looks like a --digest algorithm, whether or not it is supported.
var algorithmName = lazyregexp.New(`^(?i:(md|sha|crc|blake|xxh)-?[0-9][0-9a-z-]*)?$`)

// JoinDigest rewrites "--digest ALGORITHM" in args as "--digest=ALGORITHM", because the flag parser accepts an optional
// value only after "=".
func JoinDigest(args []string) []string {
	args = slices.Clone(args)
	for i := 0; i+1 < len(args) && args[i] != "--"; i++ {
		if args[i] == "--digest" && algorithmName().MatchString(args[i+1]) {
			args = slices.Replace(args, i, i+2, "--digest="+args[i+1])
		}
	}
	return args
}
