package auth

import (
	"context"
	"crypto"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"github.com/go-jose/go-jose/v4"

	"godwit/internal/textfile"
	"godwit/node/config"
)

const (
	// keysMaxAge is how long keys are used before they are fetched again, so that a key that the
	// issuer has withdrawn stops working.
	keysMaxAge = 10 * time.Minute
	// keysMinAge is the minimum interval between fetches triggered by tokens with unknown keys.
	keysMinAge = 10 * time.Second
)

// keySet caches the keys of an issuer, and keeps them while the issuer is unavailable. The
// library's key set is not used, because it fetches the keys for every forged token, and otherwise
// never notices that a key was withdrawn.
type keySet struct {
	// read returns a JSON Web Key Set.
	read func(context.Context) ([]byte, error)
	log  *slog.Logger

	last atomic.Pointer[fetched]
	// fetching is held during a fetch.
	fetching sync.Mutex
}

// fetched holds an issuer's cached keys and the time of the last attempt to fetch them, whether or not it succeeded.
type fetched struct {
	keys []crypto.PublicKey
	at   time.Time
}

func newKeySet(cfg config.Issuer, log *slog.Logger) (k *keySet, err error) {
	k = &keySet{log: log}
	k.last.Store(&fetched{})
	if cfg.KeysFile == "" {
		k.read, err = discovery(cfg)
		return k, err
	}
	k.read = func(context.Context) ([]byte, error) { return textfile.ReadFile(cfg.KeysFile) }
	_, err = k.fetch(context.Background())
	return k, err
}

// VerifySignature implements [oidc.KeySet].
func (k *keySet) VerifySignature(ctx context.Context, jwt string) ([]byte, error) {
	payload, err := (&oidc.StaticKeySet{PublicKeys: k.last.Load().keys}).VerifySignature(ctx, jwt)
	if err == nil {
		return payload, nil
	}
	// The issuer may have rotated its keys, so refresh them and try again.
	return (&oidc.StaticKeySet{PublicKeys: k.get(ctx, keysMinAge)}).VerifySignature(ctx, jwt)
}

// get returns the keys, and fetches them first if the last attempt is older than maxAge.
func (k *keySet) get(ctx context.Context, maxAge time.Duration) []crypto.PublicKey {
	last := k.last.Load()
	if len(last.keys) == 0 {
		maxAge = keysMinAge
	}
	if time.Since(last.at) < maxAge {
		return last.keys
	}
	if !k.fetching.TryLock() {
		if maxAge > keysMinAge {
			return last.keys // a routine refresh blocks only the call that started it
		}
		k.fetching.Lock()
	}
	defer k.fetching.Unlock()
	if now := k.last.Load(); now != last {
		return now.keys
	}
	keys, err := k.fetch(context.WithoutCancel(ctx)) // other calls wait for the result
	if err != nil {
		k.log.WarnContext(ctx, "failed to fetch issuer signing keys", slog.Any("error", err))
		keys = last.keys
	}
	k.last.Store(&fetched{keys, time.Now()})
	return keys
}

func (k *keySet) fetch(ctx context.Context) ([]crypto.PublicKey, error) {
	document, err := k.read(ctx)
	if err != nil {
		return nil, err
	}
	return parseKeys(document)
}

// parseKeys returns the public signing keys of a JSON Web Key Set. Keys of unknown types are skipped, as RFC 7517
// recommends.
func parseKeys(document []byte) ([]crypto.PublicKey, error) {
	var set struct {
		Keys []json.RawMessage `json:"keys"`
	}
	if err := json.Unmarshal(document, &set); err != nil {
		return nil, fmt.Errorf("invalid JSON Web Key Set: %w", err)
	}
	var keys []crypto.PublicKey
	for _, raw := range set.Keys {
		var key jose.JSONWebKey
		if json.Unmarshal(raw, &key) == nil && key.IsPublic() && key.Use != "enc" {
			keys = append(keys, key.Key)
		}
	}
	if len(keys) == 0 {
		return nil, errors.New("key set contains no public signing key")
	}
	return keys, nil
}
