package request

import (
	"path"
	"slices"
	"strings"
	"time"

	"godwit/transfer/content"
	"godwit/transfer/namespace"
	"godwit/transfer/place"
)

// Direction indicates whether a transfer is a download (to a file or object store) or an upload (to any other server). It is
// determined by the destination; see [DirectionTo].
type Direction string

// Direction values.
const (
	Download Direction = "DOWNLOAD"
	Upload   Direction = "UPLOAD"
)

// IfExists specifies what to do if the destination exists.
type IfExists string

// IfExists values. The default is to fail.
const (
	IfExistsFail      IfExists = "FAIL"
	IfExistsOverwrite IfExists = "OVERWRITE"
	IfExistsSkip      IfExists = "SKIP"
)

// Priority determines the order in which queued transfers start.
type Priority string

// Priority values, lowest first.
const (
	PriorityLow     Priority = "LOW"
	PriorityDefault Priority = "DEFAULT"
	PriorityHigh    Priority = "HIGH"
)

// CostPolicy specifies which networks a transfer may use.
type CostPolicy string

// CostPolicy values.
const (
	CostDefault          CostPolicy = "DEFAULT"
	CostUnrestrictedOnly CostPolicy = "UNRESTRICTED_ONLY"
	CostAlways           CostPolicy = "ALWAYS"
)

