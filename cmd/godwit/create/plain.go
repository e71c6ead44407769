package create

import (
	"github.com/spf13/pflag"

	pb "godwit/protos/godwit/v1"
)

// plainFlag is a flag whose value goes into a field of the transfer as it is.
type plainFlag struct {
	name, usage string
	// field returns a *bool, *string or *int32.
	field func(t *pb.Transfer) any
	// scope has the conditions under which the flag has an effect; see flagScopes.
	scope []condition
}

// ignoreSizeFlag is also a flag of sync.
var ignoreSizeFlag = plainFlag{
	"ignore-size", "accept a source that grows while it is read, such as a log; a download cannot resume", func(t *pb.Transfer) any { return &t.IgnoreSize }, nil,
}

// plainTransferFlags belong to downloads and uploads, plainDownloadFlags to downloads alone.
var (
	plainTransferFlags = []plainFlag{
		{"group", "add the transfer to the group with this `name`, which is created if needed", func(t *pb.Transfer) any { return &t.Group }, nil},
		{"completion-group", "add the transfer to the completion group with this `ID`, which must exist and not be enabled yet", func(t *pb.Transfer) any { return &t.CompletionGroup }, nil},
		{"while-attached", "run only while a client watches the transfer; see 'godwit transfer watch'", func(t *pb.Transfer) any { return &t.WhileAttached }, nil},
		{"connections", "maximum number of connections (default automatic)", func(t *pb.Transfer) any { return &t.Connections }, nil},
		ignoreSizeFlag,
	}
	plainDownloadFlags = []plainFlag{
		{"remote-time", "set the file's modification time to that on the server", func(t *pb.Transfer) any { return &t.RemoteTime }, []condition{notStdout, toFile}},
		{"random-access", "download the ranges that readers request first; see 'godwit transfer open'", func(t *pb.Transfer) any { return &t.RandomAccess }, nil},
		{"no-share", "download from the source even if another transfer downloads the same URL", func(t *pb.Transfer) any { return &t.NoShare }, nil},
	}
)

func init() {
	for _, flags := range [][]plainFlag{plainTransferFlags, plainDownloadFlags} {
		for _, f := range flags {
			flagScopes[f.name] = f.scope
		}
	}
}

// addPlainFlags defines flags that set the fields of t.
func addPlainFlags(fs *pflag.FlagSet, t *pb.Transfer, flags []plainFlag) {
	for _, f := range flags {
		switch field := f.field(t).(type) {
		case *bool:
			fs.BoolVar(field, f.name, false, f.usage)
		case *string:
			fs.StringVar(field, f.name, "", f.usage)
		case *int32:
			fs.Int32Var(field, f.name, 0, f.usage)
		default:
			panic("no flag for the type of --" + f.name)
		}
	}
}
