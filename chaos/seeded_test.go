package chaos

import (
	"context"
	"encoding/json"
	"fmt"
	"go/parser"
	"go/token"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"godwit/internal/speedtest"
)

// The patches in testdata/bugs add bugs on purpose, to prove that the checks detect them. One build has
// all of them: each takes effect only if seeded("NAME") reports that bugVariable names it.
const (
	bugVariable = "GODWIT_SEEDED_BUG"
	seededFile  = `package %s

import (
	"os"
	"strings"
)

var seededBug = os.Getenv("` + bugVariable + `")

func seeded(name string) bool { return strings.Contains(seededBug, name) }
`
)

// searchSeeds is the number of seeds that the nightly search simulates.
const searchSeeds = 30

// simulatedBug is a bug that the simulation must catch.
type simulatedBug struct {
	// breaks is a regular expression for the start of a violation that the bug causes.
	breaks string
	// mix shortens the seeds, or restricts them to the rare faults that expose the bug.
	mix MixOptions
}

// only returns the settings of a seed with a number of faults, which are of some kinds or of all.
func only(faults int, kinds ...string) MixOptions {
	return MixOptions{Faults: faults, Transfers: 10, Scenario: Scenario{Kinds: kinds}}
}

// apart is like only, with few transfers and with faults that each meet a new run of the syncs.
func apart(faults int, kinds ...string) MixOptions {
	return MixOptions{Faults: faults, Transfers: 1, Pause: 10 * time.Second, Overlap: 1, Brevity: 1, Scenario: Scenario{Kinds: kinds}}
}

// inboxOnly is like only, with a busy inbox as the whole load.
func inboxOnly(faults int, kinds ...string) MixOptions {
	return MixOptions{Faults: faults, Scenario: Scenario{Kinds: kinds, Load: mixMoves}}
}

// expiryMix returns the settings of a seed that lasts for several retention periods.
func expiryMix(faults int) MixOptions {
	return MixOptions{Faults: faults, Transfers: 10, Size: 64 << 10, Pause: 4 * time.Second, Scenario: expiryScenario}
}

var simulatedBugs = map[string]simulatedBug{
	"blind_write":            {"S3", only(10)},
	"lease_checked_once":     {"S17", only(4, "store.lease")},
	"blind_replacement":      {"S13", only(20)},
	"blind_deletion":         {"S13", only(20)},
	"unrevoked_lease":        {"S18", only(20)},
	"trusted_gossip":         {"S18", only(20)},
	"kept_shards":            {"L5", MixOptions{Faults: 2, Nodes: 3, Permanent: "cut.store"}},
	"any_folder":             {"S23", brokenForGood("broken.share")},
	"unreported_root":        {"L9", brokenForGood("broken.frozen")},
	"trusted_port":           {"L9", brokenForGood("broken.packets")},
	"local_retries":          {"L9", brokenForGood("broken.route")},
	"ignored_speed":          {"L8", only(2, "link.slow")},
	"lost_renewal":           {"L4", only(30, "cut.store", "store.lost")},
	"unstored_role":          {".* does not become ready", only(50, "drain", "kill.fresh", "store.outage")},
	"forgotten_files":        {"S11", only(30, "kill.copy")},
	"joined_run":             {"S11", only(20)},
	"shared_token":           {"S11", apart(8, "store.unconfirmed")},
	"refused_page":           {"S11|S14|L6", only(30, "store.lostrace")},
	"uncounted_replacement":  {"S14", only(30, "kill.page")},
	"deletion_after_failure": {"S12", only(30)},
	"webhook_id":             {"S5|S15", only(20)},
	"dropped_member":         {"S25", expiryMix(10)},
	"expired_member":         {"S26", expiryMix(25)},
	"unchecked_source":       {"S19", inboxOnly(10, "kill.call")},
	"second_announcement":    {"S21", inboxOnly(40, "kill.call")},
	"unshared_limit":         {"S22", MixOptions{Faults: 10, Transfers: 10, OriginConnections: 4, OriginRate: 3}},
	"whole_answer":           {"S2", only(20, "origin.reset", "origin.whole")},
	"other_content":          {"S2", only(20, "origin.change")},
}