// Spec holds the user's settings for a transfer. Treat its fields as secret, since URLs and headers may contain credentials.
// Fields with a struct tag are shown to users and stored unencrypted; see package protofield. UpdateSync can change the fields
// tagged "template".
type Spec struct {
	// ID, Group and CompletionGroup get a namespace prefix when the transfer is created; see [Spec.In].
	ID        string
	Direction Direction `record:"direction"`
	// Source is the location to read from. It is zero for a form upload.
	Source place.End
	// Mirrors lists alternative sources for the same content, tried in order. They use Source's network
	// settings.
	Mirrors []place.Place
	// Destination is the location to write to. Unless both sides are servers, only [Spec.Server] has headers and network settings.
	Destination place.End
	// NameLater indicates that the destination file name is a placeholder until the server provides the real name.
	NameLater bool `record:"name_later"`
	// KeepOtherURL makes a download with NameLater fail rather than overwrite a file that was downloaded from a
	// different URL.
	KeepOtherURL bool `record:"keep_other_url"`
	// ReplaceOtherURL allows overwriting a file that was downloaded from a different URL when the server chooses the file name. A
	// warning is reported in that case.
	ReplaceOtherURL bool `option:"replace_other_url"`
	// Method is the HTTP method. The default is GET for a download and PUT for an upload, or POST
	// for a form and for outgoing.ProtocolPost.
	Method string `option:"method"`
	Body   []byte
	// ContinueFrom is an optional partial download left by another program. It may be the destination itself,
	// which is then replaced on completion.
	ContinueFrom place.Place `record:"continue_from"`
	// Previous is the location of the previous version of the file, if each version is stored under a different name.
	Previous place.Place `record:"previous"`
	// Site records the object store endpoints in use when the transfer was created. It may be empty.
	Site string `record:"site"`
	// SourceMount and DestinationMount are the mount points of the local source and destination at creation time. They are empty
	// if no particular disk is required.
	SourceMount      string `record:"source_mount"`
	DestinationMount string `record:"destination_mount"`
	// SourceUUID and DestinationUUID identify the file systems of a local source and destination.
	SourceUUID      string `record:"source_uuid"`
	DestinationUUID string `record:"destination_uuid"`
	// CredentialsHash is a hash of the settings that selected the credentials of the command that created the transfer. It
	// is "" if the transfer needs none, or was created on a server.
	CredentialsHash string `record:"identity_settings"`
	// SHA256 is the expected SHA-256 digest in lowercase hex, or "".
	SHA256 string `record:"sha256"`
	// Declared holds the expected checksums in algorithms other than SHA-256.
	Declared content.Checksums `record:"declared_checksum"`
	// WantSHA256 computes the SHA-256 digest even if none is expected.
	WantSHA256 bool `record:"want_sha256"`
	// RemoteTime preserves the source's modification time.
	RemoteTime bool `option:"remote_time"`
	// RandomAccess prioritizes the byte ranges that a client is waiting to read.
	RandomAccess bool `option:"random_access"`
	// WindowSize limits the disk space, in bytes, used by a download whose data is discarded once it has been read.
	// Zero keeps the whole file. See transfer.State.Window.
	WindowSize int64 `option:"window_size"`
	// NoShare disables reusing data from other transfers of the same URL.
	NoShare bool `option:"no_share"`
	// IgnoreSize allows the source to grow while it is read.
	IgnoreSize bool `option:"ignore_size" template:"ignore_size"`
	// NoMetadata disables copying the source's headers and user metadata.
	NoMetadata bool `option:"no_metadata" template:"no_metadata"`
	// RemoveSource removes the source once its copy is durable.
	RemoveSource bool `option:"remove_source"`
	// StableFor is how long a move waits to see that its source is unchanged, or nil for the default; see [Stability].
	StableFor *time.Duration `api:"stable_for" record:"stable_for_ns"`
	// KeepIdentical accepts an existing destination that has the same content as the source; see
	// [Spec.ComparesExisting].
	KeepIdentical bool `option:"keep_identical"`
	// ReplaceETag, if set, allows overwriting the destination only if it has this ETag; see [Spec.Refreshes].
	ReplaceETag string `record:"replace_etag"`
	// Recheck makes a download ask its source whether the existing file is current before it fetches anything. It is
	// set if the source was unavailable when the download was requested. With IfNewer, size and time suffice to show
	// that a file of unknown origin is current.
	Recheck bool `record:"recheck"`
	IfNewer bool `record:"if_newer"`
	// Updates is set if the request is to make the destination current. The download may then keep or replace a file
	// that the same request wrote with another data folder while it waited.
	Updates bool `record:"updates"`
	// OfMove is true if the transfer is part of a sync that deletes the source afterwards.
	OfMove bool `record:"of_move"`
	// ParentDelayed is true if the transfer is part of a sync that was delayed, for example by an outage.
	ParentDelayed bool `record:"parent_waited"`
	// ParentScheduled is true if the transfer is part of a scheduled sync, which may overwrite newer files after a delay. It is set
	// only if RetryFor is set.
	ParentScheduled bool `record:"parent_scheduled"`
	// Stream is true if the client sends the content after creating the transfer. Source then refers to a temporary file, and its
	// URL is incomplete until the content arrives.
	Stream bool `record:"stream"`
	// ListedSize is the source size in bytes from a sync's listing, or 0. It is enforced only with IgnoreSize, as a
	// minimum, which the first response sets if there was no listing.
	ListedSize int64 `record:"listed_size"`
	// ObjectHeaders holds the headers to store with an S3 object.
	ObjectHeaders []place.Header
	// Size is the expected size in bytes, or content.UnknownSize.
	Size     int64      `record:"size,size"`
	IfExists IfExists   `option:"if_exists"`
	Priority Priority   `option:"priority" template:"priority"`
	Cost     CostPolicy `api:"cost_policy" record:"cost" template:"cost_policy"`
	// MaxSize limits a download's size in bytes, and MaxTime the duration of each attempt. Zero means no limit.
	MaxSize int64         `option:"max_size"`
	MaxTime time.Duration `option:"max_time"`
	// Listed is true if the download is part of a URL list. Such downloads fail sooner if the host is unreachable. ListID is the
	// optional ID of the list.
	Listed bool   `option:"refuse_page"`
	ListID string `record:"list_id"`
	// ListRun is the same for the downloads of one run of a list, and of the runs that continue it.
	ListRun string `option:"list_run"`
	// PartSize is the requested part size in bytes, or 0 for automatic.
	PartSize int64 `option:"part_size" template:"part_size"`
	// Connections is the maximum number of connections, or 0 for automatic.
	Connections int `option:"connections" template:"connections"`
	// RateLimit is in bytes per second; 0 means no limit.
	RateLimit int64 `api:"limit_rate" record:"rate_limit"`
	// RateSchedule is an optional rate schedule that replaces RateLimit. It is parsed by package link.
	RateSchedule string `option:"limit_rate_schedule"`
	// TotalRate limits the combined rate of all transfers in the namespace with the same TotalRate and
	// TotalRateKey. It is a rate or schedule as accepted by link.ParseTimetable, or "" for no limit.
	TotalRate    string `option:"total_rate"`
	TotalRateKey string `option:"total_rate_key"`
	// Start is the earliest time at which the transfer may run; zero means immediately.
	Start time.Time `option:"start_time"`
	// WhileAttached runs the transfer only while a client is watching it.
	WhileAttached bool `option:"while_attached"`
	// Retries is how many consecutive attempts may fail without progress.
	Retries int `record:"retries" template:"retries"`
	// RetryFor is how long to keep retrying without progress, even after Retries is exhausted; see [Spec.RetryPolicy].
	RetryFor time.Duration `option:"retry_for" template:"retry_for"`
	// Recoverable lists the HTTP statuses that pause the transfer instead of failing it.
	Recoverable []int             `api:"recoverable_statuses" record:"recoverable"`
	Labels      map[string]string `option:"labels" template:"labels"`
	// Group is the transfer group to join, or "".
	Group string `option:"group"`
	// CompletionGroup is the completion group to join, or "".
	CompletionGroup string `option:"completion_group"`
	// Resolver is an optional webhook that is called to get a new URL or headers after a recoverable HTTP error.
	Resolver Webhook
	// AttentionTTL is how long a transfer waits for user action before it fails.
	AttentionTTL time.Duration `option:"attention_ttl"`
	// BodySource is a file or object to read the request body from, instead of Body. BodyPin is the expected version of that
	// file.
	BodySource    place.Place    `record:"body_source"`
	BodyPin       Pin            `record:"body_pin,omitempty"`
	Notifications []Notification `record:"notifications"`
	// Webhook, if not nil, receives an event when the transfer finishes. It is validated by package task.
	Webhook *Receiver
	// Outgoing holds the upload-only options.
	Outgoing Outgoing
	// Traceparent is the transfer's W3C Trace Context header, or "".
	Traceparent string `record:"traceparent"`
	// CreatedBy is the name of the authenticated caller who created the transfer, or "".
	CreatedBy string `option:"created_by"`
	// CreatedByUser is the user name of that caller, for display only.
	CreatedByUser string `option:"created_by_user"`
}

