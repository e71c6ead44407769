package config

import (
	"errors"
	"maps"
	"slices"

	"godwit/internal/network"
	"godwit/internal/subprocess"
	"godwit/internal/textfile"
	"godwit/node/secret"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// Channel is a webhook for notifications.
type Channel struct {
	// Webhook is an https URL, or an http URL with an address in EgressAllow.
	Webhook string `yaml:"webhook"`
	// SecretFile holds the secret with which deliveries are signed, as "whsec_" followed by Base64.
	// Without a secret, deliveries are not signed.
	SecretFile string `yaml:"secret_file"`
}

// checkCommands returns an error for commands that cannot be run. They are checked again when the
// node starts.
func (c *Config) checkCommands() error {
	_, err := subprocess.New(c.Commands)
	return CommandError(err)
}

// CommandError adds the path of the configuration key to a command's error.
func CommandError(err error) error {
	e, ok := errors.AsType[*subprocess.ConfigError](err)
	if !ok {
		return err
	}
	key := "commands." + e.Name
	if e.Key != "" {
		key += "." + e.Key
	}
	return &Error{Key: key, Message: e.Message, Err: e.Err}
}

func (c *Config) checkChannels() error {
	allow, err := ParsePrefixes(c.EgressAllow)
	if err != nil {
		return err
	}
	c.Channels = maps.Clone(c.Channels)
	for _, name := range slices.Sorted(maps.Keys(c.Channels)) {
		channel := c.Channels[name]
		key := "channels." + name
		if request.CheckID(name) != nil || name == request.ChannelLog {
			return Errorf(key, "name must contain only letters, digits, dots, hyphens and underscores, and must not be the reserved name log")
		}
		canonical, e := place.NormalizeURL(channel.Webhook, "webhook")
		if e != nil {
			return Errorf(key+".webhook", "%s", e.Message)
		}
		if denied, ok := errors.AsType[*errcode.Error](network.ServerPolicy(allow, nil).CheckWebhook(canonical)); ok {
			return Errorf(key+".webhook", "%s", denied.Message)
		}
		if channel.SecretFile != "" {
			if err := secret.Check(channel.SecretFile, secret.OtherBits); err != nil {
				return &Error{Key: key + ".secret_file", Message: "cannot load secret", Err: err}
			}
		}
		channel.Webhook = canonical
		c.Channels[name] = channel
	}
	return nil
}

// LoadChannels reads the secrets of the channels of a valid configuration.
func (c Config) LoadChannels() (map[string]request.Webhook, error) {
	out := make(map[string]request.Webhook, len(c.Channels))
	for _, name := range slices.Sorted(maps.Keys(c.Channels)) {
		channel := c.Channels[name]
		hook := request.Webhook{URL: channel.Webhook}
		if channel.SecretFile != "" {
			key := "channels." + name + ".secret_file"
			content, err := secret.Read(channel.SecretFile, secret.OtherBits)
			if err != nil {
				return nil, &Error{Key: key, Message: "cannot load secret", Err: err}
			}
			lines, err := textfile.Lines(content)
			if err != nil || len(lines) != 1 {
				return nil, &Error{Key: key, Message: "must contain exactly one secret", Err: err}
			}
			hook.Secret = lines[0]
			if _, e := request.ParseSecret(hook.Secret, key); e != nil {
				return nil, Errorf(key, "%s", e.Message)
			}
		}
		out[name] = hook
	}
	return out, nil
}
