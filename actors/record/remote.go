package record

import (
	"context"
	"errors"
	"fmt"

	"google.golang.org/protobuf/proto"

	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage"
	"godwit/storage/backend"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
	"godwit/transfer/remote"
)

// RemotePrefix is the key prefix for the records of remotes. The Store methods for remotes take namespace-qualified
// names, whereas [remote.Remote] values and accounts use unqualified names, because they are used within a single
// namespace.
const RemotePrefix = "remotes/"

// Remote reads a remote. It fails with remote.not_found if there is none. A secret that cannot be
// decrypted is reported in the result, so that the remote can still be shown, repaired and removed.
func (w *Store) Remote(ctx context.Context, name string) (remote.Remote, error) {
	m, version, err := w.readRemote(ctx, name)
	switch {
	case err != nil:
		return remote.Remote{}, err
	case version == "":
		return remote.Remote{}, remote.NotFound(name)
	}
	return w.decodeRemote(m), nil
}

// Remotes returns the qualified names of a namespace's remotes in order, starting after the given name.
func (w *Store) Remotes(ctx context.Context, ns, after string, limit int) ([]string, error) {
	return w.namesIn(ctx, RemotePrefix, ns, after, limit)
}

// ChangeRemote applies change to a remote and returns the result. If the remote does not exist, change receives one
// with an empty name. change may be called more than once, and any error from it is returned.
func (w *Store) ChangeRemote(ctx context.Context, name string, change func(*remote.Remote) error) (remote.Remote, error) {
	var err error
	for range maxConflicts {
		m, version, readErr := w.readRemote(ctx, name)
		if readErr != nil {
			return remote.Remote{}, readErr
		}
		r := w.decodeRemote(m)
		if err := change(&r); err != nil {
			return r, err
		}
		body, encodeErr := w.encodeRemote(m, name, &r)
		if encodeErr != nil {
			return r, fmt.Errorf("encode remote %s: %w", name, encodeErr)
		}
		if _, err = w.WriteOnce(ctx, RemotePrefix+name, version, body); err == nil {
			return r, nil
		}
		if !isWriteConflict(err) {
			break
		}
	}
	return remote.Remote{}, backend.StoreError(err)
}

// DeleteRemote deletes a remote, even if its record is damaged.
func (w *Store) DeleteRemote(ctx context.Context, name string) error {
	if _, err := w.Records.Get(ctx, RemotePrefix+name); storage.KindOf(err) == storage.ErrNotFound {
		return remote.NotFound(name)
	}
	return Discard(ctx, w.Records, RemotePrefix+name)
}

// UnreadableRemotes returns the remotes of all namespaces whose record or secret cannot be read.
func (w *Store) UnreadableRemotes(ctx context.Context) (map[Address]Reason, error) {
	found := map[Address]Reason{}
	for after := ""; ; {
		keys, err := w.Records.List(ctx, RemotePrefix, after, ListPage)
		if err != nil {
			return nil, err
		}
		for _, after = range keys {
			at := AddressOf(after)
			switch r, err := w.Remote(ctx, at.ID); {
			case errcode.Has(err, errcode.StoreCorrupt), at.Unreadable(err):
				found[at] = ReasonOf(err)
			case err != nil && !errcode.Has(err, errcode.RemoteNotFound):
				return nil, err
			case r.SecretErr != nil:
				found[at] = ReasonOf(r.SecretErr)
			}
		}
		if len(keys) < ListPage {
			return found, nil
		}
	}
}

// readRemote reads a remote's record. It returns an empty message and version if the remote does not exist.
func (w *Store) readRemote(ctx context.Context, name string) (*recordpb.Remote, storage.Version, error) {
	m := &recordpb.Remote{}
	rec, err := w.Records.Get(ctx, RemotePrefix+name)
	switch {
	case storage.KindOf(err) == storage.ErrNotFound:
		return m, "", nil
	case errors.Is(err, ErrUnserved):
		return nil, "", Unreadable(Address{KindRemote, name}, err)
	case err != nil && storage.KindOf(err) != storage.ErrCorrupt:
		return nil, "", backend.StoreError(err)
	case err != nil || proto.Unmarshal(rec.Body, m) != nil || m.GetAccount().GetRemote() != name:
		return nil, "", errcode.Errorf(errcode.StoreCorrupt, "record for remote %s is corrupt; remove the remote and create it again", name)
	}
	return m, rec.Version, nil
}

func (w *Store) decodeRemote(m *recordpb.Remote) remote.Remote {
	account := accountFields.Value(m.GetAccount())
	r := remoteFields.Value(m)
	r.Name = namespace.Plain(account.Remote)
	r.S3 = account.S3
	if len(m.GetSealed()) == 0 {
		return r
	}
	var s recordpb.RemoteSecret
	plain, err := w.Sealer.Open(RemotePrefix+account.Remote, m.GetSealed())
	switch {
	case err != nil:
		r.SecretErr = errcode.Errorf(errcode.RemoteSecret, "secret for remote %s is corrupt or was encrypted with a different secrets key", r.Name)
		r.SecretErr.Err = err
	case proto.Unmarshal(plain, &s) != nil || s.GetRecipient() != r.Recipient():
		r.SecretErr = errcode.Errorf(errcode.RemoteSecret, "secret for remote %s belongs to a different server", r.Name)
	default:
		r.Secret = remoteSecretFields.Value(&s)
	}
	return r
}

// encodeRemote encodes a remote. It preserves unknown fields in m, and any secret that could not be decrypted.
func (w *Store) encodeRemote(m *recordpb.Remote, name string, r *remote.Remote) ([]byte, error) {
	account := r.Account()
	account.Remote = name
	m.WriteId = newWriteID()
	m.Account = accountFields.Optional(&account)
	remoteFields.Encode(m, r)
	switch s := r.Secret; {
	case r.SecretErr != nil:
	case s == remote.Secret{}:
		m.Sealed = nil
	default:
		secret := remoteSecretFields.Message(&s)
		secret.Recipient = r.Recipient()
		plain, err := proto.Marshal(secret)
		if err != nil {
			return nil, err
		}
		if m.Sealed, err = w.Sealer.Seal(RemotePrefix+name, plain); err != nil {
			return nil, err
		}
	}
	return proto.Marshal(m)
}
