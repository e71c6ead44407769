package request

import (
	"path"
	"time"

	"godwit/transfer/content"
	"godwit/transfer/namespace"
	"godwit/transfer/place"
)

// Direction is how a transfer writes: a download stores parts in a file or an S3 object, and an
// upload sends a stream to a server. It follows from the destination; see [DirectionTo].
type Direction string

// The directions.
const (
	Download Direction = "DOWNLOAD"
	Upload   Direction = "UPLOAD"
)

// IfExists is what to do if the destination exists.
type IfExists string

// The policies. Fail is the default.
const (
	IfExistsFail      IfExists = "FAIL"
	IfExistsOverwrite IfExists = "OVERWRITE"
	IfExistsSkip      IfExists = "SKIP"
)

// Priority orders transfers that wait for a slot.
type Priority string

// The priorities, lowest first.
const (
	PriorityLow     Priority = "LOW"
	PriorityDefault Priority = "DEFAULT"
	PriorityHigh    Priority = "HIGH"
)

// CostPolicy is which networks a transfer may use.
type CostPolicy string

// The cost policies.
const (
	CostDefault          CostPolicy = "DEFAULT"
	CostUnrestrictedOnly CostPolicy = "UNRESTRICTED_ONLY"
	CostAlways           CostPolicy = "ALWAYS"
)

