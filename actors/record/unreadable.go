package record

import (
	"cmp"
	"context"
	"errors"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
)

// An unreadable record is quarantined: it is listed as failed, and requests for it are rejected until it becomes
// readable or a user removes it.

// These errors are for records that may be intact but cannot be read by this node.
var (
	ErrUnknownKey  = errors.New("secrets key not found")
	ErrLaterFormat = errors.New("written by a newer version of godwit")
	ErrUnserved    = errors.New(errcode.UnservedText)
)

// Reason explains why a record cannot be read. The values are used as metric labels.
type Reason string

// Reasons why a record cannot be read.
const (
	Damaged     Reason = "damaged"
	UnknownKey  Reason = "unknown_key"
	LaterFormat Reason = "later_format"
	Unserved    Reason = "unserved"
)

// ReasonOf classifies an error from reading a record on this node.
func ReasonOf(err error) Reason {
	switch {
	case errors.Is(err, ErrUnknownKey):
		return UnknownKey
	case errors.Is(err, ErrLaterFormat):
		return LaterFormat
	case errors.Is(err, ErrUnserved):
		return Unserved
	}
	return Damaged
}

// IsIntact reports whether a local read error could be resolved by a different encryption key, a newer release, or
// repairing the store.
func IsIntact(err error) bool { return ReasonOf(err) != Damaged }

// LacksBody reports whether err means that a record exists but its content cannot be retrieved, because it is corrupt
// or the store refuses to return it.
func LacksBody(err error) bool {
	return storage.KindOf(err) == storage.ErrCorrupt || errors.Is(err, ErrUnserved)
}

// kindWords maps each kind to its display name and to the CLI command that removes it.
var kindWords = map[Kind]struct{ noun, command string }{
	KindTransfer:   {"transfer", "transfer"},
	KindCompletion: {"completion group", "completion"},
	KindGroup:      {"transfer group", "group"},
	KindTask:       {"task", "task"},
	KindSync:       {"sync", "sync"},
	KindBatch:      {"batch", ""},
	KindWarm:       {"warm set", "warm"},
	KindRemote:     {"remote", "remote"},
}

// Noun returns the kind's display name, or "" for an unknown kind.
func (k Kind) Noun() string { return kindWords[k].noun }

// Describe returns a record's display name, including its namespace unless that is the default.
func (a Address) Describe() string {
	ns, id := namespace.Split(a.ID)
	if ns != namespace.Default {
		id += " in namespace " + ns
	}
	return a.Kind.Noun() + " " + id
}

// Unreadable returns the error for a record that cannot be read; see [Reason].
func Unreadable(at Address, cause error) *errcode.Error {
	ns, name := namespace.Split(at.ID)
	command := "godwit " + kindWords[at.Kind].command + " rm " + name
	if ns != namespace.Default {
		command += " -n " + ns
	}
	remove := "remove it with '" + command + "'"
	switch {
	case at.Kind == KindBatch && ReasonOf(cause) == Unserved:
		remove = "cancel the sync run"
	case at.Kind == KindBatch:
		remove = "remove it with 'godwit state fsck --repair'"
	}
	reason := errcode.RecordUnreadable
	switch ReasonOf(cause) {
	case UnknownKey:
		remove = "add that key to the secrets key file, or " + remove
	case LaterFormat:
		remove = "upgrade godwit, or " + remove
	case Unserved:
		reason = errcode.RecordUnserved
		remove = "fix access to the object in the state store, or " + remove
	}
	why := cause.Error()
	if e, ok := errors.AsType[*errcode.Error](cause); ok {
		why = e.Message
	}
	return &errcode.Error{
		Code:    errcode.Quarantined,
		Reason:  reason,
		Noun:    at.Kind.Noun(),
		Subject: at.ID,
		Err:     cause,
		Message: at.Kind.Noun() + " " + name + " was quarantined because its record is unreadable (" + why + "); " + remove,
	}
}

// IsUnreadable reports whether e is an [Unreadable] error, from this node or another one.
func IsUnreadable(e *errcode.Error) bool {
	return e != nil && e.Code == errcode.Quarantined && e.Reason.ConcernsRecord()
}

// IsUnserved reports whether e is an [Unreadable] error for a record that the state store refuses to return; see
// [Unserved].
func IsUnserved(e *errcode.Error) bool {
	return IsUnreadable(e) && e.Reason == errcode.RecordUnserved
}

// AsOutage converts an [Unserved] error into a transient one, and returns other errors unchanged. Users get the error
// immediately, but jobs that depend on the record should wait as they would during a store outage.
func AsOutage(err error) error {
	e, _ := errors.AsType[*errcode.Error](err)
	if !IsUnserved(e) {
		return err
	}
	outage := *e
	outage.Code = errcode.StoreUnavailable
	return &outage
}

// Unreadable reports whether err says that the record at this address is unreadable. It returns false if err is about
// some other record that the request needed.
func (a Address) Unreadable(err error) bool {
	e, _ := errors.AsType[*errcode.Error](err)
	return IsUnreadable(e) && e.Noun == a.Kind.Noun() && e.Subject == a.ID
}

// Discard deletes a record without decoding it.
func Discard(ctx context.Context, records storage.RecordStore, key string) error {
	var err error
	for range maxConflicts {
		var rec storage.Record
		rec, err = records.Get(ctx, key)
		switch {
		case storage.KindOf(err) == storage.ErrNotFound:
			return nil
		case LacksBody(err):
			rec.Version, err = listedVersion(ctx, records, key)
		}
		if err == nil {
			err = records.Delete(ctx, key, cmp.Or(rec.Version, storage.Unversioned))
		}
		if err == nil {
			return nil
		}
		if !isWriteConflict(err) {
			break
		}
	}
	return backend.StoreError(err)
}

// listedVersion returns a record's version from the store's listing, for use when the store cannot return the record's
// body.
func listedVersion(ctx context.Context, records storage.RecordStore, key string) (storage.Version, error) {
	listed, err := records.ListVersions(ctx, key, "", 1)
	if len(listed) == 0 || listed[0].Key != key {
		return "", err
	}
	return listed[0].Version, nil
}
