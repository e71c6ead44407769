package s3_test

import (
	"crypto/sha1"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/backend/s3"
	"godwit/storage/backend/s3/aws"
	"godwit/storage/storagetest"
)

// cloud fakes STS, SSO, the container credentials endpoint, the metadata service, and S3, without
// using the network.
type cloud struct {
	url string
	// status maps a service's name to the status of its responses. The default is 200.
	status map[string]int
	// lifetime is that of the credentials that the services hand out.
	lifetime time.Duration

	mu sync.Mutex // guards the fields below
	// calls lists the services that were called, and signers lists the keys that signed the
	// requests to S3.
	calls, signers []string
}

func keyOf(r *http.Request) string {
	_, key, _ := strings.Cut(r.Header.Get("Authorization"), "Credential=")
	key, _, _ = strings.Cut(key, "/")
	return key
}

func (c *cloud) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	expires := time.Now().Add(c.lifetime).UTC()
	keys := `{"Code":"Success","AccessKeyId":%q,"SecretAccessKey":"s","Token":"t","Expiration":"` + expires.Format(time.RFC3339) + `"}`
	var service, body string
	switch action := r.FormValue("Action"); {
	case action != "":
		service = "sts"
		body = fmt.Sprintf("<%sResponse><%[1]sResult><Credentials><AccessKeyId>role-of-%s</AccessKeyId><SecretAccessKey>s</SecretAccessKey>"+
			"<SessionToken>t</SessionToken><Expiration>%s</Expiration></Credentials></%[1]sResult></%[1]sResponse>",
			action, keyOf(r)+r.FormValue("WebIdentityToken"), expires.Format(time.RFC3339))
	case r.URL.Path == "/federation/credentials":
		service = "sso"
		body = fmt.Sprintf(`{"roleCredentials":{"accessKeyId":"sso","secretAccessKey":"s","sessionToken":"t","expiration":%d}}`, expires.UnixMilli())
	case r.URL.Path == "/container":
		service = "container"
		body = fmt.Sprintf(keys, "container")
	case r.URL.Path == "/latest/api/token":
		w.Header().Set("X-Aws-Ec2-Metadata-Token-Ttl-Seconds", "300")
		fmt.Fprint(w, "token")
		return
	case strings.HasSuffix(r.URL.Path, "/security-credentials/"):
		service = "metadata"
		body = "machine"
	default:
		fmt.Fprintf(w, keys, "machine")
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.calls = append(c.calls, service)
	if status := c.status[service]; status != 0 {
		w.WriteHeader(status)
		return
	}
	fmt.Fprint(w, body)
}

