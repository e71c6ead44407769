package systemtest

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"godwit/cmd/godwit/internal/cli"
)

var (
	// shownCommand matches a godwit command line in a page, up to the first shell operator or the
	// end of the code.
	shownCommand = regexp.MustCompile("(?m)(?:^|[`/ (])godwit ([a-z][^`|&;#<>\n)]*)")
	shownFlag    = regexp.MustCompile(`^--?[a-zA-Z][a-z0-9-]*`)
	// refusedFlag matches an example that shows the message for an unknown flag.
	refusedFlag = regexp.MustCompile(`\$ godwit .*\ngodwit: unknown flag`)
)

// TestPagesShowCommandsThatExist checks that the subcommands and flags of all commands in the
// manual exist.
func TestPagesShowCommandsThatExist(t *testing.T) {
	var pages []string
	for _, pattern := range []string{"../../../*.md", "../../../docs/*.md", "../../../docs/guide/*.md", "../../../docs/dev/*.md", "../../../deploy/*.md"} {
		found, err := filepath.Glob(pattern)
		if err != nil {
			t.Fatal(err)
		}
		pages = append(pages, found...)
	}
	root := newRoot(&cli.App{})
	shown := 0
	for _, page := range pages {
		content, err := os.ReadFile(page)
		if err != nil {
			t.Fatal(err)
		}
		text := strings.ReplaceAll(string(content), "\\\n", " ")
		text = refusedFlag.ReplaceAllString(text, "")
		for _, code := range codeIn(text) {
			for _, m := range shownCommand.FindAllStringSubmatch(code, -1) {
				shown++
				if why := wrongCommand(root, strings.Fields(m[1])); why != "" {
					t.Errorf("%s: godwit %s: %s", page, m[1], why)
				}
			}
		}
	}
	if shown < 100 {
		t.Errorf("only %d commands", shown)
	}
}

// codeIn returns the code blocks and code spans of a page.
func codeIn(page string) (code []string) {
	for i, part := range strings.Split(page, "```") {
		if i%2 == 1 {
			code = append(code, part)
			continue
		}
		for j, span := range strings.Split(part, "`") {
			if j%2 == 1 {
				code = append(code, span)
			}
		}
	}
	return code
}

// wrongCommand returns the first subcommand or flag that does not exist, or "".
func wrongCommand(root *cobra.Command, words []string) string {
	cmd := root
	for len(words) > 0 && cmd.HasSubCommands() {
		next, _, err := cmd.Find(words[:1])
		if next == cmd && strings.Contains(cmd.Use, " ") { // the command has arguments of its own
			break
		}
		if err != nil || next == cmd {
			return "there is no command " + words[0]
		}
		cmd = next
		words = words[1:]
	}
	cmd.InitDefaultHelpFlag()
	for _, word := range words {
		flag := shownFlag.FindString(word)
		switch {
		case strings.HasPrefix(flag, "--") && cmd.Flag(flag[2:]) == nil,
			len(flag) == 2 && cmd.Flags().ShorthandLookup(flag[1:]) == nil:
			return "there is no flag " + flag
		}
	}
	return ""
}

func TestWrongCommand(t *testing.T) {
	root := newRoot(&cli.App{})
	for line, right := range map[string]bool{
		"get URL --checksum sha256:HEX -q": true, "transfer ls": true, "get --sum URL": false, "fetch URL": false, "transfer look": false, "get -Z URL": false,
	} {
		if why := wrongCommand(root, strings.Fields(line)); (why == "") != right {
			t.Errorf("wrongCommand(%q) = %q, want the command accepted: %t", line, why, right)
		}
	}
}
