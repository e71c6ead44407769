// Package accounttest wraps the fake object stores in a common interface, so that one test can cover every account provider.
package accounttest

import (
	"net/http"
	"strings"

	"godwit/storage/backend/account"
	"godwit/storage/backend/azure"
	"godwit/storage/backend/azure/azuretest"
	"godwit/storage/backend/gcs"
	"godwit/storage/backend/gcs/gcstest"
)

// Schemes lists the URL schemes supported by [New].
var Schemes = []string{"az", "gs"}

// Store is a fake object store with a single bucket. In its methods, server is the URL at which the test serves the
// store.
type Store interface {
	http.Handler
	Provider() account.Provider
	// Settings returns the fake's endpoint and a secret that it accepts.
	Settings(server string) account.Settings
	// Variable returns an environment variable that gives access to the fake.
	Variable(server string) (name, value string)

	Put(key string, data []byte)
	Get(key string) (o Object, exists bool)
	Delete(key string)
	Keys() []string
}

// Object holds the content and metadata of an object in a Store.
type Object struct {
	Data                      []byte
	ContentType, StorageClass string
}

// New returns an empty store for one of [Schemes].
func New(scheme, bucket string) Store {
	if scheme == gcs.Provider.Scheme {
		return googleStore{gcstest.New(bucket), bucket}
	}
	fake := &azuretest.Fake{}
	fake.CreateContainers(bucket)
	return azureStore{fake, bucket + "/"}
}

type azureStore struct {
	*azuretest.Fake
	prefix string
}

func (azureStore) Provider() account.Provider { return azure.Provider }

func (azureStore) Settings(server string) account.Settings {
	endpoint := server + "/" + azuretest.Account
	return account.Settings{Endpoint: endpoint, Secret: azuretest.ConnectionString(endpoint)}
}

func (s azureStore) Variable(server string) (name, value string) {
	return "AZURE_STORAGE_CONNECTION_STRING", s.Settings(server).Secret
}

func (s azureStore) Put(key string, data []byte) {
	s.Fake.Put(s.prefix+key, azuretest.Blob{Data: data})
}
func (s azureStore) Delete(key string) { s.Fake.Delete(s.prefix + key) }

func (s azureStore) Get(key string) (Object, bool) {
	b, exists := s.Fake.Get(s.prefix + key)
	return Object{b.Data, b.Header.Get("Content-Type"), b.Header.Get("X-Ms-Access-Tier")}, exists
}

func (s azureStore) Keys() (keys []string) {
	for _, name := range s.Names() {
		keys = append(keys, strings.TrimPrefix(name, s.prefix))
	}
	return keys
}

type googleStore struct {
	*gcstest.Fake
	bucket string
}

func (googleStore) Provider() account.Provider { return gcs.Provider }

func (s googleStore) Settings(server string) account.Settings {
	return account.Settings{Endpoint: server, Secret: s.Secret()}
}

func (googleStore) Variable(server string) (name, value string) {
	return "STORAGE_EMULATOR_HOST", server
}

func (s googleStore) Put(key string, data []byte) {
	s.Fake.Put(s.bucket, key, gcstest.Object{Data: data})
}
func (s googleStore) Delete(key string) { s.Fake.Delete(s.bucket, key) }
func (s googleStore) Keys() []string    { return s.Fake.Keys(s.bucket) }

func (s googleStore) Get(key string) (Object, bool) {
	o, exists := s.Fake.Get(s.bucket, key)
	return Object{o.Data, o.ContentType, o.StorageClass}, exists
}
