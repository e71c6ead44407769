package create

import (
	"io"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"

	"godwit/cmd/godwit/address"
	"godwit/cmd/godwit/cli"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/content"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// maxBody is the number of bytes read from a --body file. It is one more than the API accepts, so
// that the API rejects a larger file.
const maxBody = 1<<20 + 1

// specFlags are the flags of downloads and uploads.
type specFlags struct {
	// set has all flags of the command.
	set *pflag.FlagSet
	// plain has the values of the flags in plain.go.
	plain *pb.Transfer

	id                       string
	method                   string
	headers                  []string
	places                   address.Places
	network                  networkFlags
	checksum, digest         string
	priority, cost           string
	recoverable              []int32
	limitRate                cli.Rate
	totalRate                totalRate
	retries                  int32
	retriesGiven             bool
	labels                   []string
	notify                   []string
	resolver, resolverSecret string
	attentionTTL             time.Duration
	start                    cli.StartTime
}

// downloadFlags are the additional flags of a download.
type downloadFlags struct {
	specFlags
	body string
	// content is the content of the file that body names.
	content   []byte
	mirrors   []string
	ifExists  string
	s3Headers []string
}

func (f *downloadFlags) add(cmd *cobra.Command) {
	f.specFlags.add(cmd, "HTTP `method` (default GET, or POST with --body)")
	addIfExists(cmd, &f.ifExists, "what to do if the destination exists (default fail)")
	f.addOwn(cmd)
}

// addOwn adds the download flags that uploads do not share.
func (f *downloadFlags) addOwn(cmd *cobra.Command) {
	fs := cmd.Flags()
	fs.StringVar(&f.body, "body", "", "send this `file` as the request body: a path, - for standard input, or a file:// or s3:// URL on the node")
	fs.StringArrayVar(&f.mirrors, "mirror", nil, "another `URL` of the same file (repeatable)")
	fs.StringArrayVar(&f.s3Headers, "s3-header", nil, "store the S3 object with the header `'Name: value'`, such as 'x-amz-storage-class: GLACIER_IR' (repeatable)")
	addPlainFlags(fs, f.plain, plainDownloadFlags)
}

func addIfExists(cmd *cobra.Command, word *string, usage string) {
	cli.AddWord(cmd, word, "if-exists", "", usage, "fail", "overwrite", "skip")
}

func existsPolicy(word string) pb.ExistsPolicy_IfExists {
	return cli.Enum[pb.ExistsPolicy_IfExists](pb.ExistsPolicy_IfExists_value, word)
}

func (f *specFlags) add(cmd *cobra.Command, method string) {
	fs := cmd.Flags()
	f.set, f.plain = fs, &pb.Transfer{}
	fs.StringVar(&f.id, "id", "", "`ID` of the transfer (default: derived from source and destination)")
	fs.StringVarP(&f.method, "method", "X", "", method)
	fs.StringArrayVarP(&f.headers, "header", "H", nil, "add a request header `'Name: value'` (repeatable)")
	f.network.add(cmd)
	f.places.AddFlags(cmd)
	fs.StringVar(&f.checksum, "checksum", "", "expected checksum, as `sha256:HEX`; also sha512, sha384, sha1, md5")
	cli.AddWord(cmd, &f.digest, "digest", "", "compute and report this checksum of the file", "sha256")
	cli.AddWord(cmd, &f.priority, "priority", "", "priority in the queue", "low", "default", "high")
	cli.AddWord(cmd, &f.cost, "cost-policy", "", "which network links the transfer may use; unrestricted-only avoids metered links", "default", "unrestricted-only", "always")
	fs.Int32SliceVar(&f.recoverable, "recoverable", nil, "pause instead of failing on this HTTP `status` (repeatable)")
	fs.Lookup("recoverable").DefValue = "" // not "[]"
	fs.StringVar(&f.resolver, "resolver", "", "after a --recoverable status, request a new URL or headers from this `URL`")
	fs.StringVar(&f.resolverSecret, "resolver-secret-file", "", "`file` with the secret that signs requests to --resolver (default: a new secret)")
	cli.DurationVar(fs, &f.attentionTTL, "attention-ttl", 0, "how long a transfer paused by --recoverable waits before it fails (default 7d)")
	fs.Var(&f.limitRate, "limit-rate", "maximum bytes per second for each file, such as 10M, or a schedule")
	fs.Var(&f.totalRate, "total-rate", "maximum bytes per second for all files together, or a schedule")
	f.start.Add(fs)
	addPlainFlags(fs, f.plain, plainTransferFlags)
	fs.Int32Var(&f.retries, "retries", request.DefaultRetries, "maximum number of consecutive retries without progress")
	fs.StringArrayVar(&f.labels, "label", nil, "add the label `key=value` (repeatable)")
	fs.StringArrayVar(&f.notify, "notify", nil, "send a `message` when the transfer ends, as 'CHANNEL:SUCCESS|FAILURE', such as 'log:{id} is done|{id}: {error}' (repeatable)")
}

// build makes the request for one source and destination.
func (f *downloadFlags) build(source, destination *pb.Endpoint) (*pb.Transfer, error) {
	t := f.common()
	t.Source, t.Destination = source, destination
	if err := f.places.ApplyFlags(source, destination); err != nil {
		return nil, err
	}
	t.IfExists = existsPolicy(f.ifExists)
	for _, m := range f.mirrors {
		t.Mirrors = append(t.Mirrors, &pb.Endpoint{Url: m})
	}
	if err := f.fill(t); err != nil {
		return nil, err
	}
	f.fillBody(t)
	var err error
	if t.ObjectHeaders, err = cli.ParseHeaders(f.s3Headers); err != nil {
		return nil, err
	}
	return t, setID(t)
}

// common returns a transfer with the options that need no parsing.
func (f *specFlags) common() *pb.Transfer {
	t := &pb.Transfer{
		Id:         f.id,
		Method:     f.method,
		Digest:     f.digest,
		Priority:   cli.Enum[pb.PriorityClass_Priority](pb.PriorityClass_Priority_value, f.priority),
		CostPolicy: cli.Enum[pb.CostClass_CostPolicy](pb.CostClass_CostPolicy_value, f.cost),
		LimitRate:  f.limitRate.Bytes, LimitRateSchedule: f.limitRate.Schedule,
		StartTime: f.start.Message(),
	}
	proto.Merge(t, f.plain)
	f.totalRate.apply(t, f.set)
	t.RecoverableStatuses = f.recoverable
	if f.retriesGiven {
		t.Retries = &f.retries
	}
	return t
}

// fill adds the options that have to be parsed or read from files.
func (f *specFlags) fill(t *pb.Transfer) (err error) {
	if t.Headers, err = cli.ParseHeaders(f.headers); err != nil {
		return err
	}
	if err := f.network.apply(t); err != nil {
		return err
	}
	if t.Labels, err = cli.ParseLabels(f.labels); err != nil {
		return err
	}
	if t.Notifications, err = cli.ParseNotifications(f.notify); err != nil {
		return err
	}
	return f.fillAttention(t)
}

// loadBody reads the file of --body, once for all downloads.
func (f *downloadFlags) loadBody(stdin io.Reader) (err error) {
	if f.body != "" && !place.SchemeOf(f.body).IsStore() {
		f.content, err = cli.File{Flag: "--body", Name: f.body, Stdin: stdin}.Head(maxBody)
	}
	return err
}

func (f *downloadFlags) fillBody(t *pb.Transfer) {
	if f.body == "" {
		return
	}
	t.Body = f.content
	if place.SchemeOf(f.body).IsStore() {
		t.BodySource = &pb.Endpoint{Url: f.body}
	}
	if t.Method == "" {
		t.Method = "POST"
	}
}

func (f *specFlags) fillAttention(t *pb.Transfer) error {
	if f.attentionTTL != 0 {
		t.AttentionTtl = durationpb.New(f.attentionTTL)
	}
	if f.resolver == "" {
		if f.resolverSecret != "" {
			return cli.Usagef("--resolver-secret-file needs --resolver")
		}
		return nil
	}
	t.Resolver = &pb.Webhook{Url: f.resolver}
	if f.resolverSecret == "" {
		return nil
	}
	secret, err := cli.ReadSecret("--resolver-secret-file", f.resolverSecret)
	t.Resolver.Secret = secret
	return err
}

func declareChecksum(t *pb.Transfer, text string) error {
	if text == "" {
		return nil
	}
	sum, e := content.ReadChecksum(text)
	if e != nil {
		return e
	}
	if t.Checksums == nil {
		t.Checksums = &pb.Checksums{}
	}
	switch sum.Algorithm {
	case "sha512":
		t.Checksums.Sha512 = &sum.Digits
	case "sha384":
		// Set Digest too, so that a server that does not know the Sha384 field refuses the request.
		t.Checksums.Sha384, t.Digest = &sum.Digits, sum.Algorithm
	case "sha1":
		t.Checksums.Sha1 = &sum.Digits
	case "md5":
		t.Checksums.Md5 = &sum.Digits
	default:
		t.Checksums.Sha256 = sum.Digits
	}
	return nil
}

// setID derives the id from the normalized source and destination, so that a repeated command finds
// the same transfer. An id that is already set is kept.
func setID(t *pb.Transfer) error {
	source, e := place.ParseSource(t.GetSource().GetUrl(), "source")
	if e != nil {
		return e
	}
	destination, e := place.ParseStored(t.GetDestination().GetUrl(), "destination")
	if e != nil {
		return e
	}
	if t.GetId() == "" {
		t.Id = request.DeriveID(address.Identity(source.URL(), t.GetSource()), address.Identity(destination.URL(), t.GetDestination()))
	}
	return nil
}
