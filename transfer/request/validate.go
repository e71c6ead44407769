package request

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"golang.org/x/net/http/httpguts"

	"godwit/transfer/chars"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// LeastRate is the lowest allowed rate limit, in bytes per second.
const LeastRate = 1 << 10

// MaxMirrors is the maximum number of mirrors for a download.
const MaxMirrors = 255

// maxMirrorBytes limits the total size of the mirror URLs, because they are written every time the transfer's state is
// saved.
const maxMirrorBytes = 128 << 10

// Limits on the fields of a Spec, in bytes unless noted otherwise.
const (
	maxMethod      = 32
	maxBody        = 1 << 20
	leastPartSize  = 4 << 10
	leastS3Part    = 5 << 20
	mostPartSize   = 5 << 30
	maxConnections = 64
	maxRetries     = 1000
	maxLabels      = 32
	maxLabelKey    = 63
	maxLabelValue  = 256
)

// Normalize validates s and returns its canonical form, with defaults filled in. It does not modify its argument. Two
// requests are equivalent if their canonical forms are equal. Errors name the invalid field and never include secrets.
func Normalize(s Spec) (Spec, *errcode.Error) {
	if err := NormalizeInPlace(&s); err != nil {
		return Spec{}, err
	}
	return s, nil
}

// NormalizeInPlace is like [Normalize], but avoids a 2 KiB copy. After an error, s is partly normalized.
func NormalizeInPlace(s *Spec) *errcode.Error {
	for _, step := range [...]func(*Spec) *errcode.Error{
		normalizeID, normalizeEnums, fetchIntoStore, normalizeEnds, normalizeAccounts, checkStoredSource, checkFileServer, normalizeOutgoing, normalizeSourceEnd, normalizeRequest, checkNetwork,
		normalizeChecksum, checkNumbers, normalizeRecoverable, checkLabels,
		checkSets, normalizeAttention, normalizeNotifications, checkMove,
	} {
		if err := step(s); err != nil {
			return err
		}
	}
	return nil
}

func normalizeID(s *Spec) *errcode.Error { return CheckID(s.ID) }

func normalizeEnums(s *Spec) *errcode.Error {
	if !oneOf(&s.Direction, DirectionTo(s.Destination.Place), Download, Upload) {
		return errcode.Invalid(errcode.Enum, "direction", "direction must be DOWNLOAD or UPLOAD")
	}
	if !oneOf(&s.IfExists, IfExistsFail, IfExistsOverwrite, IfExistsSkip) {
		return errcode.Invalid(errcode.Enum, "if_exists", "if-exists policy must be FAIL, OVERWRITE or SKIP")
	}
	if !oneOf(&s.Priority, PriorityDefault, PriorityLow, PriorityHigh) {
		return errcode.Invalid(errcode.Enum, "priority", "priority must be LOW, DEFAULT or HIGH")
	}
	if !oneOf(&s.Cost, CostDefault, CostUnrestrictedOnly, CostAlways) {
		return errcode.Invalid(errcode.Enum, "cost_policy", "cost policy must be DEFAULT, UNRESTRICTED_ONLY or ALWAYS")
	}
	return nil
}

// oneOf reports whether *word is one of allowed. If *word is empty, it is set to the first allowed value.
func oneOf[T ~string](word *T, allowed ...T) bool {
	if *word == "" {
		*word = allowed[0]
	}
	return slices.Contains(allowed, *word)
}