// Spec is the user's specification of a transfer. Only the update commands change it. Treat
// everything in it as secret by default, because URLs carry tokens and headers carry credentials.
//
// The tags "api", "record" and "option" name the fields of the API and of the record; see package
// protofield. Such a field is shown and stored in the clear. With the tag "template", UpdateSync can
// change the field in the template of a sync.
type Spec struct {
	// ID, Group and CompletionGroup are plain ids in a request or a template. In a transfer they
	// are qualified with the namespace; see [Spec.In].
	ID        string
	Direction Direction `record:"direction"`
	// Source is what is read. The source of a form is no place.
	Source place.End
	// Mirrors are further places of the same content, tried in order. They are reached with the network
	// settings of Source.
	Mirrors []place.Place
	// Destination is a local file or an object for a download, and is on a server for an upload. Only the
	// end that [Spec.Server] returns has headers and network settings, unless [Spec.BetweenServers].
	Destination place.End
	// NameLater means that the name in Destination is temporary, and is replaced when the source responds.
	NameLater bool `record:"name_later"`
	// ReplaceOtherURL means that the source has chosen the name of another URL's file, which the result replaces with a warning.
	ReplaceOtherURL bool `option:"replace_other_url"`
	// Method is the HTTP method. The default is GET for a download and PUT for an upload, or POST
	// for a form and for outgoing.ProtocolPost.
	Method string `option:"method"`
	Body   []byte
	// ContinueFrom is a file or object with a partial download made by another program, if any. It may be
	// the destination, which the finished download then replaces.
	ContinueFrom place.Place `record:"continue_from"`
	// Previous is the version that the result supersedes, if that is not the destination. Warm sets that
	// keep several versions set it.
	Previous place.Place `record:"previous"`
	// Site identifies the servers of the transfer's objects; see [place.Scheme.SiteIn].
	// It is "" if there are none, and in records of earlier versions.
	Site string `record:"site"`
	// SourceMount and DestinationMount are the mount points of the disks that held the local ends when the work was
	// created. They are "" for an end that needs no such disk, and in records of earlier versions.
	SourceMount      string `record:"source_mount"`
	DestinationMount string `record:"destination_mount"`
	// SourceUUID and DestinationUUID complete the [Disks]. The stored template of a sync has none, but each run has.
	SourceUUID      string `record:"source_uuid"`
	DestinationUUID string `record:"destination_uuid"`
	// Settings identifies the settings of the command that created the transfer. It is zero on a
	// service and in records of earlier versions.
	Settings Fingerprint `record:",inline"`
	// SHA256 is the declared digest in lower-case hex, or "".
	SHA256 string `record:"sha256"`
	// Declared is the declared digest in another algorithm.
	Declared content.Checksum `record:"declared_checksum"`
	// WantSHA256 asks for the digest to be computed even if none is declared.
	WantSHA256 bool `record:"want_sha256"`
	// RemoteTime gives the result the modification time of the source.
	RemoteTime bool `option:"remote_time"`
	// RandomAccess gives priority to the ranges that readers of the content are waiting for.
	RandomAccess bool `option:"random_access"`
	// NoShare prevents copying bytes from other transfers of the same URL.
	NoShare bool `option:"no_share"`
	// IgnoreSize accepts a source that is appended to while it is read.
	IgnoreSize bool `option:"ignore_size" template:"ignore_size"`
	// NoMetadata stores the result without the headers and the user metadata of the source.
	NoMetadata bool `option:"no_metadata" template:"no_metadata"`
	// RemoveSource removes the source once its copy is durable.
	RemoveSource bool `option:"remove_source"`
	// ReplaceETag is the only version of an object that the result may replace, [NoObject], or "" for any. A sync
	// sets it for the transfers of its large files.
	ReplaceETag string `record:"replace_etag"`
	// OfMove means that the transfer's sync removes the source, which is an object; see [Spec.KeepsAttributes].
	OfMove bool `record:"of_move"`
	// ParentWaited means that the transfer copies a file for a sync that has waited, and so has waited itself.
	ParentWaited bool `record:"parent_waited"`
	// ParentScheduled means that the transfer copies a file for a scheduled run, which replaces files of any age.
	// It is set only with RetryFor, because other transfers are never presumed to be delayed.
	ParentScheduled bool `record:"parent_scheduled"`
	// Stream means that a client sends the content after it has created the transfer. Source is then
	// spooled, and until the content has arrived it is only the beginning of the content's URL.
	Stream bool `record:"stream"`
	// ListedSize is the size in bytes that a sync has found for the source, or 0. Unlike Size, it need not hold.
	ListedSize int64 `record:"listed_size"`
	// ObjectHeaders are the headers that a result in S3 is stored with.
	ObjectHeaders []place.Header
	// Size is the declared size in bytes, or content.UnknownSize.
	Size     int64      `record:"size,size"`
	IfExists IfExists   `option:"if_exists"`
	Priority Priority   `option:"priority" template:"priority"`
	Cost     CostPolicy `api:"cost_policy" record:"cost" template:"cost_policy"`
	// MaxSize bounds a download in bytes, and MaxTime each of its attempts; 0 means no limit.
	MaxSize int64         `option:"max_size"`
	MaxTime time.Duration `option:"max_time"`
	// Listed marks a download of a list, which fails sooner if its host is dead. ListID tells that list from others.
	// It is "" if the client has not named the list.
	Listed bool   `option:"refuse_page"`
	ListID string `record:"list_id"`
	// PartSize is the wanted part size in bytes, 0 for the planner's choice.
	PartSize int64 `option:"part_size" template:"part_size"`
	// Connections bounds the connections of this transfer, 0 for automatic.
	Connections int `option:"connections" template:"connections"`
	// RateLimit is in bytes per second; 0 means no limit.
	RateLimit int64 `api:"limit_rate" record:"rate_limit"`
	// RateSchedule is a schedule of rates that is used instead of RateLimit, or "". Package link
	// parses it.
	RateSchedule string `option:"limit_rate_schedule"`
	// TotalRate limits the combined rate of the namespace's transfers with the same TotalRate and
	// TotalRateKey. It is a rate or a schedule in the format of link.ParseTimetable, or "" for no
	// limit.
	TotalRate    string `option:"total_rate"`
	TotalRateKey string `option:"total_rate_key"`
	// Start is the earliest time at which the transfer may run; zero means immediately.
	Start time.Time `option:"start_time"`
	// WhileAttached means that the transfer runs only while a client follows it.
	WhileAttached bool `option:"while_attached"`
	// Retries is how many consecutive attempts may fail without progress.
	Retries int `record:"retries" template:"retries"`
	// RetryFor is how long the work keeps trying without progress, even if its retries are used up; see [Spec.Patience].
	RetryFor time.Duration `option:"retry_for" template:"retry_for"`
	// Recoverable are the HTTP statuses that pause the transfer instead of
	// failing it.
	Recoverable []int             `api:"recoverable_statuses" record:"recoverable"`
	Labels      map[string]string `option:"labels" template:"labels"`
	// Group is the transfer group whose order applies; "" for none.
	Group string `option:"group"`
	// CompletionGroup is the completion group that waits for the transfer; "" for none.
	CompletionGroup string `option:"completion_group"`
	// Resolver is asked for a new URL or new headers when a recoverable status has paused the
	// transfer. An empty URL means no resolver.
	Resolver Webhook
	// AttentionTTL is how long a transfer waits for attention before it fails.
	AttentionTTL time.Duration `option:"attention_ttl"`
	// BodySource is a file or object with the request body, as an alternative to Body.
	// BodyPin is the version that it must have.
	BodySource    place.Place    `record:"body_source"`
	BodyPin       Pin            `record:"body_pin,omitempty"`
	Notifications []Notification `record:"notifications"`
	// Webhook receives an event when the transfer has ended; nil for none. Package task validates it.
	Webhook *Receiver
	// Outgoing has the options that apply only to uploads.
	Outgoing Outgoing
	// Traceparent identifies the trace of the transfer, in the format of W3C Trace Context, or is
	// "".
	Traceparent string `record:"traceparent"`
	// CreatedBy is the name of the authenticated caller who created the transfer, or "".
	CreatedBy string `option:"created_by"`
}

// In returns a copy of the normalized spec s with its ids qualified with the namespace ns.
func (s Spec) In(ns string) Spec {
	s.ID = namespace.Qualify(ns, s.ID)
	s.Group = namespace.Qualify(ns, s.Group)
	s.CompletionGroup = namespace.Qualify(ns, s.CompletionGroup)
	return s
}

// LocatedSource returns the source for comparisons with other ends; see [place.End.AtSite].
func (s *Spec) LocatedSource() place.End { return s.Source.AtSite(s.Site) }

