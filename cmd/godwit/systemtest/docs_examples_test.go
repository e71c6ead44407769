//go:build integration || race

package systemtest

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
	repositoryRoot = "../../.."
	consoleFence   = "```console\n"
	// showExitCode must follow each command that fails.
	showExitCode = "echo $?"
	// ctrlC is the first line of output of a command that the reader interrupts.
	ctrlC = "^C\n"
	// indexPage is the index of the reference.
	indexPage = "docs/README.md"
)

var (
	consoleBlock = regexp.MustCompile("(?s)" + consoleFence + "(.*?)```")
	yamlBlock    = regexp.MustCompile("(?s)```yaml\n(.*?)```")
	linkedPage   = regexp.MustCompile(`\]\(([a-z0-9-]+\.md)`)
	// hereDocument matches the first line of a command whose input ends with a line EOF.
	hereDocument = regexp.MustCompile(`^.*<<'?EOF`)
)

// TestManualExamples runs the console blocks of each page in order, in an [exampleWorld] for that
// page, and compares their output. The page's first YAML block is its godwit.yaml.
// The pages of the guide share one world.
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
	t.Run("guide", checkGuide)
}

func checkExamples(t *testing.T, page string) {
	text := readPage(t, page)
	world := newExampleWorld(t)
	if config := yamlBlock.FindStringSubmatch(text); config != nil && strings.Contains(text, "--config godwit.yaml") {
		world.write("godwit.yaml", world.toLocal(config[1]))
	}
	checkPage(world, page, func(e example) string { return world.run(e.command) })
}

// checkPage compares the console blocks of a page with the output that run returns for their commands.
func checkPage(world *exampleWorld, page string, run func(example) string) {
	text := readPage(world.T, page)
	corrected := consoleBlock.ReplaceAllStringFunc(text, func(block string) string {
		return consoleFence + runExamples(world, examplesIn(world.T, block), run) + "```"
	})
	if corrected != text && writesManual() {
		world.must(os.WriteFile(page, []byte(corrected), 0o600))
	}
}

func writesManual() bool { return os.Getenv("WRITE_MANUAL") != "" }

// runExamples returns the text that the block of the examples should have.
func runExamples(world *exampleWorld, examples []example, run func(example) string) string {
	var block strings.Builder
	for i, e := range examples {
		output := run(e)
		codeShown := i+1 < len(examples) && examples[i+1].command == showExitCode
		if world.exitCode != 0 && !codeShown && !e.interrupted() {
			world.Errorf("$ %s\nexits with %d", e.command, world.exitCode)
		}
		if !e.shows(output) {
			world.Errorf("$ %s\nprints:\n%sbut the page has:\n%s", e.command, output, e.output)
			e.output = output
		}
		block.WriteString("$ " + e.command + "\n" + e.output)
	}
	return block.String()
}

// example is a command of a console block, with the lines below it.
type example struct{ command, output string }

// shows reports whether the example has this output, apart from what differs between runs.
func (e example) shows(output string) bool { return maskOutput(output) == maskOutput(e.output) }

// interrupted reports whether the reader presses Ctrl-C during the command.
func (e example) interrupted() bool { return strings.HasPrefix(e.output, ctrlC) }

// continues reports whether the next line belongs to the command, after a backslash or in a here-document.
func (e example) continues() bool {
	inDocument := hereDocument.MatchString(e.command) && !strings.HasSuffix(e.command, "\nEOF")
	return inDocument || strings.HasSuffix(e.command, `\`)
}

// examplesIn returns the commands of all console blocks in text.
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
			case examples[last].continues():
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
	{regexp.MustCompile(`; SIZE downloaded for comparison`), ""}, // depends on the age of the files
	{regexp.MustCompile(`\b([0-9a-f]{16}|[0-9a-z]{26,27})\b`), "ID"},
	{regexp.MustCompile(`(?m)  t[a-z2-7]{7}$`), " ID"}, // as the status shortens it
	{regexp.MustCompile(`\b\d\d?%`), "PART"},
	{regexp.MustCompile(`\bn[1-3]\b`), "NODE"},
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

// TestPagesOpenWithAnExample checks that the recipes of the index and the pages of its groups
// Start and Commands show output of godwit before their second section.
func TestPagesOpenWithAnExample(t *testing.T) {
	index := readPage(t, filepath.Join(repositoryRoot, indexPage))
	var pages []string
	for _, part := range []string{`(?s)\*\*Start\*\*.*\*\*Places\*\*`, `(?s)Complete recipes:.*?\n\n`} {
		linked := linkedPage.FindAllStringSubmatch(regexp.MustCompile(part).FindString(index), -1)
		if len(linked) == 0 {
			t.Fatalf("the index has no links in %s", part)
		}
		for _, link := range linked {
			pages = append(pages, "docs/"+link[1])
		}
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
