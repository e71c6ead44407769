package s3_test

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"godwit/internal/faulttest"
	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/backend/s3"
	"godwit/storage/backend/s3/s3test"
	"godwit/storage/storagetest"
)

// setAWS sets the AWS variables and files of the test, and removes all others.
func setAWS(t *testing.T, env map[string]string, config, credentials string) {
	t.Helper()
	for _, entry := range os.Environ() {
		if name, _, _ := strings.Cut(entry, "="); strings.HasPrefix(name, "AWS_") {
			t.Setenv(name, "")
		}
	}
	home := t.TempDir()
	t.Setenv("HOME", home)
	t.Setenv("AWS_EC2_METADATA_DISABLED", "true")
	for name, value := range env {
		t.Setenv(name, value)
	}
	if err := os.Mkdir(filepath.Join(home, ".aws"), 0o700); err != nil {
		t.Fatal(err)
	}
	for name, content := range map[string]string{"config": config, "credentials": credentials} {
		if err := os.WriteFile(filepath.Join(home, ".aws", name), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

const awsConfig = `[default]
region = eu-north-1
endpoint_url = http://default
s3 =
    max_concurrent_requests = 20
    addressing_style = path

[profile work]
region=eu-west-1 
services = work-services
endpoint_url = http://work

[services work-services]
ec2 =
  endpoint_url = http://ec2
s3 =
  endpoint_url = http://s3.work
`

func TestSettingsAreThoseOfTheCommandLine(t *testing.T) {
	for name, tc := range map[string]struct {
		env  map[string]string
		cfg  s3.Config
		want string
	}{
		"default profile":  {nil, s3.Config{}, "http://default?addressing=path&region=eu-north-1"},
		"services section": {map[string]string{"AWS_PROFILE": "work"}, s3.Config{}, "http://s3.work?region=eu-west-1"},
		"variables first": {
			map[string]string{"AWS_PROFILE": "work", "AWS_ENDPOINT_URL": "http://env", "AWS_DEFAULT_REGION": "old", "AWS_REGION": "new"},
			s3.Config{},
			"http://env?region=new",
		},
		"of the service first": {map[string]string{"AWS_ENDPOINT_URL": "http://env", "AWS_ENDPOINT_URL_S3": "http://s3.env"}, s3.Config{}, "http://s3.env?addressing=path&region=eu-north-1"},
		"endpoints ignored":    {map[string]string{"AWS_ENDPOINT_URL": "http://env", "AWS_IGNORE_CONFIGURED_ENDPOINT_URLS": "true"}, s3.Config{}, "?addressing=path&region=eu-north-1"},
		"what is said counts":  {nil, s3.Config{Endpoint: "http://said", Region: "here", Addressing: s3.AddressVirtual}, "http://said?addressing=virtual&region=here"},
		"keys, other profile":  {map[string]string{"AWS_PROFILE": "none", "AWS_ACCESS_KEY_ID": "id"}, s3.Config{}, "?region=us-east-1"},
	} {
		t.Run(name, func(t *testing.T) {
			setAWS(t, tc.env, awsConfig, "")
			cfg, err := tc.cfg.WithEnvironment()
			if got := cfg.Site(); err != nil || got != tc.want {
				t.Errorf("got %s, %v, want %s", got, err, tc.want)
			}
		})
	}
}

func TestSettingsThatAreWrong(t *testing.T) {
	for name, env := range map[string]map[string]string{
		"profile":   {"AWS_PROFILE": "none"},
		"CA bundle": {"AWS_CA_BUNDLE": "/nowhere.pem"},
	} {
		t.Run(name, func(t *testing.T) {
			setAWS(t, env, awsConfig, "")
			_, err := s3.Config{}.WithEnvironment()
			wantKind(t, err, storage.ErrInvalid)
			for variable := range env {
				if !strings.Contains(err.Error(), variable) {
					t.Errorf("%v does not name %s", err, variable)
				}
			}
		})
	}
}

// Expired credentials are loaded again, and if there are none the error says why.
func TestCredentialsAreReadAgain(t *testing.T) {
	const keys = "[default]\naws_access_key_id = id\naws_secret_access_key = s\naws_session_token = "
	setAWS(t, nil, "", keys+"old")
	file := filepath.Join(os.Getenv("HOME"), ".aws", "credentials")
	f := s3test.NewFake(t)
	f.SetFaults(func(c s3test.Call) s3test.Fault {
		if c.Header.Get("X-Amz-Security-Token") == "new" {
			return s3test.Fault{}
		}
		if err := os.WriteFile(file, []byte(keys+"new"), 0o600); err != nil {
			t.Error(err)
		}
		return s3test.Fault{Status: http.StatusBadRequest, Code: "ExpiredToken"}
	})
	open := func() *s3.Backend {
		cfg, err := s3.Config{Endpoint: f.Endpoint, Pool: backend.NewBufferPool(poolBytes)}.WithEnvironment()
		if err != nil {
			t.Fatal(err)
		}
		store, err := s3.New(cfg)
		if err != nil {
			t.Fatal(err)
		}
		return store
	}
	publish(t, open(), "bucket/k")

	f.SetFaults(func(s3test.Call) s3test.Fault {
		return s3test.Fault{Status: http.StatusForbidden, Code: "AccessDenied"}
	})
	for content, want := range map[string]string{
		"":                                    "no credentials found in the AWS settings",
		"[default]\naws_access_key_id = half": "partial credentials",
	} {
		if err := os.WriteFile(file, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := open().Stat(t.Context(), storagetest.At("bucket/k")); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v does not say %q", err, want)
		}
	}
}

// metadata is a metadata service with credentials that counts requests.
func metadata(t *testing.T) (url string, asked *atomic.Int32) {
	t.Helper()
	asked = new(atomic.Int32)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		asked.Add(1)
		http.Error(w, "no roles here", http.StatusNotFound)
	}))
	t.Cleanup(server.Close)
	return server.URL, asked
}