// LocatedDestination is like LocatedSource, for the destination.
func (s *Spec) LocatedDestination() place.End { return s.Destination.AtSite(s.Site) }

// OnOneServer reports whether a URL names the same file at both ends.
func (s *Spec) OnOneServer() bool {
	return s.LocatedSource().Account.SameServer(s.LocatedDestination().Account)
}

// DefaultPlaces is like [Spec.Places], without the ends whose accounts select their own server.
// It is small enough to be inlined, so that the slice can stay on the stack: each request of a transfer calls it.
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

// HasHostLimits reports whether the user has limited the requests to an end.
func (s *Spec) HasHostLimits() bool {
	return s.Source.HostLimits != place.HostLimits{} || s.Destination.HostLimits != place.HostLimits{}
}

// HasRateLimit reports whether the user has limited the rate, so that the bytes must pass through the
// transfer's own connections.
func (s *Spec) HasRateLimit() bool { return s.HasOwnRate() || s.TotalRate != "" }

// HasOwnRate reports whether the transfer has a rate limit of its own, now or at other times.
func (s *Spec) HasOwnRate() bool { return s.RateLimit > 0 || s.RateSchedule != "" }

// HasChecksum reports whether a digest is declared, so that wrong content is eventually detected.
func (s *Spec) HasChecksum() bool { return s.SHA256 != "" || s.Declared != (content.Checksum{}) }

// Checksums returns the declared digests.
func (s *Spec) Checksums() []content.Checksum {
	var sums []content.Checksum
	if s.SHA256 != "" {
		sums = append(sums, content.Checksum{Algorithm: "sha256", Digits: s.SHA256})
	}
	if s.Declared != (content.Checksum{}) {
		sums = append(sums, s.Declared)
	}
	return sums
}

// Server returns the end to which the method and the status codes apply: the source of
// a download, or the destination of an upload.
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

// Places returns what a transfer writes and reads, except its mirrors. Some of the places may be zero.
func (s *Spec) Places() []place.Place { return s.appendPlaces(make([]place.Place, 0, 4)) }

func (s *Spec) appendPlaces(places []place.Place) []place.Place {
	places = append(places, s.Destination.Place, s.Source.Place, s.BodySource, s.ContinueFrom)
	for _, part := range s.Outgoing.Form.Parts {
		places = append(places, part.Source)
	}
	return places
}

// MayGrow reports whether a source may grow while it is read.
func (s *Spec) MayGrow(source place.Place) bool { return s.IgnoreSize && !source.Scheme().Immutable }

// ContinuesDestination reports whether the download continues from a partial file at its own
// destination. That file is replaced only if it is the beginning of the content.
func (s *Spec) ContinuesDestination() bool {
	return s.IfExists == IfExistsFail && !s.ContinueFrom.IsZero() && s.ContinueFrom == s.Destination.Place
}

// Replaces reports whether the result may replace an existing object.
func (s *Spec) Replaces() bool { return s.IfExists == IfExistsOverwrite || s.ContinuesDestination() }

// NoObject is the ReplaceETag for a name that must be free. Only transfers that earlier releases have created have it.
const NoObject = "-"

// KeepsAttributes reports whether the result has to get all that the source object has besides its content,
// because the source is removed afterwards.
func (s *Spec) KeepsAttributes() bool {
	return (s.RemoveSource || s.OfMove) && s.Source.Scheme().HasBuckets() && !s.NoMetadata
}

// Webhook is an endpoint that accepts signed requests.
type Webhook struct {
	// URL is canonical; Secret is "whsec_" and Base64.
	URL, Secret string
}

// Pin identifies a version of stored content.
type Pin struct {
	ETag     string    `record:"etag"`
	Size     int64     `record:"size"`
	Modified time.Time `record:"modified"`
	// Original is the modification time that an object was stored with. It is zero if it equals
	// Modified.
	Original time.Time `record:"original"`
}

// Notification is a message about the end of a transfer or of a set.
type Notification struct {
	// Channel is "log", or one that the node's configuration names.
	Channel string `option:"channel"`
	// Success and Failure are texts with variables in braces; an empty one is
	// not sent.
	Success string `option:"success"`
	Failure string `option:"failure"`
	// Messages with the same Tag replace each other. TTL is how long a message stays relevant; 0
	// means forever.
	Tag string        `option:"tag"`
	TTL time.Duration `option:"ttl"`
}

// DefaultRetries is used when a Spec does not say how often to retry.
const DefaultRetries = 10

// Fingerprint has hashes of the settings of a command.
type Fingerprint struct {
	// Local is the hash of the settings that concern every transfer. Identity is the hash of the
	// settings that select the transfer's credentials for S3 and SFTP, or "" if the transfer uses
	// neither.
	Local    string `record:"local_settings"`
	Identity string `record:"identity_settings"`
}

// ShortName returns the file name that identifies the transfer in messages.
func (s *Spec) ShortName() string {
	end := s.Destination
	if s.Direction == Upload && s.Source.URL() != "" && !s.Outgoing.Spooled {
		end = s.Source
	}
	return path.Base(end.Path())
}
