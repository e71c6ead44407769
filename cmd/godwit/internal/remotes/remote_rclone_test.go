package remotes

import (
	"crypto/ed25519"
	"encoding/pem"
	"errors"
	"strings"
	"testing"

	"golang.org/x/crypto/ssh"
	"google.golang.org/protobuf/proto"

	pb "godwit/protos/godwit/v1"
	"godwit/transfer/place"
)

// obscured is the output of "rclone obscure" for password.
const obscured, password = "1EWP-C4gzvHJwLWBDzf4AQkOGNdEPQNN8YBi", "p@ss: wörd"

const targets = `
[store]
type = s3
endpoint = s3.example:9000
access_key_id = id
secret_access_key = CANARY

[box]
type = sftp
host = files.example

[old]
type = ftp
host = ::1
`

func noFiles(string) (string, error) { return "", errors.New("the file is missing") }

func inStore(url, user, credentials string, settings *pb.S3Settings) *pb.Remote {
	r := &pb.Remote{Url: url, User: user, S3: settings}
	if credentials != "" {
		r.Secret = &pb.RemoteSecret{Credentials: credentials}
	}
	return r
}

func TestRcloneSections(t *testing.T) {
	block, err := ssh.MarshalPrivateKey(ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)), "")
	if err != nil {
		t.Fatal(err)
	}
	key := string(pem.EncodeToMemory(block))
	login := &pb.RemoteSecret{Password: password}
	accessKey := &pb.RemoteSecret{AccessKeyId: "id", SecretAccessKey: "CANARY"}
	for _, tc := range []struct {
		options, note string
		want          *pb.Remote
	}{
		{
			"type=s3|provider=AWS|region=eu-west-1|access_key_id=id|secret_access_key=CANARY|acl=private|storage_class=GLACIER", "ignored options: storage_class",
			&pb.Remote{Url: "s3://", S3: &pb.S3Settings{Endpoint: "https://s3.amazonaws.com", Region: "eu-west-1"}, Secret: accessKey},
		},
		{
			"type=s3|provider=Minio|endpoint=http://h:9000|force_path_style=false|server_side_encryption=AES256", "read-only",
			&pb.Remote{Url: "s3://", ReadOnly: true, S3: &pb.S3Settings{Endpoint: "http://h:9000", Unsigned: true, Addressing: "virtual"}},
		},
		{
			"type=s3|provider=TencentCOS|endpoint=cos.example", "",
			&pb.Remote{Url: "s3://", S3: &pb.S3Settings{Endpoint: "https://cos.example", Unsigned: true, Addressing: "virtual"}},
		},
		{"type=s3|env_auth=true|profile=work", "AWS settings", &pb.Remote{Url: "s3://", S3: &pb.S3Settings{Profile: "work"}}},
		{"type=s3|provider=Wasabi", "no endpoint", nil},
		{"type=s3|sse_customer_key=CANARY", "sse_customer_key", nil},
		{"type=sftp|host=h|port=2222|user=bob|pass=" + obscured, "", &pb.Remote{Url: "sftp://h:2222/~/", User: "bob", Secret: login}},
		{"type=sftp|host=h|key_pem=" + strings.ReplaceAll(key, "\n", `\n`), "", &pb.Remote{Url: "sftp://h/~/", Secret: &pb.RemoteSecret{PrivateKey: key}}},
		{"type=sftp|host=h|key_file=~/missing", "file is missing", nil},
		{"type=sftp|host=h|user=bob|pass=CANARY", "not encoded with", nil},
		{"type=ftp|host=h|explicit_tls=true|user=bob|pass=" + obscured, "", &pb.Remote{Url: "ftps://h:21/", User: "bob", Secret: login}},
		{"type=ftp|host=h|tls=true|no_check_certificate=true", "no_check_certificate", &pb.Remote{Url: "ftps://h/"}},
		{"type=http|url=https://bob:CANARY@h/pub", "", &pb.Remote{Url: "https://h/pub/", User: "bob", Secret: &pb.RemoteSecret{Password: "CANARY"}}},
		{"type=webdav|vendor=nextcloud|url=https://h/dav/|user=bob|pass=" + obscured, "", &pb.Remote{Url: "webdavs://h/dav/", User: "bob", Secret: login}},
		{"type=webdav|url=http://h|bearer_token=CANARY", "", &pb.Remote{Url: "webdav://h/", Secret: &pb.RemoteSecret{Token: "CANARY"}}},
		{"type=azureblob|account=a|key=CANARY|access_tier=cool", "ignored options: access_tier", inStore("az://", "a", "CANARY", &pb.S3Settings{})},
		{"type=azureblob|sas_url=https://a.example/c?sp=r&sig=CANARY", "", inStore("az://", "", "https://a.example/c?sp=r&sig=CANARY", &pb.S3Settings{})},
		{"type=azureblob|account=a|endpoint=blob.example", "", inStore("az://", "a", "", &pb.S3Settings{Endpoint: "https://a.blob.example", Unsigned: true})},
		{"type=azureblob|account=a|env_auth=true|key=CANARY", "from the environment", inStore("az://", "a", "", &pb.S3Settings{})},
		{"type=azureblob|account=a|use_msi=true", "from the environment", inStore("az://", "a", "", &pb.S3Settings{})},
		{"type=azureblob|use_emulator=true", "", inStore("az://", "", "UseDevelopmentStorage=true", &pb.S3Settings{})},
		{
			"type=azureblob|account=a|tenant=t|client_id=i|client_secret=CANARY", "",
			inStore("az://", "a", `{"appId":"i","password":"CANARY","tenant":"t"}`, &pb.S3Settings{}),
		},
		{"type=azureblob|account=a|use_emulator=true|key=CANARY", "use_emulator", nil},
		{"type=azureblob|account=a|use_msi=true|msi_client_id=i", "msi_client_id", nil},
		{"type=google cloud storage|service_account_credentials={CANARY}|user_project=p", "", inStore("gs://", "p", "{CANARY}", &pb.S3Settings{RequesterPays: true})},
		{"type=gcs|anonymous=true|project_number=7", "", inStore("gs://", "7", "", &pb.S3Settings{Unsigned: true})},
		{"type=google cloud storage|service_account_file=~/missing", "file is missing", nil},
		{`type=google cloud storage|token={"access_token":"CANARY"}`, "own credentials", nil},
		{"type=local", "relative to /", &pb.Remote{Url: "file:///"}},
		{"type=alias|remote=/srv/files", "", &pb.Remote{Url: "file:///srv/files/"}},
		{"type=alias|remote=store:data/ml", "", &pb.Remote{Url: "s3://data/ml/", S3: &pb.S3Settings{Endpoint: "https://s3.example:9000"}, Secret: accessKey}},
		{"type=alias|remote=box:out", "", &pb.Remote{Url: "sftp://files.example/~/out/"}},
		{"type=alias|remote=box:/srv/a b", "", &pb.Remote{Url: "sftp://files.example/srv/a%20b/"}},
		{"type=alias|remote=old:/srv", "", &pb.Remote{Url: "ftp://[::1]//srv/"}},
		{"type=alias|remote=my files:a", "cycle", nil},
		{"type=alias|remote=store", "absolute path or another section", nil},
		{`type=drive|token={"access_token":"CANARY"}`, `unsupported remote type "drive"`, nil},
	} {
		found, err := parseRclone("# a comment\r\n[my files]\r\n"+strings.ReplaceAll(tc.options, "|", "\r\n")+targets, noFiles)
		if err != nil {
			t.Fatal(err)
		}
		if tc.want != nil {
			tc.want.Name = "my-files"
		}
		notes := strings.Join(found[0].notes, "; ")
		if !proto.Equal(found[0].remote, tc.want) || !strings.Contains(notes, tc.note) || strings.Contains(notes, "CANARY") {
			t.Errorf("%s:\n%v\nnotes: %s", tc.options, found[0].remote, notes)
		}
	}
}

