//go:build integration || race

package systemtest

import (
	"crypto/sha256"
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"godwit/internal/speedtest"
)

// TestCommonTasks runs the commands of the index's table in order, with values for their placeholders.
func TestCommonTasks(t *testing.T) {
	speedtest.Full(t)
	t.Parallel()
	world := newExampleWorld(t)
	world.write("urls.txt", world.toLocal("https://example.com/b.csv\n"))
	placeholders := strings.NewReplacer(
		`\|`, "|",
		"HEX", fmt.Sprintf("%x", sha256.Sum256(world.filesIn("example.com")["a.csv"])),
		"get URL", "get https://example.com/a.csv",
		"FILE URL", "report.pdf https://example.com/uploads/report.pdf",
		"FOLDER", "photos",
		"- URL", "- https://example.com/uploads/photos.tar",
		"DST/", "copies/",
		"-r SRC DST", "-r export moved",
		"SRC DST", "photos mirror",
	)
	commands := []string{"mkdir logs", "echo old >logs/jan.gz"}
	table := regexp.MustCompile(`(?s)\| task \| command \|.*?\n\n`).FindString(readPage(t, filepath.Join(repositoryRoot, indexPage)))
	for _, code := range regexp.MustCompile("`([^`]*)`").FindAllStringSubmatch(table, -1) {
		if strings.Contains(code[1], "godwit ") {
			commands = append(commands, strings.Split(placeholders.Replace(code[1]), " && ")...)
		}
	}
	commands = append(commands,
		"ls a.csv downloads/b.csv copies/jan.gz moved/notes.txt mirror/2025/beach.jpg",
		"godwit get https://example.com/uploads/report.pdf - | cmp - report.pdf",
		"godwit get https://example.com/uploads/photos.tar - | tar t photos/2026/city.jpg",
		"godwit transfer ls --server "+defaultService+" | grep a.csv",
	)
	for _, command := range commands {
		output := world.run(command)
		if world.exitCode != 0 {
			t.Fatalf("$ %s\n%sexits with %d", command, output, world.exitCode)
		}
	}
}
