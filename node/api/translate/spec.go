package translate

import (
	"cmp"

	"google.golang.org/protobuf/reflect/protoreflect"

	"godwit/internal/network"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/link"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// outputOnly lists the transfer fields that only the server may set. The fields set by [fillShown] are ignored instead
// of rejected, because a client that resubmits a transfer need only clear these.
var outputOnly = []protoreflect.Name{
	"status", "pause_reasons", "progress", "owner", "attempts", "response", "error",
	"create_time", "update_time", "etag", "skipped", "retry_time", "wait_reason", "finish_time", "source_user_key",
	"created_by", "canceled_by", "cancel_reason", "attempt_history", "acknowledge_time", "attention_deadline", "warnings",
	"namespace",
}

// ToSpec converts a requested transfer. It rejects only input that a Spec cannot represent; request.Normalize validates
// the values.
func ToSpec(m *pb.Transfer) (request.Spec, *errcode.Error) {
	var spec request.Spec
	if e := ReadSpec(&spec, m); e != nil {
		return request.Spec{}, e
	}
	return spec, nil
}

// ReadSpec is like [ToSpec], but overwrites spec to avoid a 2 KiB copy.
func ReadSpec(spec *request.Spec, m *pb.Transfer) *errcode.Error {
	if m == nil {
		return Missing("transfer")
	}
	if e := expressible(m); e != nil {
		return e
	}
	*spec = request.Spec{
		ID:            m.GetId(),
		Direction:     directionOf(m),
		Source:        place.EndAt(m.GetSource().GetUrl()),
		Destination:   place.EndAt(m.GetDestination().GetUrl()),
		ObjectHeaders: ToHeaders(m.GetObjectHeaders()),
		Body:          m.GetBody(),
		SHA256:        m.GetChecksums().GetSha256(),
		Declared:      toDeclared(m.GetChecksums()),
		WantSHA256:    m.GetDigest() != "",
		Size:          content.UnknownSize,
		Retries:       request.DefaultRetries,
		Resolver:      request.Webhook{URL: m.GetResolver().GetUrl(), Secret: m.GetResolver().GetSecret()},
		BodySource:    place.Of(m.GetBodySource().GetUrl()),
		ContinueFrom:  place.Of(m.GetContinueFrom().GetUrl()),
		Outgoing:      toOutgoing(m.GetUpload()),
		Stream:        m.GetUpload().GetStream(),
		ListID:        m.GetListId(),
	}
	transferFields.Decode(spec, m)
	spec.CreatedByUser = "" // output only, but a client may leave it in a copy
	spec.IfExists = cmp.Or(spec.IfExists, request.IfExistsFail)
	spec.Priority = cmp.Or(spec.Priority, request.PriorityDefault)
	spec.Cost = cmp.Or(spec.Cost, request.CostDefault)
	if m.ExpectedSize != nil {
		spec.Size = m.GetExpectedSize()
	}
	if m.Retries != nil {
		spec.Retries = int(m.GetRetries())
	}
	for _, mirror := range m.GetMirrors() {
		spec.Mirrors = append(spec.Mirrors, place.Of(mirror.GetUrl()))
	}
	return readEnds(m, spec)
}

// expressible returns an error if m sets output-only or unsupported fields, because silently ignoring them would
// mislead the caller.
func expressible(m *pb.Transfer) *errcode.Error {
	if e := refuseOutputOnly(m, "transfer", outputOnly...); e != nil {
		return e
	}
	switch {
	case m.GetChecksums().GetCrc64Nvme() != "":
		return unsupported("checksums.crc64nvme", "expected checksum must be SHA-256, SHA-512, SHA-384, SHA-1 or MD5")
	case ofTasksOnly(m.GetResolver()):
		return unsupported("resolver", "resolver supports only the url and secret fields")
	case m.GetDigest() != "" && m.GetDigest() != "sha256" && (m.GetDigest() != "sha384" || m.GetChecksums().GetSha384() == ""):
		return &errcode.Error{Code: errcode.Checksum, Field: "transfer.digest", Message: "unsupported digest: expected sha256"}
	}
	if e := link.CheckSchedule(m.GetLimitRateSchedule()); e != nil {
		return WithField(e, "transfer.")
	}
	return cmp.Or(expressibleUpload(m), knownWords(m), checkTotalRate(m), refuseHiddenQueries(m))
}

// maxTotalRate is the maximum length of a total rate schedule in bytes.
const maxTotalRate = 4096

// checkTotalRate validates the total rate and its key. request.Normalize cannot do that, because
// package link imports package request.
func checkTotalRate(m *pb.Transfer) *errcode.Error {
	rate := m.GetTotalRate()
	key := m.GetTotalRateKey()
	switch {
	case key != "" && (rate == "" || request.CheckID(key) != nil):
		return errcode.Invalid(errcode.Rate, "transfer.totalRateKey", "totalRateKey must be a valid id and requires totalRate")
	case len(rate) > maxTotalRate:
		return errcode.Invalid(errcode.Rate, "transfer.totalRate", "rate schedule must be at most %d bytes", maxTotalRate)
	case rate == "":
		return nil
	}
	if _, err := link.ParseTimetable(rate); err != nil {
		return errcode.Invalid(errcode.Rate, "transfer.totalRate", "%s", err)
	}
	return nil
}

func knownWords(m *pb.Transfer) *errcode.Error {
	return cmp.Or(knownWord(m.GetDirection(), "transfer.direction"), knownWord(m.GetIfExists(), "transfer.ifExists"),
		knownWord(m.GetPriority(), "transfer.priority"), knownWord(m.GetCostPolicy(), "transfer.costPolicy"))
}

func unsupported(field, why string) *errcode.Error {
	return &errcode.Error{Code: errcode.Field, Field: "transfer." + field, Message: why}
}

// ToHeaders converts headers from their API form.
func ToHeaders(in []*pb.Header) []place.Header {
	out := make([]place.Header, len(in))
	for i, h := range in {
		out[i] = place.Header{Name: h.GetName(), Value: h.GetValue()}
	}
	return out
}

func toNetwork(n *pb.Network) (place.Network, *errcode.Error) {
	mode, e := toSFTPMode(n.GetSftpMode(), "network")
	if e != nil {
		return place.Network{}, e
	}
	asked := networkFields.Value(n)
	asked.SFTPMode = mode
	checked := asked
	if checked.Certificate == "" {
		checked.Key = "" // an SSH key; see request.Normalize
	}
	return asked, network.Check(checked)
}

func toSFTPMode(word, field string) (place.SFTPMode, *errcode.Error) {
	switch mode := place.SFTPMode(word); mode {
	case "", "auto":
		return place.SFTPAuto, nil
	case place.SFTPFiles, place.SFTPMailbox:
		return mode, nil
	}
	return "", errcode.Invalid(errcode.Network, field, "invalid SFTP mode %.40q: expected auto, files or mailbox", word)
}

// specFields maps the field names used by request.Normalize to their JSON paths within a transfer, where they differ.
var specFields = map[string]string{
	"source":      "source.url",
	"destination": "destination.url",
	"mirrors":     "mirrors.url",
	"checksum":    "checksums.sha256",
	"size":        "expectedSize",
	"part_size":   "partSize",
	"rate_limit":  "limitRate",
	"recoverable": "recoverableStatuses",
	"bodySource":  "bodySource.url",
	"if_exists":   "ifExists",
	"cost_policy": "costPolicy",
	"form.parts":  "upload.form.parts.source.url",
}

// WithField rewrites an error's field from its name in a spec to its path in a message.
func WithField(e *errcode.Error, parent string) *errcode.Error {
	if e == nil || e.Field == "" {
		return e
	}
	named := *e
	if name, ok := specFields[e.Field]; ok {
		named.Field = name
	}
	named.Field = parent + named.Field
	return &named
}

// Word returns the name of the enum value v. If v is zero, it returns the fallback string given by otherwise.
func Word(v protoreflect.Enum, otherwise string) string {
	if v.Number() == 0 {
		return otherwise
	}
	if d := v.Descriptor().Values().ByNumber(v.Number()); d != nil {
		return string(d.Name())
	}
	return ""
}

// Named reports whether v is a known, non-zero enum value.
func Named(v protoreflect.Enum) bool {
	return v.Number() != 0 && v.Descriptor().Values().ByNumber(v.Number()) != nil
}

// toDeclared returns the declared checksums in algorithms other than SHA-256, the strongest first.
func toDeclared(c *pb.Checksums) (declared content.Checksums) {
	for _, sum := range []content.Checksum{
		{Algorithm: "sha512", Digits: c.GetSha512()},
		{Algorithm: "sha384", Digits: c.GetSha384()},
		{Algorithm: "sha1", Digits: c.GetSha1()},
		{Algorithm: "md5", Digits: c.GetMd5()},
	} {
		if sum.Digits != "" {
			declared = append(declared, sum)
		}
	}
	return declared
}
