package remotes

import (
	"cmp"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"godwit/cmd/godwit/internal/address"
	"godwit/cmd/godwit/internal/cli"
	"godwit/internal/abspath"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/place"
	"godwit/transfer/remote"
)

// remoteFlags are the flags of remote create and remote set.
type remoteFlags struct {
	set *pflag.FlagSet

	url, user, secretFile, hostKey, caFile       string
	sftpMode                                     string
	endpoint, region, addressing, profile, payer string
	readOnly, unsigned                           bool
	limits                                       cli.HostLimits
}

// remoteFlagFields maps each flag to the remote field that it sets.
var remoteFlagFields = map[string]string{
	"url":             "url",
	"user":            "user",
	"secret-file":     "secret",
	"host-key":        "host_key",
	"sftp-mode":       "sftp_mode",
	"cacert":          "ca_certificates",
	"read-only":       "read_only",
	"endpoint":        "s3.endpoint",
	"region":          "s3.region",
	"addressing":      "s3.addressing",
	"profile":         "s3.profile",
	"no-sign-request": "s3.unsigned",
	"request-payer":   "s3.requester_pays",

	"host-connections": "host_limits.connections",
	"request-rate":     "host_limits.request_rate",
}

func (f *remoteFlags) add(cmd *cobra.Command) {
	fs := cmd.Flags()
	f.set = fs
	fs.StringVar(&f.secretFile, "secret-file", "", "read credentials from this `file`; - for standard input")
	fs.BoolVar(&f.readOnly, "read-only", false, "never write to the remote")
	fs.Var(&f.limits.Connections, "host-connections", "maximum number of connections to the remote across all jobs; 0 for no per-remote limit")
	fs.Var(&f.limits.RequestRate, "request-rate", "maximum requests per second to the remote across all jobs; 0 for no per-remote limit")
	fs.StringVar(&f.endpoint, "endpoint", "", "object store endpoint `URL` (default: from the AWS settings, or the provider default)")
	fs.StringVar(&f.region, "region", "", "`region` of the S3 server (default: automatic)")
	fs.StringVar(&f.profile, "profile", "", "use this AWS `profile` instead of a secret; cannot be used with --server")
	cli.AddWord(cmd, &f.addressing, "addressing", "", "S3 addressing style: bucket in the path or in the host name", "auto", "path", "virtual")
	fs.BoolVar(&f.unsigned, "no-sign-request", false, "access the object store anonymously")
	cli.AddWord(cmd, &f.payer, "request-payer", "", "who pays for requests to a bucket", "requester", "owner")
	fs.StringVar(&f.user, "user", "", "user, storage account or project `name` (default: from the URL or the secret file)")
	fs.StringVar(&f.hostKey, "host-key", "", "expected `fingerprint` of the SFTP host key, SHA256:… (default: from known_hosts)")
	cli.AddWord(cmd, &f.sftpMode, "sftp-mode", "", "whether the SFTP server keeps or deletes files after they are read", place.SFTPModeWords...)
	fs.StringVar(&f.caFile, "cacert", "", "also trust the CA certificates in this PEM `file`")
}

// remote builds a remote from the flags, taking its name from current. If the flags do not set a URL or user, those of
// current are used to parse the secret.
func (f *remoteFlags) remote(a *cli.App, current *pb.Remote) (r *pb.Remote, err error) {
	r = &pb.Remote{
		Name:       current.GetName(),
		ReadOnly:   f.readOnly,
		User:       f.user,
		HostKey:    f.hostKey,
		SftpMode:   f.sftpMode,
		HostLimits: f.limits.Message(),
		S3: &pb.S3Settings{
			Endpoint:      f.endpoint,
			Region:        f.region,
			Addressing:    f.addressing,
			Profile:       f.profile,
			Unsigned:      f.unsigned,
			RequesterPays: f.payer == "requester",
		},
	}
	if f.url != "" {
		if err := setURL(r, f.url); err != nil {
			return nil, err
		}
	}
	if r.CaCertificates, err = cli.ReadAuthorities("--cacert", f.caFile); err != nil || f.secretFile == "" {
		return r, err
	}
	text, err := readSettingFile("--secret-file", f.secretFile, a.Stdin)
	if err != nil {
		return nil, err
	}
	user := r.GetUser()
	if !f.set.Changed("user") {
		user = cmp.Or(user, current.GetUser())
	}
	r.User, r.Secret, err = parseSecret(text, place.SchemeOf(cmp.Or(r.GetUrl(), current.GetUrl())), user)
	return r, err
}

