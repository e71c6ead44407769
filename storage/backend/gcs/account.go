package gcs

import (
	"cmp"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"time"

	"golang.org/x/oauth2/google"

	"godwit/internal/network"
	"godwit/storage/backend"
	"godwit/storage/backend/account"
)

const (
	defaultEndpoint = "https://storage.googleapis.com"
	scope           = "https://www.googleapis.com/auth/cloud-platform"
	tokenTimeout    = 30 * time.Second
)

// Provider describes Google Cloud Storage accounts.
var Provider = account.Provider{
	Scheme:          "gs",
	FromEnvironment: fromEnvironment,
	Variables:       []string{"GOOGLE_", "CLOUDSDK_"},
	SecretFiles:     secretFiles,
	Complete:        complete,
	FindToken:       findToken,
	Driver: func(cfg account.Config) backend.Driver {
		uploads := &uploads{}
		return account.Driver(cfg, newClient, func(b account.Binding[*client]) backend.Backend {
			return &Backend{account: b, pool: cfg.Pool, uploads: uploads}
		})
	},
}

func secretFiles(home string) []string {
	return []string{
		os.Getenv("GOOGLE_APPLICATION_CREDENTIALS"),
		os.Getenv("CLOUDSDK_CONFIG"),
		filepath.Join(home, ".config", "gcloud"),
	}
}

func fromEnvironment() (account.Settings, error) {
	s := account.Settings{
		Endpoint: os.Getenv("STORAGE_EMULATOR_HOST"),
		User:     cmp.Or(os.Getenv("GOOGLE_CLOUD_PROJECT"), os.Getenv("CLOUDSDK_CORE_PROJECT")),
	}
	s.Anonymous = s.Endpoint != ""
	if s.Anonymous && !strings.Contains(s.Endpoint, "://") {
		s.Endpoint = "http://" + s.Endpoint
	}
	return s, nil
}

func complete(s account.Settings) (account.Settings, error) {
	s.Endpoint = strings.TrimRight(cmp.Or(s.Endpoint, defaultEndpoint), "/")
	s.Endpoint = strings.TrimSuffix(s.Endpoint, apiPath) // rclone's endpoints include it
	if u, e := network.ParseURL(s.Endpoint); e != nil || u.User != nil || strings.ContainsAny(s.Endpoint, "?#") {
		return s, errors.New("invalid Google Cloud Storage endpoint: expected a URL such as " + defaultEndpoint)
	}
	if s.Secret == "" {
		return s, nil
	}
	var file credentialFile
	if json.Unmarshal([]byte(s.Secret), &file) != nil || file.Type != google.ServiceAccount {
		return s, errors.New(`secret must be a service account JSON key with "type": "service_account"`)
	}
	s.User = cmp.Or(s.User, file.Project)
	return s, nil
}

// credentialFile holds the credential file fields that the OAuth library does not expose.
type credentialFile struct {
	Type         google.CredentialsType `json:"type"`
	Project      string                 `json:"project_id"`
	QuotaProject string                 `json:"quota_project_id"`
}