// protocolBugs has the property test of package protocols that must detect each bug.
var protocolBugs = map[string]string{
	"end_of_data":    "ftp-down",
	"trusted_size":   "sftp-down",
	"other_resource": "http-down",
	"unsynced_bytes": "sftp-up",
}

// moveBugs are those that TestMoveModel of package syncactor must detect as a lost file or a false event.
var moveBugs = []string{"missing_copy", "unread_copy", "broken_link"}

// patchedSources applies all patches, and returns the changed and the added files by their path in the module.
func patchedSources(t *testing.T) map[string]string {
	t.Helper()
	names := slices.AppendSeq(slices.Collect(maps.Keys(simulatedBugs)), maps.Keys(protocolBugs))
	names = append(names, moveBugs...)
	if all, _ := filepath.Glob("testdata/bugs/*.patch"); len(all) != len(names) {
		t.Errorf("there are %d patches for %d bugs", len(all), len(names))
	}
	sources := map[string]string{}
	for _, name := range slices.Sorted(slices.Values(names)) {
		if err := applyPatch(sources, name); err != nil {
			t.Errorf("testdata/bugs/%s.patch: %v", name, err)
		}
	}
	for _, path := range slices.Collect(maps.Keys(sources)) {
		file, err := parser.ParseFile(token.NewFileSet(), path, sources[path], parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		sources[filepath.Join(filepath.Dir(path), "seeded.go")] = fmt.Sprintf(seededFile, file.Name)
	}
	return sources
}

// applyPatch changes sources, and first adds the files that it lacks. It ignores line numbers.
func applyPatch(sources map[string]string, name string) error {
	patch, err := os.ReadFile(filepath.Join("testdata", "bugs", name+".patch"))
	if err != nil {
		return err
	}
	if guard := fmt.Sprintf("seeded(%q)", name); !strings.Contains(string(patch), guard) {
		return fmt.Errorf("it lacks %s", guard)
	}
	for _, change := range strings.Split(string(patch), "\n--- a/")[1:] {
		hunks := strings.Split(strings.TrimSuffix(change, "\n"), "\n@@ ")
		path, _, _ := strings.Cut(hunks[0], "\n")
		if sources[path] == "" {
			text, err := os.ReadFile(filepath.Join("..", path))
			if err != nil {
				return err
			}
			sources[path] = string(text)
		}
		for _, hunk := range hunks[1:] {
			before, after := sidesOf(hunk)
			if n := strings.Count(sources[path], before); n != 1 {
				return fmt.Errorf("%d places of %s match: adapt the patch to the source", n, path)
			}
			sources[path] = strings.Replace(sources[path], before, after, 1)
		}
	}
	return nil
}

// sidesOf returns the lines of a hunk before and after its change.
func sidesOf(hunk string) (before, after string) {
	for _, line := range strings.Split(hunk, "\n")[1:] {
		if line[0] != '+' {
			before += line[1:] + "\n"
		}
		if line[0] != '-' {
			after += line[1:] + "\n"
		}
	}
	return before, after
}

func TestSeededBugsApply(t *testing.T) { patchedSources(t) }

// buildSeeded runs a go command that compiles a package with all bugs, and returns the program.
func buildSeeded(t *testing.T, pkg string, command ...string) string {
	t.Helper()
	root, err := filepath.Abs("..")
	if err != nil {
		t.Fatal(err)
	}
	folder := t.TempDir()
	write := func(name string, text []byte) string {
		path := filepath.Join(folder, name)
		if err := os.WriteFile(path, text, 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	replace := map[string]string{}
	for path, text := range patchedSources(t) {
		replace[filepath.Join(root, path)] = write(strings.ReplaceAll(path, "/", "-"), []byte(text))
	}
	overlay, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		t.Fatal(err)
	}
	program := filepath.Join(folder, "seeded")
	args := append(command, "-overlay", write("overlay.json", overlay), "-o", program, pkg)
	if out, err := exec.CommandContext(t.Context(), "go", args...).CombinedOutput(); err != nil {
		t.Fatalf("building %s with the seeded bugs: %v\n%s", pkg, err, out)
	}
	return program
}

// TestSimulatedBugsAreSeen_Long simulates the first seeds with each bug, until one breaks a promise that the
// bug endangers.
func TestSimulatedBugsAreSeen_Long(t *testing.T) {
	speedtest.Long(t)
	program := buildSeeded(t, "./cmd/chaos", "build")
	for _, name := range speedtest.SampleOf(slices.Sorted(maps.Keys(simulatedBugs)), 7) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			bug := simulatedBugs[name]
			breaks := regexp.MustCompile(`^(` + bug.breaks + `)\b`)
			ctx, stop := context.WithCancel(t.Context())
			defer stop()
			seen := false
			ended := func(run SimulatedRun) {
				for _, v := range run.Violations() {
					if !seen && breaks.MatchString(v) {
						t.Logf("seed %d: %.300s", run.Seed, v)
						seen = true
						stop()
					}
				}
			}
			opts := SimulationOptions{
				Program: program,
				Env:     []string{bugVariable + "=" + name},
				Folder:  t.TempDir(),
				Seed:    1,
				Seeds:   searchSeeds,
				Mix:     bug.mix,
				Workers: 1,
				Ended:   ended,
			}
			r, err := Simulate(ctx, opts)
			if !seen {
				t.Errorf("the bug was not seen: %v\n%s", err, r.String())
			}
		})
	}
}

