package record

import (
	"godwit/internal/protofield"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/syncs"
	"godwit/syncs/pages"
	"godwit/syncs/plan"
	"godwit/transfer"
	"godwit/transfer/chars"
	"godwit/transfer/completion"
	"godwit/transfer/content"
	"godwit/transfer/group"
	"godwit/transfer/link"
	"godwit/transfer/outgoing"
	"godwit/transfer/place"
	"godwit/transfer/remote"
	"godwit/transfer/request"
	"godwit/transfer/task"
	"godwit/transfer/warm"
)

// These mappings copy the fields tagged "record" or "option". Their callers handle the fields that need custom logic,
// such as those in the encrypted part of a record.
var (
	stateFields      = fields[transfer.State, recordpb.Transfer]()
	specFields       = fields[request.Spec, recordpb.Spec]()
	generationFields = fields[transfer.Generation, recordpb.Generation]()
	uploadFields     = fields[transfer.UploadRef, recordpb.Upload]()
	pinFields        = fields[request.Pin, recordpb.Pin]()
	outgoingFields   = fields[request.Outgoing, recordpb.Outgoing]()
	sessionFields    = fields[outgoing.Session, recordpb.Session]()
	networkFields    = fields[place.Network, recordpb.Network]()
	accountFields    = fields[place.Account, recordpb.Account]()
	hostLimitsFields = fields[place.HostLimits, recordpb.HostLimits]()

	syncFields         = fields[syncs.State, recordpb.Sync]()
	syncSpecFields     = fields[plan.Spec, recordpb.SyncSpec]()
	syncWorkFields     = fields[syncs.Work, recordpb.SyncWork]()
	sourceChangeFields = fields[plan.SourceChange, recordpb.SyncSourceChange]()
	previewFields      = fields[syncs.Preview, recordpb.SyncPreview]()
	bindingFields      = fields[plan.Binding, recordpb.SyncBinding]()
	disksFields        = fields[request.Disks, recordpb.SyncDisks]()
	seriesFields       = fields[syncs.EventSeries, recordpb.SyncEventSeries]()

	groupFields        = fields[group.State, recordpb.Group]()
	completionFields   = fields[completion.State, recordpb.CompletionGroup]()
	taskFields         = fields[task.State, recordpb.Task]()
	taskSpecFields     = fields[task.Spec, recordpb.TaskSpec]()
	warmFields         = fields[warm.State, recordpb.WarmState]()
	linkFields         = fields[link.Shared, recordpb.Link]()
	remoteFields       = fields[remote.Remote, recordpb.Remote]()
	remoteSecretFields = fields[remote.Secret, recordpb.RemoteSecret]()
)

func fields[S, M any]() protofield.Mapping[S, M] {
	return protofield.New[S, M](protofield.Record,
		// Strings in a record must be valid UTF-8. Invalid bytes are escaped in display text, and encoded losslessly in
		// all other strings.
		protofield.Convert("", encodeString, decodeString),
		protofield.Convert("name", encodeName, DecodeName),
		protofield.Convert("text", chars.EscapeInvalid, func(text string) string { return text }),
		protofield.Convert("size", sizeOf, fromSize),
		protofield.Convert("", encodePlace, decodePlace),
		protofield.Convert("", encodeHeaders, decodeHeaders),
		protofield.Convert("", content.Checksum.String, decodeChecksum),
		protofield.Convert("", content.Checksums.String, decodeChecksums),
		protofield.Convert("", EncodeError, DecodeError),
		protofield.Convert("", pages.RefProto, pages.RefOf),
		protofield.Convert("", pages.CountsProto, pages.CountsOf),
		protofield.Convert("", encodeWarmVersion, decodeWarmVersion),
	)
}

func encodePlace(p place.Place) string { return encodeURL(p.URL()) }

func decodePlace(stored string) place.Place { return place.Of(decodeURL(stored)) }