// In returns a copy of s with the namespace ns prefixed to its IDs. s must be normalized.
func (s Spec) In(ns string) Spec {
	s.ID = namespace.Qualify(ns, s.ID)
	s.Group = namespace.Qualify(ns, s.Group)
	s.CompletionGroup = namespace.Qualify(ns, s.CompletionGroup)
	return s
}

// LocatedSource returns the source with its object store endpoint filled in, so that it can be compared with other locations.
func (s *Spec) LocatedSource() place.End { return s.Source.AtSite(s.Site) }

// LocatedDestination returns the destination with its object store endpoint filled in.
func (s *Spec) LocatedDestination() place.End { return s.Destination.AtSite(s.Site) }

// OnOneServer reports whether the source and destination accounts use the same server.
func (s *Spec) OnOneServer() bool {
	return s.LocatedSource().Account.SameServer(s.LocatedDestination().Account)
}

// DefaultPlaces returns the transfer's locations that do not use a custom endpoint. It must remain inlinable so that
// the slice does not escape to the heap.
func (s *Spec) DefaultPlaces() []place.Place { return s.appendDefaultPlaces(make([]place.Place, 0, 4)) }

func (s *Spec) appendDefaultPlaces(places []place.Place) []place.Place {
	others := *s
	if s.Source.Account.HasOwnServer() {
		others.Source.Place = place.Place{}
	}
	if s.Destination.Account.HasOwnServer() {
		others.Destination.Place = place.Place{}
	}
	return others.appendPlaces(places)
}