func TestProtocolBugsAreSeen_Long(t *testing.T) {
	speedtest.Long(t)
	program := buildSeeded(t, "./protocols", "test", "-c", "-tags=integration", "-vet=off")
	for _, name := range speedtest.SampleOf(slices.Sorted(maps.Keys(protocolBugs)), 1) {
		t.Run(name, func(t *testing.T) {
			cmd := exec.CommandContext(t.Context(), program, "-test.run", "Property/"+protocolBugs[name], "-cases", "2000")
			cmd.Dir = "protocols"
			cmd.Env = append(cmd.Environ(), bugVariable+"="+name, "GODWIT_TEST_SEED=1")
			out, err := cmd.CombinedOutput()
			if err == nil || !strings.Contains(string(out), "success with") {
				t.Errorf("the bug was not seen: %v\n%s", err, out)
			}
		})
	}
}

func TestMoveBugsAreSeen_Long(t *testing.T) {
	speedtest.Long(t)
	program := buildSeeded(t, "../actors/syncactor", "test", "-c", "-tags=integration", "-vet=off")
	violation := regexp.MustCompile(`GODWIT_TEST_SEED=\d+: (.* is lost|an event names .*)`)
	for _, name := range speedtest.SampleOf(moveBugs, 1) {
		t.Run(name, func(t *testing.T) {
			cmd := exec.CommandContext(t.Context(), program, "-test.run", "TestMoveModel$")
			cmd.Dir = "../actors/syncactor"
			cmd.Env = append(cmd.Environ(), bugVariable+"="+name, "GODWIT_TEST_SEED=1", "GODWIT_TEST_SEARCH=1")
			out, err := cmd.CombinedOutput()
			if !violation.Match(out) {
				t.Fatalf("the bug was not seen: %v\n%s", err, out)
			}
			t.Logf("%s", violation.Find(out))
		})
	}
}

// brokenMix returns the settings of a mix in which one node has a fault for a short time.
func brokenMix(kind string) MixOptions {
	return MixOptions{Nodes: 3, Faults: 1, Transfers: 8, Secured: true, Scenario: Scenario{Name: kind, Kinds: []string{kind}}}
}

// brokenForGood is like brokenMix, and the fault then returns until all work has ended.
func brokenForGood(kind string) MixOptions {
	o := brokenMix(kind)
	o.Permanent = kind
	return o
}