func TestRcloneConfigurationsThatAreRefused(t *testing.T) {
	for text, want := range map[string]string{"# Encrypted\n\nRCLONE_ENCRYPT_V0:\nCANARY": "rclone config show", "[a]\nCANARY": "line 2", "a = CANARY": "line 1"} {
		if _, err := parseRclone(text, noFiles); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "CANARY") {
			t.Errorf("parseRclone(%q): %v, want an error with %q and without CANARY", text, err, want)
		}
	}
}

func FuzzParseRclone(f *testing.F) {
	f.Add(targets + "[a b]\ntype = alias\nremote = box:/x\n[w]\ntype = webdav\nurl = http://h\nuser = `u`\npass = " + obscured)
	f.Fuzz(func(t *testing.T, text string) {
		found, _ := parseRclone(text, noFiles)
		for _, one := range found {
			if (one.remote == nil && len(one.notes) == 0) || (one.remote != nil && place.CheckRemoteName(one.remote.GetName()) != nil) {
				t.Errorf("section %q is neither a remote nor skipped with a reason", one.section)
			}
		}
	})
}

func TestParseSecret(t *testing.T) {
	for _, tc := range []struct {
		scheme, user, text, wantUser string
		want                         *pb.RemoteSecret
	}{
		{"s3", "", "id:a/b+c\r\n", "", &pb.RemoteSecret{AccessKeyId: "id", SecretAccessKey: "a/b+c"}},
		{"s3", "", "id:key:token", "", &pb.RemoteSecret{AccessKeyId: "id", SecretAccessKey: "key", SessionToken: "token"}},
		{"ftp", "", "bob:#a:b \n", "bob", &pb.RemoteSecret{Password: "#a:b "}},
		{"ftp", "bob", "bob:a", "bob", &pb.RemoteSecret{Password: "a"}},
		{"ftp", "bob", "a:b", "bob", &pb.RemoteSecret{Password: "a:b"}},
		{"https", "bob", "Bearer a:b\n", "", &pb.RemoteSecret{Token: "a:b"}},
		{"gs", "p", "{\n\"-----BEGIN \"\n}\n", "p", &pb.RemoteSecret{Credentials: "{\n\"-----BEGIN \"\n}"}},
		{"az", "", "\n", "", nil},
		{"s3", "", "CANARY", "", nil},
		{"ftp", "", "bob\nCANARY\n", "", nil},
		{"ftp", "", "\n", "", nil},
		{"sftp", "", "-----BEGIN CANARY-----", "", nil},
	} {
		user, got, err := parseSecret(tc.text, place.SchemeNamed(tc.scheme), tc.user)
		if (tc.want == nil && (err == nil || strings.Contains(err.Error(), "CANARY"))) || (tc.want != nil && (user != tc.wantUser || !proto.Equal(got, tc.want))) {
			t.Errorf("parseSecret(%q) = %q, %v, %v; want %q, %v (for nil, an error without CANARY)",
				tc.text, user, got, err, tc.wantUser, tc.want)
		}
	}
}

func FuzzParseSecret(f *testing.F) {
	f.Add("bob:password\n", "bob")
	f.Fuzz(func(t *testing.T, text, user string) {
		for _, scheme := range place.Schemes() {
			if _, secret, err := parseSecret(text, scheme, user); (err == nil) && secret == nil {
				t.Errorf("%q gives neither a secret nor an error", text)
			}
		}
	})
}
