package background

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"golang.org/x/crypto/ssh"

	"godwit/internal/openssh"
	"godwit/node"
	pb "godwit/protos/godwit/v1"
	"godwit/storage/backend/s3/aws"
	"godwit/transfer/place"
)

// agentTimeout is the timeout for listing an ssh agent's keys.
const agentTimeout = 2 * time.Second

// Needs lists the credentials that a ticket's jobs use and that may be unavailable later. They are checked before
// resuming, because the jobs would fail without them.
type Needs struct {
	// Variables are the names of the secret environment variables.
	Variables []string `json:"variables,omitempty"`
	// AgentKeys are the fingerprints of the keys that were only in the ssh agent. The jobs may use any of them.
	AgentKeys []string `json:"agentKeys,omitempty"`
	// AWSProfiles are the profiles that provide credentials. "" means the profile selected by the environment.
	AWSProfiles []string `json:"awsProfiles,omitempty"`
}

// RemotesWithSecret returns a function for [Work.HasSecret]. A remote that get cannot find is treated as having no
// secret, so that its jobs wait instead of failing. The function is not safe for concurrent use.
func RemotesWithSecret(ctx context.Context, get func(context.Context, string) (*pb.Remote, error)) func(string) bool {
	known := map[string]bool{}
	return func(name string) bool {
		if _, found := known[name]; !found {
			remote, _ := get(ctx, name)
			known[name] = remote.GetSecretKind() != ""
		}
		return known[name]
	}
}

// demand collects the credentials that a ticket's endpoints may take from the environment.
type demand struct {
	variables map[string]bool
	agent     bool
	profiles  []string
}

// add records the needs of a source, mirror or destination. hasSecret reports whether a remote has its own credentials.
func (d *demand) add(end *pb.Endpoint, hasSecret func(remote string) bool) {
	scheme := place.SchemeOf(end.GetUrl())
	if !scheme.UsesOwnIdentity() && !scheme.Repositories {
		return // the record stores the credentials and the proxy
	}
	if scheme.HasBuckets() {
		d.addVariables(variablesOf(proxySetting, stored))
	}
	if end.GetS3().GetUnsigned() || (end.GetRemote() != "" && hasSecret(end.GetRemote())) {
		return
	}
	switch {
	case scheme.SSH:
		d.agent = true
	case scheme.Repositories:
		d.addVariables(variablesOf("Hub", hashed))
	case scheme.S3:
		d.addProfile(end.GetS3().GetProfile())
	default:
		d.addVariables(node.SecretVariables(scheme.Name, variablesOf("Stores", hashed)))
	}
}

func (d *demand) addProfile(profile string) {
	if profile == "" {
		d.addVariables(variablesOf("AWS", hashed))
	}
	if !slices.Contains(d.profiles, profile) {
		d.profiles = append(d.profiles, profile)
	}
}

func (d *demand) addVariables(names []string) {
	if d.variables == nil {
		d.variables = map[string]bool{}
	}
	for _, name := range names {
		d.variables[name] = true
	}
}

// needs returns the credentials that must be available again when the jobs are resumed: those that the jobs may use and
// that the current environment provides.
func (d *demand) needs(ctx context.Context, e Environment, v Variables) Needs {
	n := Needs{AWSProfiles: d.profiles}
	for _, name := range slices.Sorted(maps.Keys(e.Secrets)) {
		if d.variables[name] {
			n.Variables = append(n.Variables, name)
		}
	}
	if d.agent {
		n.AgentKeys = keysOnlyInAgent(ctx, v)
	}
	return n
}

// keysOnlyInAgent returns the fingerprints of the agent's keys, except those that are also in a key file without a
// passphrase.
func keysOnlyInAgent(ctx context.Context, v Variables) (fingerprints []string) {
	settings := node.UserSSH(v.lookup)
	var inFiles []string
	for _, file := range settings.Keys {
		text, _ := openssh.ReadKeyFile(file) // most of the default files do not exist
		for _, key := range openssh.ParseKeys(text) {
			if key.Signer != nil {
				inFiles = append(inFiles, ssh.FingerprintSHA256(key.Signer.PublicKey()))
			}
		}
	}
	return slices.DeleteFunc(agentKeys(ctx, v), func(key string) bool { return slices.Contains(inFiles, key) })
}

func agentKeys(ctx context.Context, v Variables) (fingerprints []string) {
	ctx, cancel := context.WithTimeout(ctx, agentTimeout)
	defer cancel()
	for _, signer := range openssh.AgentKeys(ctx, v["SSH_AUTH_SOCK"]) {
		key := signer.PublicKey()
		if certificate := openssh.Certificate(key); certificate != nil {
			key = certificate.Key // a certificate is renewed at each login
		}
		fingerprints = append(fingerprints, ssh.FingerprintSHA256(key))
	}
	return fingerprints
}

func (v Variables) lookup(name string) (string, bool) {
	value, found := v[name]
	return value, found
}

// Lacks describes the missing credentials that prevent a ticket's jobs from being resumed, or returns "" if there are
// none. Credentials are missing if this process cannot pass them to a worker, or if the last worker could not obtain
// them.
func (t *Ticket) Lacks(ctx context.Context) string {
	lacks := t.lacks(ctx, OwnVariables())
	if lacks == "" && t.Owner == Waiting {
		return t.Problem
	}
	return lacks
}

func (t *Ticket) lacks(ctx context.Context, now Variables) string {
	if t.SealedCookies != nil && t.cookies == nil {
		return "cannot decrypt saved cookies (run the original command again)"
	}
	restored := t.Environment.restore(now)
	missing := slices.DeleteFunc(slices.Clone(t.Needs.Variables), func(name string) bool { return restored[name] != "" })
	if len(missing) > 0 {
		return "secrets from the environment are not stored: " + strings.Join(missing, ", ")
	}
	needed := func(key string) bool { return slices.Contains(t.Needs.AgentKeys, key) }
	if len(t.Needs.AgentKeys) > 0 && !slices.ContainsFunc(agentKeys(ctx, now), needed) {
		return "ssh agent has none of the keys used by the original command"
	}
	return ""
}

// LostCredentials describes the ticket's credentials that this process cannot currently obtain, or returns "".
func (t *Ticket) LostCredentials(ctx context.Context) string {
	if lacks := t.lacks(ctx, OwnVariables()); lacks != "" {
		return lacks
	}
	if err := t.checkAWS(ctx); err != nil {
		return err.Error()
	}
	return ""
}

// checkAWS tries to load the ticket's AWS credentials with this process's settings. It returns an error if user action
// is required, such as logging in again.
func (t *Ticket) checkAWS(ctx context.Context) error {
	if len(t.Needs.AWSProfiles) == 0 {
		return nil
	}
	settings, err := aws.LoadSettings()
	if err != nil {
		return err
	}
	for _, profile := range t.Needs.AWSProfiles {
		// Leave the endpoint unset so that the machine's instance role is not checked. Only problems that the user can
		// fix by logging in again matter here.
		_, err := aws.Find(ctx, aws.Server{Region: settings.Region, Profile: profile})
		if failure, ok := errors.AsType[*aws.CredentialsError](err); ok && !failure.Temporary {
			return err
		}
	}
	return nil
}