// RoundTrip responds as a bucket in a different region, so that every request is signed a second
// time.
func (c *cloud) RoundTrip(r *http.Request) (*http.Response, error) {
	resp := &http.Response{StatusCode: http.StatusNotFound, Header: http.Header{}, Body: http.NoBody, Request: r}
	if !strings.Contains(r.URL.Host, "eu-west-1") {
		resp.StatusCode = http.StatusMovedPermanently
		resp.Header.Set("X-Amz-Bucket-Region", "eu-west-1")
		return resp, nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.signers = append(c.signers, keyOf(r))
	return resp, nil
}

// open returns a store at AWS with a profile and variables, in which URL and HOME are replaced.
func (c *cloud) open(t *testing.T, profile string, env map[string]string) *s3.Backend {
	t.Helper()
	server := httptest.NewServer(c)
	t.Cleanup(server.Close)
	c.url = server.URL
	setAWS(t, map[string]string{
		"AWS_ENDPOINT_URL_STS": c.url, "AWS_ENDPOINT_URL_SSO": c.url, "AWS_ENDPOINT_URL_SSO_OIDC": c.url,
		"AWS_EC2_METADATA_SERVICE_ENDPOINT": c.url, "AWS_EC2_METADATA_DISABLED": "false",
	}, "", "")
	home := os.Getenv("HOME")
	expand := strings.NewReplacer("URL", c.url, "HOME", home).Replace
	for name, value := range env {
		t.Setenv(name, expand(value))
	}
	for name, content := range map[string]string{
		".aws/config": "[default]\n" + expand(profile) + "\n[profile base]\naws_access_key_id = base\naws_secret_access_key = s\n",
		fmt.Sprintf(".aws/sso/cache/%x.json", sha1.Sum([]byte("start"))): `{"accessToken":"t","expiresAt":"2999-01-01T00:00:00Z"}`,
		"jwt":     "jwt",
		"my keys": "#!/bin/sh\necho run >>\"$HOME/runs\"\necho '{\"Version\":1,\"AccessKeyId\":\"process\",\"SecretAccessKey\":\"canary\"}'$1\n",
	} {
		path := filepath.Join(home, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(content), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	cfg, err := s3.Config{Pool: backend.NewBufferPool(poolBytes), WrapTransport: func(http.RoundTripper) http.RoundTripper { return c }}.WithEnvironment()
	if err != nil {
		t.Fatal(err)
	}
	store, err := s3.New(cfg)
	if err != nil {
		t.Fatal(err)
	}
	return store
}

const (
	ownKeys    = "aws_access_key_id = own\naws_secret_access_key = s\n"
	roleARN    = "role_arn = arn:aws:iam::1:role/r\n"
	ssoProfile = "sso_start_url = start\nsso_region = us-east-1\nsso_account_id = 1\nsso_role_name = r\n"
)

var (
	inContainer = map[string]string{"AWS_CONTAINER_CREDENTIALS_FULL_URI": "URL/container"}
	withKeys    = map[string]string{"AWS_ACCESS_KEY_ID": "env", "AWS_SECRET_ACCESS_KEY": "s"}
	withToken   = map[string]string{"AWS_WEB_IDENTITY_TOKEN_FILE": "HOME/jwt", "AWS_ROLE_ARN": "arn:aws:iam::1:role/r"}
)

// Each source of credentials is consulted once for several requests.
func TestSourcesOfCredentials(t *testing.T) {
	for name, tc := range map[string]struct {
		profile    string
		env        map[string]string
		status     map[string]int
		key, calls string
	}{
		"variables first":      {profile: ownKeys, env: withKeys, key: "env"},
		"capitals and #":       {profile: "AWS_ACCESS_KEY_ID = own#1\nAWS_SECRET_ACCESS_KEY = s", key: "own#1"},
		"quoted program":       {profile: `credential_process = "HOME/my keys"`, key: "process", calls: "run"},
		"quoted argument":      {profile: `credential_process = "HOME/my keys" ""`, key: "process", calls: "run"},
		"SSO":                  {profile: ssoProfile, key: "sso", calls: "sso"},
		"container":            {env: inContainer, key: "container", calls: "container"},
		"machine":              {key: "machine", calls: "metadata"},
		"none":                 {status: map[string]int{"metadata": 404}, calls: "metadata"},
		"token before profile": {profile: ownKeys, env: withToken, key: "role-of-jwt", calls: "sts"},
		"role of profile":      {profile: roleARN + ownKeys + "source_profile = base", key: "role-of-base", calls: "sts"},
		"role of variables":    {profile: roleARN + "credential_source = Environment", env: withKeys, key: "role-of-env", calls: "sts"},
		"role of container":    {profile: roleARN + "credential_source = EcsContainer", env: inContainer, key: "role-of-container", calls: "container sts"},
		"role of machine":      {profile: roleARN + "credential_source = Ec2InstanceMetadata", key: "role-of-machine", calls: "metadata sts"},
	} {
		t.Run(name, func(t *testing.T) {
			c := &cloud{status: tc.status, lifetime: time.Hour}
			store := c.open(t, tc.profile, tc.env)
			for range 2 {
				_, err := store.Stat(t.Context(), storagetest.At("bucket/k"))
				wantKind(t, err, storage.ErrNotFound)
			}
			runs, _ := os.ReadFile(filepath.Join(os.Getenv("HOME"), "runs"))
			calls := strings.Join(append(c.calls, strings.Fields(string(runs))...), " ")
			if got := strings.Join(c.signers, " "); got != tc.key+" "+tc.key || calls != tc.calls {
				t.Errorf("signed by %q after calls to %q", got, calls)
			}
		})
	}
}

func TestSTSFollowsTheEndpointSettings(t *testing.T) {
	const (
		wrong    = "http://127.0.0.1:1"
		role     = roleARN + "source_profile = base\n"
		general  = "AWS_ENDPOINT_URL"
		specific = "AWS_ENDPOINT_URL_STS"
	)
	for name, tc := range map[string]struct {
		profile, chosen string
		token           bool
		env             map[string]string
	}{
		"web identity":           {token: true, env: map[string]string{general: "URL"}},
		"role":                   {profile: role, env: map[string]string{general: "URL"}},
		"profile":                {profile: role + "endpoint_url = URL"},
		"variable first":         {profile: role + "endpoint_url = " + wrong, env: map[string]string{general: "URL"}},
		"chosen profile first":   {profile: role + "endpoint_url = URL", chosen: "default", env: map[string]string{general: wrong}},
		"variable of STS first":  {token: true, env: map[string]string{general: wrong, specific: "URL"}},
		"also before a profile":  {profile: role + "endpoint_url = " + wrong, chosen: "default", env: map[string]string{specific: "URL"}},
		"section of STS first":   {profile: role + "endpoint_url = " + wrong + "\nservices = s\n[services s]\nsts =\n  endpoint_url = URL"},
		"not the variable of S3": {token: true, env: map[string]string{general: "URL", "AWS_ENDPOINT_URL_S3": wrong}},
	} {
		t.Run(name, func(t *testing.T) {
			env := map[string]string{specific: ""}
			maps.Copy(env, tc.env)
			if tc.token {
				maps.Copy(env, withToken)
			}
			c := &cloud{lifetime: time.Hour}
			c.open(t, tc.profile, env)
			found, err := aws.Find(t.Context(), aws.Server{Endpoint: wrong, Region: "us-east-1", Profile: tc.chosen})
			if err != nil || !strings.HasPrefix(found.ID, "role-of-") {
				t.Errorf("found the key %q, %v; want that of the role", found.ID, err)
			}
		})
	}
}

// The machine has a role in all these cases, but the role must not be used in place of the failed
// source.
func TestFailedSourceOfCredentialsIsAnError(t *testing.T) {
	for name, tc := range map[string]struct {
		profile string
		env     map[string]string
		status  map[string]int
		kind    storage.Kind
	}{
		"role refused":      {roleARN + ownKeys + "source_profile = base", nil, map[string]int{"sts": 403}, storage.ErrDenied},
		"role needs MFA":    {roleARN + "source_profile = base\nmfa_serial = 1", nil, nil, storage.ErrDenied},
		"token refused":     {ownKeys, withToken, map[string]int{"sts": 400}, storage.ErrDenied},
		"SSO refused":       {ssoProfile, nil, map[string]int{"sso": 401}, storage.ErrDenied},
		"SSO without login": {strings.Replace(ssoProfile, "= start", "= other", 1), nil, nil, storage.ErrDenied},
		"program fails":     {"credential_process = false", inContainer, nil, storage.ErrDenied},
		"program garbles":   {`credential_process = "HOME/my keys" x`, nil, nil, storage.ErrDenied},
		"container refuses": {"", inContainer, map[string]int{"container": 403}, storage.ErrDenied},
		"half of the keys":  {ownKeys, map[string]string{"AWS_ACCESS_KEY_ID": "env"}, nil, storage.ErrDenied},
		"STS is down":       {roleARN + "source_profile = base", nil, map[string]int{"sts": 503}, storage.ErrUnavailable},
		"metadata is down":  {"", nil, map[string]int{"metadata": 500}, storage.ErrUnavailable},
	} {
		t.Run(name, func(t *testing.T) {
			c := &cloud{status: tc.status, lifetime: time.Hour}
			_, err := c.open(t, tc.profile, tc.env).Begin(t.Context(), storagetest.At("bucket/k"), backend.BeginOptions{Token: "t", Replace: true})
			wantKind(t, err, tc.kind)
			if len(c.signers) > 0 || !strings.Contains(err.Error(), "AWS credentials") || strings.Contains(err.Error(), "canary") {
				t.Errorf("requests signed by %q, then %v", c.signers, err)
			}
		})
	}
}

func TestSSOCredentialsAreRenewed(t *testing.T) {
	c := &cloud{}
	store := c.open(t, ssoProfile, nil)
	for range 2 {
		before := len(c.calls)
		_, err := store.Stat(t.Context(), storagetest.At("bucket/k"))
		wantKind(t, err, storage.ErrNotFound)
		if len(c.calls) == before {
			t.Error("expired credentials were used")
		}
	}
}