// SendsLocalFiles reports whether the source is a local disk and the destination is a server or a bucket.
func (s *Spec) SendsLocalFiles() bool {
	return s.Source.Scheme().IsLocal() && !s.Destination.Scheme().IsLocal()
}

// HasRateLimit reports whether the user set a per-transfer or shared rate limit. If so, the transfer must use its own connections
// so that the limit can be enforced.
func (s *Spec) HasRateLimit() bool { return s.HasOwnRate() || s.TotalRate != "" }

// HasOwnRate reports whether the transfer has its own rate limit or rate schedule.
func (s *Spec) HasOwnRate() bool { return s.RateLimit > 0 || s.RateSchedule != "" }

// HasChecksum reports whether an expected checksum is set.
func (s *Spec) HasChecksum() bool { return s.SHA256 != "" || len(s.Declared) > 0 }

// Checksums returns the expected checksums.
func (s *Spec) Checksums() []content.Checksum {
	var sums []content.Checksum
	if s.SHA256 != "" {
		sums = append(sums, content.Checksum{Algorithm: "sha256", Digits: s.SHA256})
	}
	return append(sums, s.Declared...)
}

// Declare adds an expected checksum, unless it is the zero value.
func (s *Spec) Declare(sum content.Checksum) {
	switch sum.Algorithm {
	case "":
	case "sha256":
		s.SHA256 = sum.Digits
	default:
		s.Declared = append(slices.Clip(s.Declared), sum)
	}
}

// Server returns the source of a download or the destination of an upload. HTTP options apply to this side.
func (s *Spec) Server() *place.End {
	if s.Direction == Upload {
		return &s.Destination
	}
	return &s.Source
}

// UsesRemote reports whether the source or the destination is in the named remote.
func (s *Spec) UsesRemote(name string) bool {
	return s.Source.Account.Remote == name || s.Destination.Account.Remote == name
}

// Places returns the locations that the transfer reads and writes, excluding mirrors. Some may be zero.
func (s *Spec) Places() []place.Place { return s.appendPlaces(make([]place.Place, 0, 4)) }

func (s *Spec) appendPlaces(places []place.Place) []place.Place {
	places = append(places, s.Destination.Place, s.Source.Place, s.BodySource, s.ContinueFrom)
	for _, part := range s.Outgoing.Form.Parts {
		places = append(places, part.Source)
	}
	return places
}

// CanNameLater reports whether the transfer supports [Spec.NameLater].
func (s *Spec) CanNameLater() bool {
	isPlain := s.Direction == Download && s.ContinueFrom.IsZero() && len(s.Mirrors) == 0 && !s.RemoveSource
	return isPlain && s.Source.Scheme().TakesHTTPOptions()
}

// MayGrow reports whether the source is allowed to grow while it is being read.
func (s *Spec) MayGrow(source place.Place) bool { return s.IgnoreSize && !source.Scheme().Immutable }

// ContinuesDestination reports whether the download resumes an existing partial file at the destination.
func (s *Spec) ContinuesDestination() bool {
	return s.IfExists == IfExistsFail && !s.ContinueFrom.IsZero() && s.ContinueFrom == s.Destination.Place
}

// ComparesExisting reports whether an existing destination is compared with the source instead of failing the transfer
// immediately.
func (s *Spec) ComparesExisting() bool {
	switch {
	case !s.KeepIdentical, s.IfExists != IfExistsFail, s.Stream, s.NameLater, s.RemoveSource:
		return false
	}
	readable := s.Direction == Download || s.Destination.Scheme().ServesFiles()
	return readable && !s.mayBeSingleUse()
}

