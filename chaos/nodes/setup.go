package nodes

import (
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"godwit/node/config"
)

// Setup holds the settings for starting a node's process.
type Setup struct {
	Binary string
	// Config holds the node's settings. A real process receives only the settings that the args method converts to
	// flags.
	Config config.Config
	// Env holds additional environment variables.
	Env []string
	// Ahead is a simulated node's clock offset. It requires [HasClocks].
	Ahead time.Duration

	// file is the configuration file, or "".
	file string
}

// writeCommands writes a configuration file if the node has commands, for which there is no flag.
func (s *Setup) writeCommands(path string) error {
	if len(s.Config.Commands) == 0 {
		return nil
	}
	commands := map[string]any{}
	for name, c := range s.Config.Commands {
		command := map[string]any{"argv": c.Argv, "limit": c.Limit}
		if len(c.Env) > 0 {
			command["env"] = c.Env
		}
		commands[name] = command
	}
	text, err := json.Marshal(map[string]any{"commands": commands}) // JSON is valid YAML
	if err != nil {
		return err
	}
	s.file = path
	return os.WriteFile(path, text, 0o600)
}

// args returns the command line of a process.
func (s Setup) args() []string {
	c := s.Config
	args := []string{"serve"}
	for _, flag := range [][2]string{
		{"name", c.Name},
		{"config", s.file},
		{"data-dir", c.DataDir},
		{"api-addr", c.APIAddr},
		{"remote-addr", c.RemoteAddr},
		{"gossip-addr", c.GossipAddr},
		{"join", strings.Join(c.Join, ",")},
		{"state-store", c.StateStore},
		{"file-root", c.FileRoots[0]},
		{"egress-allow", c.EgressAllow[0]},
		{"secrets-key-file", c.SecretsKeyFile},
		{"api-token-file", c.APITokenFile},
		{"proxy", c.Proxy},
		{"no-proxy", strings.Join(c.NoProxy, ",")},
		{"tls-ca", c.TLSCA},
		{"tls-cert", c.TLSCert},
		{"tls-key", c.TLSKey},
		{"insecure", strconv.FormatBool(c.Insecure)},
		{"log-level", c.LogLevel},
	} {
		if flag[1] != "" {
			args = append(args, "--"+flag[0]+"="+flag[1])
		}
	}
	return args
}

// Files returns the file root shared by all nodes of the cluster in folder.
func Files(folder string) string { return filepath.Join(folder, "files") }

// Idle waits for d, or returns ctx's error if ctx is done first.
func Idle(ctx context.Context, d time.Duration) error {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}
