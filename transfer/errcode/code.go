package errcode

// Code is a stable, dotted name of a failure. Codes are part of the public
// surface: they are only ever added.
type Code string

// Class is what an error means for the transfer.
type Class int

// The classes.
const (
	// Permanent: a retry cannot help; the next mirror may.
	Permanent Class = iota
	// Transient: the same request may work later.
	Transient
	// Restart: the stored bytes cannot be used; start again at byte 0.
	Restart
	// Refused: the request itself is invalid; nothing was done.
	Refused
)

// The codes.
const (
	URLEmpty      Code = "url.empty"
	URLScheme     Code = "url.scheme"
	URLTooLong    Code = "url.too_long"
	URLHost       Code = "url.host"
	URLUserinfo   Code = "url.userinfo"
	URLInvalid    Code = "url.invalid"
	HeaderName    Code = "header.name"
	HeaderValue   Code = "header.value"
	HeaderResrvd  Code = "header.reserved"
	HeaderCount   Code = "header.count"
	Method        Code = "method.invalid"
	Body          Code = "body.invalid"
	SizeInvalid   Code = "size.invalid"
	PartSize      Code = "part_size.invalid"
	Connections   Code = "connections.invalid"
	Rate          Code = "rate.invalid"
	Retries       Code = "retries.invalid"
	Checksum      Code = "checksum.invalid"
	Label         Code = "label.invalid"
	Recoverable   Code = "recoverable.invalid"
	Enum          Code = "enum.invalid"
	ID            Code = "id.invalid"
	Field         Code = "field.unsupported"
	PathEscape    Code = "path.escape"
	PathInvalid   Code = "path.invalid"
	PathDenied    Code = "path.denied"
	Bucket        Code = "bucket.invalid"
	Key           Code = "key.invalid"
	KeyReserved   Code = "key.reserved"
	JSON          Code = "request.json"
	Path          Code = "request.path"
	MediaType     Code = "request.media_type"
	TooLarge      Code = "request.too_large"
	Host          Code = "request.host"
	Origin        Code = "request.origin"
	PageToken     Code = "page.token"
	PageSize      Code = "page.size"
	Filter        Code = "filter.invalid"
	Secret        Code = "secret.invalid"
	Template      Code = "template.invalid"
	Channel       Code = "channel.unknown"
	Command       Code = "exec.unknown"
	Policy        Code = "policy.invalid"
	Members       Code = "members.invalid"
	Duration      Code = "duration.invalid"
	Form          Code = "form.invalid"
	Presigned     Code = "presigned.invalid"
	KeyHeader     Code = "idempotency_key.invalid"
	SourceMissing Code = "source.not_found"
	Limit         Code = "limit.invalid"
	Network       Code = "network.invalid"

	DestExists   Code = "dest.exists"
	DestBusy     Code = "dest.busy"
	DestInvalid  Code = "dest.invalid"
	IDConflict   Code = "id.conflict"
	Stale        Code = "etag.mismatch"
	State        Code = "state.conflict"
	NotFound     Code = "transfer.not_found"
	NoResult     Code = "result.not_ready"
	Paused       Code = "transfer.paused"
	Offset       Code = "offset.invalid"
	Auth         Code = "auth.required"
	Overloaded   Code = "server.overloaded"
	ShuttingDown Code = "server.stopping"
	NotOwner     Code = "server.not_owner"

	GroupNotFound      Code = "group.not_found"
	CompletionNotFound Code = "completion.not_found"
	TaskNotFound       Code = "task.not_found"
	TaskCanceled       Code = "task.canceled"
	CompletionEnabled  Code = "completion.enabled"
	Quota              Code = "quota.exceeded"

	NodeNotFound    Code = "node.not_found"
	NodeUnreachable Code = "node.unreachable"
	LinkNotFound    Code = "link.not_found"
	WarmNotFound    Code = "warm.not_found"
	List            Code = "warm.list"

	Egress         Code = "egress.denied"
	DNS            Code = "dns.not_found"
	DNSTemporary   Code = "dns.temporary"
	Offline        Code = "net.offline"
	Connect        Code = "net.connect"
	Reset          Code = "net.reset"
	Timeout        Code = "net.timeout"
	Stall          Code = "net.stall"
	Slow           Code = "net.slow"
	TLSVerify      Code = "tls.verify"
	TLSHandshake   Code = "tls.handshake"
	ProxyAuth      Code = "proxy.auth"
	HostKey        Code = "ssh.host_key"
	Login          Code = "login.refused"
	Protocol       Code = "http.protocol"
	Status         Code = "http.status"
	StatusRetry    Code = "http.unavailable"
	Encoding       Code = "http.encoding"
	Range          Code = "http.range"
	RangeIgnored   Code = "http.range_ignored"
	NoRanges       Code = "http.no_ranges"
	NoLength       Code = "http.no_length"
	RedirectMany   Code = "redirect.too_many"
	RedirectBad    Code = "redirect.invalid"
	RedirectScheme Code = "redirect.scheme"
	Downgrade      Code = "redirect.downgrade"
	RedirectBody   Code = "redirect.cross_origin_body"

	SourceChanged Code = "source.changed"
	OtherCopy     Code = "source.other_copy"
	WebPage       Code = "source.web_page"
	WrongSize     Code = "source.wrong_size"
	Mismatch      Code = "checksum.mismatch"
	SizeExceeded  Code = "size.exceeded"
	SizeShort     Code = "size.short"
	TooManyParts  Code = "size.too_many_parts"

	StoreDenied      Code = "store.denied"
	StoreFull        Code = "store.full"
	StoreUnavailable Code = "store.unavailable"
	StoreCorrupt     Code = "store.corrupt"
	StoreInvalid     Code = "store.invalid"
	StoreUnsafe      Code = "store.unsafe"
	UploadLost       Code = "store.upload_lost"

	MaybeDuplicate   Code = "upload.maybe_duplicate"
	SessionLost      Code = "upload.session_lost"
	UploadOffset     Code = "upload.offset"
	UploadLocked     Code = "upload.locked"
	UploadChecksum   Code = "upload.checksum"
	UploadTooLarge   Code = "upload.too_large"
	UploadProtocol   Code = "upload.protocol"
	UploadIncomplete Code = "upload.incomplete"
	UploadRename     Code = "upload.rename_refused"

	Attention       Code = "attention.expired"
	Unsatisfied     Code = "completion.unsatisfied"
	ExecFailed      Code = "exec.failed"
	ExecTimeout     Code = "exec.timeout"
	WebhookStatus   Code = "webhook.status"
	WebhookRedirect Code = "webhook.redirect"
	WebhookGone     Code = "webhook.gone"

	Quarantined Code = "internal.quarantined"
	Internal    Code = "internal.error"
)