// The metadata service is used only for AWS, and not if that is forbidden.
func TestMetadataServiceIsAskedForAWSOnly(t *testing.T) {
	answer := func(http.RoundTripper) http.RoundTripper {
		return roundTripper(func(r *http.Request) (*http.Response, error) {
			return &http.Response{StatusCode: http.StatusNotFound, Header: http.Header{}, Body: http.NoBody, Request: r}, nil
		})
	}
	for name, tc := range map[string]struct {
		endpoint, disabled string
		asked              bool
	}{
		"AWS":           {"", "", true},
		"AWS, disabled": {"", "TRUE", false},
		"private":       {"http://127.0.0.1:1", "", false},
	} {
		t.Run(name, func(t *testing.T) {
			url, asked := metadata(t)
			setAWS(t, map[string]string{"AWS_EC2_METADATA_DISABLED": tc.disabled, "AWS_EC2_METADATA_SERVICE_ENDPOINT": url}, "", "")
			cfg, err := s3.Config{Endpoint: tc.endpoint, Pool: backend.NewBufferPool(poolBytes), WrapTransport: answer}.WithEnvironment()
			if err != nil {
				t.Fatal(err)
			}
			store, err := s3.New(cfg)
			if err != nil {
				t.Fatal(err)
			}
			if asked.Load() != 0 {
				t.Error("asked before anything was wanted")
			}
			_, err = store.Stat(t.Context(), storagetest.At("bucket/k"))
			wantKind(t, err, storage.ErrNotFound)
			if got := asked.Load() > 0; got != tc.asked {
				t.Errorf("asked: %v", got)
			}
		})
	}
}

// A role is assumed with a token or with the keys of another profile, at the endpoint that is set
// for STS, with the CAs of AWS_CA_BUNDLE.
func TestRoles(t *testing.T) {
	var form atomic.Value
	sts := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		form.Store(r.FormValue("Action") + " " + r.FormValue("RoleArn") + " " + r.FormValue("WebIdentityToken"))
		answer := r.FormValue("Action")
		w.Write([]byte("<" + answer + `Response xmlns="https://sts.amazonaws.com/doc/2011-06-15/"><` + answer + "Result><Credentials>" +
			"<AccessKeyId>role</AccessKeyId><SecretAccessKey>s</SecretAccessKey><SessionToken>session</SessionToken><Expiration>2999-01-01T00:00:00Z</Expiration>" +
			"</Credentials></" + answer + "Result></" + answer + "Response>"))
	}))
	defer sts.Close()
	folder := t.TempDir()
	token := filepath.Join(folder, "token")
	bundle := filepath.Join(folder, "ca.pem")
	for path, content := range map[string][]byte{token: []byte("jwt"), bundle: certificateOf(sts)} {
		if err := os.WriteFile(path, content, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for name, tc := range map[string]struct {
		env    map[string]string
		config string
		want   string
	}{
		"variables": {map[string]string{"AWS_WEB_IDENTITY_TOKEN_FILE": token, "AWS_ROLE_ARN": "arn:r"}, "", "AssumeRoleWithWebIdentity arn:r jwt"},
		"profile":   {nil, "[default]\nrole_arn = arn:r\nweb_identity_token_file = " + token, "AssumeRoleWithWebIdentity arn:r jwt"},
		"other profile": {
			map[string]string{"AWS_PROFILE": "work"},
			"[profile work]\nrole_arn = arn:r\nsource_profile = base\n[profile base]\naws_access_key_id = id\naws_secret_access_key = secret", "AssumeRole arn:r ",
		},
	} {
		t.Run(name, func(t *testing.T) {
			f := s3test.NewFake(t)
			var session atomic.Value
			f.SetFaults(func(c s3test.Call) s3test.Fault {
				faulttest.Hit(t)
				session.Store(c.Header.Get("X-Amz-Security-Token"))
				return s3test.Fault{}
			})
			setAWS(t, tc.env, tc.config, "")
			t.Setenv("AWS_ENDPOINT_URL_STS", sts.URL)
			t.Setenv("AWS_CA_BUNDLE", bundle)
			cfg, err := s3.Config{Endpoint: f.Endpoint, Pool: backend.NewBufferPool(poolBytes)}.WithEnvironment()
			if err != nil {
				t.Fatal(err)
			}
			store, err := s3.New(cfg)
			if err != nil {
				t.Fatal(err)
			}
			_, err = store.Stat(t.Context(), storagetest.At("bucket/k"))
			wantKind(t, err, storage.ErrNotFound)
			if form.Load() != tc.want || session.Load() != "session" {
				t.Errorf("asked for %q, sent session %q", form.Load(), session.Load())
			}
		})
	}
}
