package main

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"godwit/internal/speedtest"
)

const (
	repositoryRoot = "../.."
	consoleFence   = "```console\n"
	// showExitCode must follow each command that fails.
	showExitCode = "echo $?"
)

var (
	consoleBlock = regexp.MustCompile("(?s)" + consoleFence + "(.*?)```")
	yamlBlock    = regexp.MustCompile("(?s)```yaml\n(.*?)```")
	linkedPage   = regexp.MustCompile(`docs/[a-z0-9-]+\.md`)
)

// TestManualExamples runs the console blocks of each page in order, in an [exampleWorld] for that
// page, and compares their output. The page's first YAML block is its godwit.yaml.
// With WRITE_MANUAL=1 the test replaces the output that differs.
func TestManualExamples(t *testing.T) {
	speedtest.Full(t)
	t.Parallel()
	pages, err := filepath.Glob(filepath.Join(repositoryRoot, "docs/*.md"))
	if err != nil {
		t.Fatal(err)
	}
	for _, page := range append(pages, filepath.Join(repositoryRoot, "README.md")) {
		if strings.Contains(readPage(t, page), consoleFence) {
			t.Run(filepath.Base(page), func(t *testing.T) { checkExamples(t, page) })
		}
	}
}

func checkExamples(t *testing.T, page string) {
	text := readPage(t, page)
	world := newExampleWorld(t)
	if config := yamlBlock.FindStringSubmatch(text); config != nil && strings.Contains(text, "--config godwit.yaml") {
		world.write("godwit.yaml", world.toLocal(config[1]))
	}
	corrected := consoleBlock.ReplaceAllStringFunc(text, func(block string) string {
		return consoleFence + runExamples(t, world, examplesIn(t, block)) + "```"
	})
	if corrected != text && os.Getenv("WRITE_MANUAL") != "" {
		world.must(os.WriteFile(page, []byte(corrected), 0o600))
	}
}

// runExamples returns the text that the block of the examples should have.
func runExamples(t *testing.T, world *exampleWorld, examples []example) string {
	var block strings.Builder
	for i, e := range examples {
		output := world.run(e.command)
		codeShown := i+1 < len(examples) && examples[i+1].command == showExitCode
		if world.exitCode != 0 && !codeShown {
			t.Errorf("$ %s\nexits with %d", e.command, world.exitCode)
		}
		if maskOutput(output) != maskOutput(e.output) {
			t.Errorf("$ %s\nprints:\n%sbut the page has:\n%s", e.command, output, e.output)
			e.output = output
		}
		block.WriteString("$ " + e.command + "\n" + e.output)
	}
	return block.String()
}

// example is a command of a console block, with the lines below it.
type example struct{ command, output string }

// examplesIn returns the commands of all console blocks in text. A backslash continues a command.
func examplesIn(t *testing.T, text string) (examples []example) {
	for _, block := range consoleBlock.FindAllStringSubmatch(text, -1) {
		if !strings.HasPrefix(block[1], "$ ") {
			t.Fatalf("this block does not begin with a command:\n%s", block[1])
		}
		for line := range strings.Lines(block[1]) {
			line = strings.TrimSuffix(line, "\n")
			last := len(examples) - 1
			switch {
			case strings.HasPrefix(line, "$ "):
				examples = append(examples, example{command: line[len("$ "):]})
			case strings.HasSuffix(examples[last].command, `\`):
				examples[last].command += "\n" + line
			default:
				examples[last].output += line + "\n"
			}
		}
	}
	return examples
}

// outputMasks match what differs between two runs of an example.
var outputMasks = []struct {
	pattern *regexp.Regexp
	mask    string
}{
	{regexp.MustCompile(`\d{4}-\d\d-\d\d[T ]\d\d:?\d\d:?\d\d(\.\d+)?Z?`), "TIME"},
	{regexp.MustCompile(`\b(\d+(\.\d+)?(ms|s|m|h|d))+\b`), "DURATION"},
	{regexp.MustCompile(`\b\d+(\.\d)? ([KMGT]i)?B\b`), "SIZE"},
	{regexp.MustCompile(`\b([0-9a-f]{16}|[0-9a-z]{26,27})\b`), "ID"},
	{regexp.MustCompile(` +`), " "}, // the width of a column follows from its values
}

func maskOutput(output string) string {
	for _, m := range outputMasks {
		output = m.pattern.ReplaceAllString(output, m.mask)
	}
	return output
}

func TestMaskOutput(t *testing.T) {
	const line = "sync-dd5a77ad24194e6e: 3 new; 1.5 MiB copied in 0.2s at 2026-03-01T08:15:02Z\n"
	for _, tc := range []struct {
		old, new string
		same     bool
	}{
		{"dd5a", "0123", true},
		{"1.5 MiB", "  12 B", true},
		{"0.2s", "1m05s", true},
		{"08:15", "23:59", true},
		{"3 new", "4 new", false},
		{"copied", "moved", false},
		{"1.5 MiB", "-", false},
		{"\n", "\nwarning\n", false},
	} {
		other := strings.Replace(line, tc.old, tc.new, 1)
		if same := maskOutput(other) == maskOutput(line); same != tc.same {
			t.Errorf("%q counts as the same output: %t", other, same)
		}
	}
}

// TestPagesOpenWithAnExample checks that the README, its recipes and the pages of its groups Start and
// Commands show output of godwit before their second section.
func TestPagesOpenWithAnExample(t *testing.T) {
	readme := readPage(t, filepath.Join(repositoryRoot, "README.md"))
	pages := []string{"README.md"}
	for _, part := range []string{`(?s)\*\*Start\*\*.*\*\*Places\*\*`, `(?s)Complete recipes:.*?\n\n`} {
		linked := linkedPage.FindAllString(regexp.MustCompile(part).FindString(readme), -1)
		if len(linked) == 0 {
			t.Fatalf("the README has no links in %s", part)
		}
		pages = append(pages, linked...)
	}
	showsOutput := func(e example) bool { return strings.Contains(e.command, "godwit ") && e.output != "" }
	for _, page := range pages {
		sections := strings.Split(readPage(t, filepath.Join(repositoryRoot, page)), "\n## ")
		opening := strings.Join(sections[:min(2, len(sections))], "\n")
		if !slices.ContainsFunc(examplesIn(t, opening), showsOutput) {
			t.Errorf("%s does not open with a console block that has output", page)
		}
	}
}

func readPage(t *testing.T, path string) string {
	t.Helper()
	content, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(content)
}
