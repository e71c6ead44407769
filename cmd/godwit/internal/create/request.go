package create

import (
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"

	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/submit"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/content"
	"godwit/transfer/request"
)

// requestBuilder builds requests from the flags and a pair of operands.
type requestBuilder struct {
	*invocation
	submit.Packer
	connector *connector
}

// build returns the request that copies f in copy mode r. For folders, the result is a sync template. Single-file
// requests are completed by the downloader or uploader.
func (b *requestBuilder) build(r route, f *file) (t *pb.Transfer, err error) {
	t = proto.CloneOf(&b.transfer)
	t.Source = f.from.endpoint()
	t.Destination = f.to.endpoint()
	b.connector.limit(t.GetSource(), f.entry.Mirrors...)
	b.connector.limit(t.GetDestination())
	t.Priority = cli.Enum[pb.PriorityClass_Priority](pb.PriorityClass_Priority_value, b.priority)
	t.CostPolicy = cli.Enum[pb.CostClass_CostPolicy](pb.CostClass_CostPolicy_value, b.cost)
	t.LimitRate = b.limitRate.Bytes
	t.LimitRateSchedule = b.limitRate.Schedule
	t.StartTime = b.start.Message()
	b.totalRate.apply(t, b.flagSet)
	if b.flagSet.Changed("retries") {
		t.Retries = &b.retries
	}
	t.RetryFor = b.retryDuration()
	for _, url := range f.entry.Mirrors {
		t.Mirrors = append(t.Mirrors, &pb.Endpoint{Url: url})
	}
	if err := b.places.ApplyFlags(t.GetSource(), t.GetDestination()); err != nil {
		return nil, err
	}
	if err := b.connector.connectEnds(t, r, f); err != nil {
		return nil, err
	}
	if t.Labels, err = cli.ParseLabels(b.labels); err != nil {
		return nil, err
	}
	if t.ObjectHeaders, err = b.objectHeaders(); err != nil {
		return nil, err
	}
	if r == folders {
		return t, nil
	}

	if b.moves {
		t.RemoveSource = true
		t.StableFor = b.sync.GetStableFor()
		t.RemoteTime = f.to.Scheme().IsLocal() // keep the modification time, which would be lost with the source
	}
	t.Digest = b.digest.algorithm
	t.IfExists = existsPolicy(b.ifExists)
	if b.ifExists == "" && b.kind&(cpCmd|putCmd) != 0 { // scripts use an explicit "fail" as a lock
		t.KeepIdentical = new(true)
	}
	t.PartSize = int64(b.partSize)
	if t.Notifications, err = cli.ParseNotifications(b.notify); err != nil {
		return nil, err
	}
	if t.Webhook, err = b.hook(); err != nil {
		return nil, err
	}
	t.AttentionTtl = optionalDuration(cli.Duration(b.attentionTTL))
	switch {
	case b.resolver != "":
		t.Resolver = &pb.Webhook{Url: b.resolver}
	case b.resolverSecret != "":
		return nil, cli.Usagef("--resolver-secret-file requires --resolver")
	}
	if b.resolverSecret != "" {
		if t.Resolver.Secret, err = cli.ReadSecret("--resolver-secret-file", b.resolverSecret); err != nil {
			return nil, err
		}
	}
	return t, nil
}

// retryDuration returns how long the job keeps retrying, or nil to use the node's default.
func (inv *invocation) retryDuration() *durationpb.Duration {
	switch {
	case inv.flagSet.Changed("retry-for"):
		return durationpb.New(inv.retryFor)
	case inv.Detached() && inv.local() && !inv.flagSet.Changed("retries"):
		return durationpb.New(request.BackgroundRetryFor)
	}
	return nil
}

// objectHeaders returns the headers set by --s3-header and --storage-class.
func (b *requestBuilder) objectHeaders() ([]*pb.Header, error) {
	const name = request.StorageClassHeader
	headers, err := cli.ParseHeaders(b.s3Headers)
	switch {
	case err != nil || !b.flagSet.Changed("storage-class"):
		return headers, err
	case b.storageClass == "":
		return nil, cli.Usagef("--storage-class must not be empty")
	case slices.ContainsFunc(headers, func(h *pb.Header) bool { return strings.EqualFold(h.GetName(), name) }):
		return nil, cli.Usagef("cannot set the storage class with both --storage-class and --s3-header")
	}
	return append(headers, &pb.Header{Name: name, Value: strings.ToUpper(b.storageClass)}), nil
}

func existsPolicy(word string) pb.ExistsPolicy_IfExists {
	return cli.Enum[pb.ExistsPolicy_IfExists](pb.ExistsPolicy_IfExists_value, word)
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
		t.Checksums.Sha384 = &sum.Digits
	case "sha1":
		t.Checksums.Sha1 = &sum.Digits
	case "md5":
		t.Checksums.Md5 = &sum.Digits
	default:
		t.Checksums.Sha256 = sum.Digits
	}
	return nil
}

// listing returns a request that lists a source. The destination, which may be the zero operand, determines which flags
// apply to the source.
func (b *requestBuilder) listing(from, to operand, recursive bool) (*pb.ListEntriesRequest, error) {
	template, err := b.build(folders, &file{operands: &operands{from: from, to: to}})
	if err != nil {
		return nil, err
	}
	return &pb.ListEntriesRequest{
		Place:     template.GetSource(),
		Recursive: recursive,
		SortFirst: b.sync.GetSortFirst(),
		AnyIndex:  b.sync.GetAnyIndex(),
	}, nil
}