// normalizeEnds normalizes the source, mirrors and destination.
func normalizeEnds(s *Spec) *errcode.Error {
	if s.Direction == Upload {
		return normalizeUploadEnds(s)
	}
	from, err := place.ParseSource(s.Source.URL(), "source")
	if err != nil {
		return err
	}
	near, err := place.ParseStored(s.Destination.URL(), "destination")
	if err != nil {
		return err
	}
	s.Source.Place = from
	s.Destination.Place = near
	mirrors := place.URLs(s.Mirrors)
	if len(mirrors) > MaxMirrors || len(strings.Join(mirrors, "")) > maxMirrorBytes {
		return errcode.Invalid(errcode.URLInvalid, "mirrors", "too many mirrors: maximum is %d, with %d bytes of URLs in total", MaxMirrors, maxMirrorBytes)
	}
	for i, mirror := range mirrors {
		if mirrors[i], err = place.NormalizeRemote(mirror, "mirrors"); err != nil {
			return err
		}
	}
	s.Mirrors = place.OfAll(mirrors)
	return nil
}

func normalizeAccounts(s *Spec) (e *errcode.Error) {
	if s.Source.Account, e = s.Source.Account.Normalize(s.Source.URL(), "source"); e != nil {
		return e
	}
	if s.Outgoing.Spooled && !s.Source.Account.IsZero() {
		return errcode.Invalid(errcode.Field, "source", "spooled source cannot be used with a remote or S3 settings")
	}
	s.Destination.Account, e = s.Destination.Account.Normalize(s.Destination.URL(), "destination")
	return e
}

// normalizeRequest checks the fields that make up the HTTP request.
func normalizeRequest(s *Spec) *errcode.Error {
	s.Method = cmp.Or(s.Method, "GET")
	if len(s.Method) > maxMethod || !httpguts.ValidHeaderFieldName(s.Method) {
		return errcode.Invalid(errcode.Method, "method", "method must be a valid HTTP token of at most %d bytes", maxMethod)
	}
	switch strings.ToUpper(s.Method) {
	case "HEAD", "CONNECT", "TRACE", "OPTIONS":
		return errcode.Invalid(errcode.Method, "method", "method %s cannot be used for a transfer", strings.ToUpper(s.Method))
	}
	if err := checkBody(s); err != nil {
		return err
	}
	if err := checkContinueFrom(s); err != nil {
		return err
	}
	if err := checkObjectHeaders(s); err != nil {
		return err
	}
	headers, err := place.NormalizeHeaders(s.Server().Headers)
	s.Server().Headers = headers
	return err
}

func checkBody(s *Spec) *errcode.Error {
	if !s.BodySource.IsZero() {
		if err := checkBodySource(s); err != nil {
			return err
		}
	}
	if len(s.Body) > maxBody {
		return errcode.Invalid(errcode.Body, "body", "request body must not exceed %d bytes, got %d", maxBody, len(s.Body))
	}
	if method := strings.ToUpper(s.Method); len(s.Body) > 0 && (method == "GET" || method == "DELETE") {
		return errcode.Invalid(errcode.Body, "body", "%s requests cannot have a body", method)
	}
	return nil
}

func normalizeChecksum(s *Spec) *errcode.Error {
	var declared content.Checksums
	for _, given := range s.Declared {
		sum, err := content.ReadChecksum(given.String())
		if err != nil {
			return err
		}
		declared = append(declared, sum)
	}
	s.Declared = declared
	if s.SHA256 == "" {
		return nil
	}
	digest, err := content.ParseChecksum(s.SHA256)
	s.SHA256 = digest
	return err
}