// changedFields returns the fields set on the command line. The user field may also be set implicitly, as part of a URL
// or secret.
func (f *remoteFlags) changedFields(r *pb.Remote) (fields []string) {
	f.set.Visit(func(flag *pflag.Flag) {
		if field := remoteFlagFields[flag.Name]; field != "" {
			fields = append(fields, field)
		}
	})
	if r.GetUser() != "" || r.GetSecret().GetToken() != "" {
		fields = append(fields, "user")
	}
	if r.GetSecret() != nil {
		fields = append(fields, "secret")
	}
	return slices.Compact(slices.Sorted(slices.Values(fields)))
}

// setURL sets a remote's root to a URL or local path, and extracts any credentials from the URL.
func setURL(r *pb.Remote, at string) error {
	url, userinfo := place.CutLogin(address.Complete(at))
	if _, _, short := remote.Cut(url); short {
		return cli.Usagef("expected a URL or local path, not another remote; prefix the path with ./ if it contains a colon")
	}
	if !strings.Contains(url, "://") {
		path, err := abspath.Of(url)
		if err != nil {
			return cli.Unreadable("URL", err)
		}
		url = place.FileURL(path)
	}
	user, password, _ := strings.Cut(userinfo, ":")
	r.User = cmp.Or(r.GetUser(), user)
	r.Url = url
	if password != "" {
		r.Secret = &pb.RemoteSecret{Password: password}
	}
	return nil
}

// maxSettingFile is the size limit in bytes for secret files and rclone configurations.
const maxSettingFile = 4 << 20

// readSettingFile reads a text file in any encoding; the name "-" means standard input.
func readSettingFile(flag, name string, stdin io.Reader) (string, error) {
	return cli.File{Flag: flag, Name: name, Stdin: stdin, MaxSize: maxSettingFile}.Text()
}

// parseSecret parses the text of a secret file for a remote with the given scheme. user is the user
// name, if it is known. Errors never quote the text.
func parseSecret(text string, scheme place.Scheme, user string) (string, *pb.RemoteSecret, error) {
	if scheme.HasProvider() { // the node validates the format
		if text = strings.TrimSpace(text); text == "" {
			return "", nil, cli.Usagef("--secret-file: file is empty")
		}
		return user, &pb.RemoteSecret{Credentials: text}, nil
	}
	if strings.Contains(text, "-----BEGIN ") {
		return user, &pb.RemoteSecret{PrivateKey: text}, checkPrivateKey(text)
	}
	lines := slices.DeleteFunc(strings.Split(text, "\n"), func(line string) bool { return strings.TrimSpace(line) == "" })
	if scheme.HasBuckets() {
		if secret := parseAccessKeys(lines); secret != nil {
			return user, secret, nil
		}
	}
	line := strings.Join(lines, "\n")
	before, after, hasColon := strings.Cut(line, ":")
	token, isToken := strings.CutPrefix(line, "Bearer ")
	fitsUser := user == "" || user == before
	switch {
	case len(lines) > 1 && scheme.HasBuckets():
		return "", nil, cli.Usagef("--secret-file: expected a single KEY_ID:SECRET line, " +
			`or a single key under the columns "Access key ID" and "Secret access key"`)
	case len(lines) != 1:
		return "", nil, cli.Usagef("--secret-file: expected a single line or a private key")
	case scheme.HasBuckets() && !hasColon:
		return "", nil, cli.Usagef("--secret-file: expected KEY_ID:SECRET for S3")
	case scheme.HasBuckets():
		key, session, _ := strings.Cut(strings.TrimSpace(after), ":")
		return user, &pb.RemoteSecret{
			AccessKeyId:     strings.TrimSpace(before),
			SecretAccessKey: key,
			SessionToken:    session,
		}, nil
	case isToken && scheme.OverHTTP():
		return "", &pb.RemoteSecret{Token: strings.TrimSpace(token)}, nil
	case hasColon && fitsUser:
		return before, &pb.RemoteSecret{Password: after}, nil
	}
	return user, &pb.RemoteSecret{Password: line}, nil
}
