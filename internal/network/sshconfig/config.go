// Package sshconfig reads the configuration format of OpenSSH's client, and finds the settings for
// a host and its jump hosts.
//
// A command loads its user's files with [Load], and stores the output of [Format] in a transfer.
// That text has no includes, patterns or variables, so that [Parse] gives every node the same
// settings.
package sshconfig

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"

	"github.com/kevinburke/ssh_config"
)

// maxFiles bounds the files that a configuration includes, and so ends a loop.
const maxFiles = 1000

// Environment provides the values that file names and variables in a configuration refer to.
type Environment struct {
	Home, User string
	Lookup     func(name string) (string, bool)
}

// Config is a parsed configuration. It does not change.
type Config struct {
	// env is nil for a text from Parse.
	env *Environment
	// options are the directives given as with "ssh -o". They take precedence over lines for the
	// target host, and do not apply to its jump hosts.
	options, lines []line
	files          int
}

// line is one directive. Its keyword is in lower case.
type line struct {
	keyword, value string
	// host is set if the keyword is "host". included is set if the keyword is "include".
	host     *ssh_config.Host
	included [][]line
}

// Parse parses a configuration that may not include files.
func Parse(text string) (*Config, error) {
	c := &Config{}
	var err error
	c.lines, err = c.parse(text)
	return c, err
}

// Load reads a configuration file, "" for none. Options are lines as for "ssh -o".
func Load(env Environment, file string, options []string) (*Config, error) {
	c := &Config{env: &env}
	var err error
	if c.options, err = c.parse(strings.Join(options, "\n")); err != nil {
		return nil, err
	}
	for _, l := range c.options {
		if _, known := keywords[l.keyword]; !known {
			return nil, fmt.Errorf("the option %s is not supported", l.keyword)
		}
		if l.value == "" {
			return nil, fmt.Errorf("the option %s needs a value", l.keyword)
		}
	}
	if file != "" {
		c.lines, err = c.read(file)
	}
	return c, err
}

func (c *Config) read(file string) ([]line, error) {
	if c.files++; c.files > maxFiles {
		return nil, fmt.Errorf("more than %d files are included; %s may include itself", maxFiles, file)
	}
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	return c.parse(string(text))
}

// The parser library has three problems. It fails on most Match lines, it looks for included files
// in a home folder other than $HOME, and it treats any "#" as the start of a comment. These three
// constructs are therefore masked before the library gets the text.
const (
	maskedKeyword = "masked-"
	maskedHash    = "\x00"
)

// The pattern also matches "İ", because the library converts keywords to lower case, which turns
// "İ" into "i".
var masks = sync.OnceValues(func() (keyword, hash *regexp.Regexp) {
	return regexp.MustCompile(`(?im)^ *([iİ]nclude|match)\b`), regexp.MustCompile(`(?m)^([^#\n]*[^ #\n])#`)
})

func (c *Config) parse(text string) (lines []line, err error) {
	keyword, hash := masks()
	text = strings.NewReplacer("\t", " ", "\r", " ", "\ufeff", "").Replace(text) + "\n"
	text = hash.ReplaceAllString(keyword.ReplaceAllString(text, maskedKeyword+"$1"), "${1}"+maskedHash)
	decoded, err := ssh_config.DecodeBytes([]byte(text))
	if err != nil {
		return nil, err
	}
	for i, host := range decoded.Hosts {
		if i > 0 {
			lines = append(lines, line{keyword: "host", host: host})
		}
		for _, node := range host.Nodes {
			pair, ok := node.(*ssh_config.KV)
			if !ok {
				continue
			}
			// Use the original text, because the library strips the outer quotes from pair.Value
			// even if the value is a list of quoted words.
			value := strings.TrimLeft(strings.TrimPrefix(strings.TrimSpace(withoutComment(pair)), pair.Key), " =")
			l := line{keyword: strings.TrimPrefix(strings.ToLower(pair.Key), maskedKeyword), value: strings.ReplaceAll(value, maskedHash, "#")}
			if l.keyword == "include" {
				if l.included, err = c.include(l.value); err != nil {
					return nil, err
				}
			}
			lines = append(lines, l)
		}
	}
	return lines, nil
}

func withoutComment(pair *ssh_config.KV) string {
	bare := *pair
	bare.Comment = ""
	return bare.String()
}

// include reads the files that an Include line names. As for ssh, a missing file is no error.
func (c *Config) include(patterns string) (files [][]line, err error) {
	if c.env == nil {
		return nil, errors.New("the directive Include is not allowed here")
	}
	for _, pattern := range words(patterns) {
		if pattern = c.expandHome(pattern); !filepath.IsAbs(pattern) {
			pattern = filepath.Join(c.env.Home, ".ssh", pattern)
		}
		names, err := filepath.Glob(pattern)
		if err != nil {
			return nil, fmt.Errorf("include %s: %w", pattern, err)
		}
		for _, name := range names {
			if info, err := os.Stat(name); errors.Is(err, fs.ErrNotExist) || err == nil && info.IsDir() {
				continue
			}
			lines, err := c.read(name)
			if err != nil {
				return nil, err
			}
			files = append(files, lines)
		}
	}
	return files, nil
}

func (c *Config) expandHome(path string) string {
	if c.env != nil && (path == "~" || strings.HasPrefix(path, "~/")) {
		return c.env.Home + path[1:]
	}
	return path
}

// words splits a value at the spaces outside of quotes, and removes the quotes.
func words(value string) (all []string) {
	var word strings.Builder
	var quote byte
	for i := 0; i < len(value); i++ {
		switch b := value[i]; {
		case b == '\\' && i+1 < len(value) && strings.IndexByte(`\"' `, value[i+1]) >= 0:
			i++
			word.WriteByte(value[i])
		case b == quote && quote != 0:
			quote = 0
		case quote == 0 && (b == '"' || b == '\''):
			quote = b
		case quote != 0 || b != ' ':
			word.WriteByte(b)
		case word.Len() > 0:
			all = append(all, word.String())
			word.Reset()
		}
	}
	if word.Len() > 0 {
		all = append(all, word.String())
	}
	return all
}

// Names reports whether a Host line other than "Host *" applies to a name.
func (c *Config) Names(name string) bool { return names(c.lines, name) }

func names(lines []line, name string) bool {
	for _, l := range lines {
		if l.host != nil && l.host.Matches(name) && !l.host.Matches("\x00") {
			return true
		}
		for _, file := range l.included {
			if names(file, name) {
				return true
			}
		}
	}
	return false
}
