package openssh

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"godwit/internal/textfile"
)

// maxFiles limits the number of included files, which stops include loops.
const maxFiles = 1000

// Environment provides the values that file names and variables in a configuration refer to.
type Environment struct {
	Home, User string
	Lookup     func(name string) (string, bool)
	// Resolves reports whether a host name resolves in DNS.
	Resolves func(name string) bool
	// SystemFile is the path of the system-wide ssh_config file, or "" if there is none. It is read after the user's
	// file, and only directives that select a server, such as HostName and Port, are used.
	SystemFile string
}

// Config is a parsed configuration. It is immutable.
type Config struct {
	// env is nil if the Config came from ParseConfig.
	env *Environment
	// options holds "ssh -o" style directives, and lines holds those from configuration files. Options take precedence
	// for the target host but do not apply to its jump hosts.
	options, lines []line
	files          int
	// hasFinal is set if a Match line has the "final" criterion, which requires a second pass.
	hasFinal bool
}

// line is one directive. Its keyword is in lower case.
type line struct {
	keyword, value string
	// included holds the parsed files of an Include directive.
	included [][]line
}

// ParseConfig parses an SSH configuration from text. Include directives are not allowed.
func ParseConfig(text string) (*Config, error) {
	c := &Config{}
	var err error
	c.lines, err = c.parse(text, false)
	return c, err
}

// LoadConfig reads a configuration file, or none if file is "". options are directives as passed to "ssh -o".
func LoadConfig(env Environment, file string, options []string) (*Config, error) {
	c := &Config{env: &env}
	var err error
	if c.options, err = c.parse(strings.Join(options, "\n"), false); err != nil {
		return nil, err
	}
	for _, l := range c.options {
		if _, known := keywords[l.keyword]; !known {
			return nil, fmt.Errorf("option %s is not supported", l.keyword)
		}
		if l.value == "" {
			return nil, fmt.Errorf("option %s requires a value", l.keyword)
		}
	}
	if file != "" {
		if c.lines, err = c.read(file, false); err != nil {
			return nil, err
		}
	}
	if env.SystemFile != "" {
		system, err := c.read(env.SystemFile, true)
		if err != nil {
			return nil, err
		}
		// Insert "Host *" so that the last block of the user's file does not extend into the system file.
		c.lines = slices.Concat(c.lines, []line{{keyword: "host", value: "*"}}, system)
	}
	return c, nil
}

// read parses a user or system configuration file. A missing or unreadable system file is ignored.
func (c *Config) read(file string, system bool) ([]line, error) {
	c.files++
	if c.files > maxFiles {
		return nil, fmt.Errorf("more than %d included files; %s may include itself", maxFiles, file)
	}
	text, err := textfile.ReadFile(file)
	if err != nil && system {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	return c.parse(string(textfile.Normalize(text)), system)
}

func (c *Config) parse(text string, system bool) (lines []line, err error) {
	for text := range strings.Lines(strings.NewReplacer("\t", " ", "\r", " ", "\ufeff", "").Replace(text)) {
		l := parseLine(text)
		switch l.keyword {
		case "":
			continue
		case "host":
		case "match":
			c.hasFinal = c.hasFinal || slices.ContainsFunc(parseCriteria(l.value), func(c criterion) bool { return c.name == "final" })
		case "include":
			if l.included, err = c.include(l.value, system); err != nil {
				return nil, err
			}
		default:
			if system && !selectsServer(l.keyword) {
				continue
			}
		}
		lines = append(lines, l)
	}
	return lines, nil
}

// parseLine parses "keyword value" or "keyword=value". The keyword is empty for a line without a
// directive.
func parseLine(text string) line {
	text = strings.TrimSpace(withoutComment(text))
	end := strings.IndexAny(text+" ", " =")
	value := strings.TrimPrefix(strings.TrimSpace(text[end:]), "=")
	return line{keyword: strings.ToLower(strings.Trim(text[:end], `"`)), value: strings.TrimSpace(value)}
}

// withoutComment cuts a line at the first "#" that begins a word outside of quotes.
func withoutComment(text string) string {
	var quote byte
	for i := 0; i < len(text); i++ {
		switch b := text[i]; {
		case b == '\\':
			i++
		case quote != 0:
			if b == quote {
				quote = 0
			}
		case b == '"', b == '\'':
			quote = b
		case b == '#' && (i == 0 || text[i-1] == ' '):
			return text[:i]
		}
	}
	return text
}

// include reads the files named by an Include line. As in ssh, missing files are ignored.
func (c *Config) include(patterns string, system bool) (files [][]line, err error) {
	if c.env == nil {
		return nil, errors.New("cannot use Include here")
	}
	folder := filepath.Join(c.env.Home, ".ssh")
	if system {
		folder = filepath.Dir(c.env.SystemFile)
	}
	for _, pattern := range words(patterns) {
		if pattern = c.expandHome(pattern); !filepath.IsAbs(pattern) {
			pattern = filepath.Join(folder, pattern)
		}
		names, err := glob(pattern)
		if err != nil {
			return nil, fmt.Errorf("include %s: %w", pattern, err)
		}
		for _, name := range names {
			if info, err := os.Stat(name); errors.Is(err, fs.ErrNotExist) || (err == nil && info.IsDir()) {
				continue
			}
			lines, err := c.read(name, system)
			if err != nil {
				return nil, err
			}
			files = append(files, lines)
		}
	}
	return files, nil
}

// glob is filepath.Glob with the rules of the C library: "[!" negates, and no wildcard matches a leading
// dot.
func glob(pattern string) ([]string, error) {
	pattern = filepath.Clean(pattern)
	names, err := filepath.Glob(strings.ReplaceAll(pattern, "[!", "[^"))
	wanted := strings.Split(pattern, "/")
	return slices.DeleteFunc(names, func(name string) bool {
		for i, element := range strings.Split(name, "/") {
			if strings.HasPrefix(element, ".") && !strings.HasPrefix(wanted[i], ".") {
				return true
			}
		}
		return false
	}), err
}

func (c *Config) expandHome(path string) string {
	inHome := path == "~" || strings.HasPrefix(path, "~/")
	if c.env != nil && inHome {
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

// Names reports whether name matches a Host line other than "Host *".
func (c *Config) Names(name string) bool { return names(c.lines, name) }

func names(lines []line, name string) bool {
	return slices.ContainsFunc(lines, func(l line) bool {
		if l.keyword == "host" && matchesAny(words(l.value), name) && !matchesAny(words(l.value), "\x00") {
			return true
		}
		return slices.ContainsFunc(l.included, func(file []line) bool { return names(file, name) })
	})
}