// mayBeSingleUse reports whether the request for the source may have side effects or work only once, so that it must not
// be spent on a comparison.
func (s *Spec) mayBeSingleUse() bool {
	if !s.Source.Scheme().TakesHTTPOptions() {
		return false
	}
	return s.Method != "GET" || s.HasBody() || strings.Contains(s.Source.URL(), "?")
}

// HasBody reports whether the request for the source has a body.
func (s *Spec) HasBody() bool { return len(s.Body) > 0 || !s.BodySource.IsZero() }

// Replaces reports whether the result may replace an existing object.
func (s *Spec) Replaces() bool {
	return s.IfExists == IfExistsOverwrite || s.ContinuesDestination() || s.Refreshes()
}

// Refreshes reports whether a download may replace one version of its destination, which an earlier download wrote, and
// no other file.
func (s *Spec) Refreshes() bool {
	return s.IfExists == IfExistsFail && s.ReplaceETag != ""
}

// KeepsByChecksum reports whether a download accepts an existing file that has the declared checksums.
func (s *Spec) KeepsByChecksum() bool {
	copies := s.Direction == Download && !s.Stream && !s.RemoveSource
	keepsIdentical := s.KeepIdentical && s.IfExists == IfExistsFail
	return copies && keepsIdentical && s.HasChecksum()
}

// OnlyReads reports whether a download's request is safe to repeat just to compare the response.
func (s *Spec) OnlyReads() bool { return s.Method == "" || s.Method == "GET" }

// ControlSuffixes are the extensions of the files in which aria2, lftp and axel track the missing segments of a partial
// download. Such a download may have gaps, so it cannot be [Spec.ContinueFrom].
var ControlSuffixes = []string{".aria2", ".lftp-pget-status", ".st"}

// PipeSuffix is appended to the URL of a spool file that holds only the beginning of a command's input. It indicates
// that the rest must be read from the command.
const PipeSuffix = "-rest"

// Piped reports whether the source is piped input that was too large to spool to disk, and can therefore be read only
// once.
func (s *Spec) Piped() bool {
	return s.Outgoing.Spooled && strings.HasSuffix(s.Source.URL(), PipeSuffix)
}

// KeepsAttributes reports whether all attributes of the source object must be copied because the source is
// removed afterwards.
func (s *Spec) KeepsAttributes() bool {
	return (s.RemoveSource || s.OfMove) && s.Source.Scheme().HasBuckets() && !s.NoMetadata
}

// Webhook is an endpoint that accepts signed requests.
type Webhook struct {
	// URL is canonical. Secret is "whsec_" followed by Base64 data.
	URL, Secret string
}

// Pin identifies a version of stored content.
type Pin struct {
	ETag     string    `record:"etag"`
	Size     int64     `record:"size"`
	Modified time.Time `record:"modified"`
	// Original is the modification time stored in the object's metadata, if it differs from the upload time.
	Original time.Time `record:"original"`
}

// Notification is a message sent when a transfer or a set of transfers finishes.
type Notification struct {
	// Channel is "log" or a channel name from the node configuration.
	Channel string `option:"channel"`
	// Success and Failure are message templates with variables in braces. Empty messages are not sent.
	Success string `option:"success"`
	Failure string `option:"failure"`
	// Messages with the same Tag replace each other. TTL is the message lifetime, or 0 for unlimited.
	Tag string        `option:"tag"`
	TTL time.Duration `option:"ttl"`
}

// DefaultRetries is the default number of retries.
const DefaultRetries = 10

// ShortName returns the file name that identifies the transfer in messages.
func (s *Spec) ShortName() string {
	end := s.Destination
	namesSource := s.Source.URL() != "" && !s.Outgoing.Spooled
	if s.Direction == Upload && namesSource {
		end = s.Source
	}
	return path.Base(end.Path())
}
