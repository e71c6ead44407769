package remotes

import (
	"cmp"
	"encoding/json"
	"strings"

	pb "godwit/protos/godwit/v1"
)

func (s *rcloneSection) azure(readFile fileReader) {
	s.refuse("client_certificate_path", "username", "msi_object_id", "msi_client_id", "msi_mi_res_id")
	account := s.take("account")
	endpoint := s.take("endpoint")
	if endpoint != "" && !strings.Contains(endpoint, "://") { // older versions of rclone take a domain
		endpoint = "https://" + account + "." + endpoint
	}
	s.remote.Url = "az://"
	s.remote.User = account
	s.remote.S3 = &pb.S3Settings{Endpoint: endpoint}
	if s.takeBool("env_auth") { // in rclone, env_auth overrides all other options
		s.credentials("")
		return
	}
	secret := cmp.Or(s.take("key"), s.take("sas_url"), s.take("connection_string"), s.servicePrincipal())
	if s.takeBool("use_emulator") {
		if (secret == "") != (endpoint == "") {
			s.skip("use_emulator requires both key and endpoint, or neither")
		}
		secret = cmp.Or(secret, "UseDevelopmentStorage=true")
	}
	if secret == "" {
		secret = s.takeFile("service_principal_file", readFile)
	}
	if secret == "" && !s.takeBool("use_msi") && !s.takeBool("use_az") {
		s.remote.S3.Unsigned = true
		return
	}
	s.credentials(secret)
}

// servicePrincipal returns the section's client secret in the JSON format printed by the Azure CLI, or "" if there is
// none.
func (s *rcloneSection) servicePrincipal() string {
	password := s.take("client_secret")
	if password == "" {
		return ""
	}
	fields := map[string]string{"appId": s.take("client_id"), "password": password, "tenant": s.take("tenant")}
	text, _ := json.Marshal(fields) // cannot fail for strings
	return string(text)
}

func (s *rcloneSection) google(readFile fileReader) {
	payer := s.take("user_project")
	s.remote.Url = "gs://"
	s.remote.User = cmp.Or(payer, s.take("project_number"))
	s.remote.S3 = &pb.S3Settings{Endpoint: s.take("endpoint"), RequesterPays: payer != "", Unsigned: s.takeBool("anonymous")}
	s.take("bucket_policy_only") // godwit never sets an ACL
	if s.remote.GetS3().GetUnsigned() {
		return
	}
	secret := s.take("service_account_credentials")
	if secret == "" {
		secret = s.takeFile("service_account_file", readFile)
	}
	if secret == "" && !s.takeBool("env_auth") && s.take("token")+s.take("access_token") != "" {
		s.skip("cannot import rclone's own credentials; use a service account key or env_auth")
	}
	s.credentials(secret)
}

// takeFile returns the content of the file that an option names, or "".
func (s *rcloneSection) takeFile(key string, readFile fileReader) string {
	name := s.take(key)
	if name == "" {
		return ""
	}
	text, err := readFile(name)
	text = strings.TrimSpace(text)
	if err != nil {
		s.skip("%v", err)
	} else if text == "" {
		s.skip("file specified by %s is empty", key)
	}
	return text
}

// credentials sets the secret. Without one, the remote uses the default credentials.
func (s *rcloneSection) credentials(secret string) {
	if secret == "" {
		s.notes = append(s.notes, "using credentials from the environment")
		return
	}
	s.remote.Secret = &pb.RemoteSecret{Credentials: secret}
}