func checkNumbers(s *Spec) *errcode.Error {
	least := max(leastPartSize, s.Destination.Scheme().MinPart)
	switch {
	case s.Size < content.UnknownSize:
		return errcode.Invalid(errcode.SizeInvalid, "size", "size must not be negative, got %d", s.Size)
	case s.MaxSize < 0:
		return errcode.Invalid(errcode.SizeInvalid, "maxSize", "maximum size must not be negative, got %d", s.MaxSize)
	case s.MaxTime != 0 && s.MaxTime < time.Millisecond:
		return errcode.Invalid(errcode.Duration, "maxTime", "time limit must be 0 or at least 1ms, got %s", s.MaxTime)
	case s.RetryFor < 0 || s.RetryFor > MaxRetryFor:
		return errcode.Invalid(errcode.Duration, "retryFor", "retry duration must be between 0 and 365 days, got %s", s.RetryFor)
	case s.Direction == Upload && (s.MaxSize > 0 || s.MaxTime > 0):
		return errcode.Invalid(errcode.Field, "direction", "maximum size and maximum time apply only to downloads")
	case s.PartSize != 0 && (s.PartSize < least || s.PartSize > mostPartSize):
		return errcode.Invalid(errcode.PartSize, "part_size", "part size must be between %d and %d bytes for this destination, got %d",
			least, int64(mostPartSize), s.PartSize)
	case s.Connections < 0 || s.Connections > maxConnections:
		return errcode.Invalid(errcode.Connections, "connections", "connections must be between 0 and %d, got %d", maxConnections, s.Connections)
	case s.RateLimit != 0 && s.RateLimit < LeastRate:
		return errcode.Invalid(errcode.Rate, "rate_limit", "rate must be 0 or at least %d bytes per second, got %d", LeastRate, s.RateLimit)
	case s.RateLimit != 0 && s.RateSchedule != "":
		return errcode.Invalid(errcode.Rate, "rate_limit", "specify either a rate or a schedule, not both")
	case s.IgnoreSize && (s.RandomAccess || !s.ContinueFrom.IsZero()):
		return errcode.Invalid(errcode.Field, "ignoreSize", "--ignore-size cannot be used with --continue or --random-access")
	case s.ListRun != "" && CheckID(s.ListRun) != nil:
		return errcode.Invalid(errcode.ID, "listRun", "list run must have the form of an ID")
	case s.ListID != "" && CheckID(s.ListID) != nil:
		return errcode.Invalid(errcode.Field, "listId", "listId must be a valid ID")
	case s.RandomAccess && s.Direction == Upload:
		return errcode.Invalid(errcode.Field, "randomAccess", "random access applies only to downloads")
	}
	return CheckRetries(s.Retries)
}

// CheckRetries returns an error if retries is negative or too large.
func CheckRetries(retries int) *errcode.Error {
	if retries < 0 || retries > maxRetries {
		return errcode.Invalid(errcode.Retries, "retries", "retries must be between 0 and %d, got %d", maxRetries, retries)
	}
	return nil
}

func normalizeRecoverable(s *Spec) *errcode.Error {
	for _, status := range s.Recoverable {
		if status < 400 || status > 599 {
			return errcode.Invalid(errcode.Recoverable, "recoverable", "recoverable status must be between 400 and 599, got %d", status)
		}
	}
	s.Recoverable = append([]int(nil), s.Recoverable...)
	slices.Sort(s.Recoverable)
	s.Recoverable = slices.Compact(s.Recoverable)
	return nil
}

func checkLabels(s *Spec) *errcode.Error { return CheckLabels(s.Labels) }

// CheckLabels validates labels: there may be at most 32, with plain keys of at most 63 bytes and printable values of at
// most 256 bytes. It fails with label.invalid.
func CheckLabels(labels map[string]string) *errcode.Error {
	if len(labels) == 0 {
		return nil
	}
	if len(labels) > maxLabels {
		return errcode.Invalid(errcode.Label, "labels", "too many labels: maximum is %d, got %d", maxLabels, len(labels))
	}
	for _, key := range slices.Sorted(maps.Keys(labels)) {
		if key == "" || len(key) > maxLabelKey || !chars.Only(key, "._/-") {
			return errcode.Invalid(errcode.Label, "labels",
				"label key must be 1 to %d letters, digits, dots, slashes, hyphens or underscores", maxLabelKey)
		}
		value := labels[key]
		if len(value) > maxLabelValue || !chars.Plain(value) {
			return errcode.Invalid(errcode.Label, "labels",
				"value of label %s exceeds %d bytes or contains a control character", key, maxLabelValue)
		}
	}
	return nil
}
