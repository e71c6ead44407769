package repotest

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"godwit/internal/speedtest"
)

// checkout is a git repository with the real .ci/run, whose steps only log their name and seed.
type checkout struct {
	t   *testing.T
	dir string
	env []string
}

// ciRun is the outcome of one call of .ci/run.
type ciRun struct {
	code   int
	output string
	seeds  map[string]string // GODWIT_TEST_SEED in each step that ran
	ran    []string          // the steps that ran, sorted, without those that install programs
}

// newCheckout plants shell commands in the named steps. All other steps pass. The commands can use the folder $OUTSIDE,
// which is not part of the tree.
func newCheckout(t *testing.T, planted map[string]string) *checkout {
	speedtest.Linux(t, "bash 4")
	speedtest.Program(t, "git")
	t.Parallel()
	outside := t.TempDir()
	c := &checkout{t: t, dir: t.TempDir()}
	// Git's variables would make the commands act on the repository of the caller, as in a hook.
	c.env = slices.DeleteFunc(os.Environ(), func(v string) bool { return strings.HasPrefix(v, "GIT_") })
	c.env = append(c.env, "OUTSIDE="+outside, "GODWIT_TEST_SEED=", "GIT_CONFIG_GLOBAL=/dev/null")
	if err := os.CopyFS(filepath.Join(c.dir, ".ci"), os.DirFS(".ci")); err != nil {
		t.Fatal(err)
	}
	c.shell(`for file in install lint tests release; do : >.ci/$file.sh; done`)
	steps := c.shell(`bash .ci/run list all; bash .ci/run list search; echo compile race_build install{,_linters,_servers,_versitygw}`)
	var script strings.Builder
	for step := range strings.FieldsSeq(steps) {
		fmt.Fprintf(&script, "%[1]s() {\necho %[1]s=\"${GODWIT_TEST_SEED:-}\" >>\"$OUTSIDE/log\"\n%s\n}\n", step, planted[step])
	}
	if err := os.WriteFile(filepath.Join(c.dir, ".ci/tests.sh"), []byte(script.String()), 0o600); err != nil {
		t.Fatal(err)
	}
	c.shell(`git init -q; git config user.name test; git config user.email test@example.org
		echo ignored >.gitignore; echo 1 >tracked; git add .; git commit -qm first`)
	return c
}

func (c *checkout) bash(args ...string) *exec.Cmd {
	cmd := exec.CommandContext(c.t.Context(), "bash", args...)
	cmd.Dir = c.dir
	cmd.Env = c.env
	return cmd
}

func (c *checkout) shell(script string) string {
	c.t.Helper()
	out, err := c.bash("-ec", script).CombinedOutput()
	if err != nil {
		c.t.Fatalf("%s: %v\n%s", script, err, out)
	}
	return string(out)
}

// run calls .ci/run, and checks its exit code.
func (c *checkout) run(args string, wantCode int) ciRun {
	c.t.Helper()
	c.shell(`: >"$OUTSIDE/log"`)
	cmd := c.bash(strings.Fields(".ci/run " + args)...)
	out, _ := cmd.CombinedOutput()
	r := ciRun{code: cmd.ProcessState.ExitCode(), output: string(out), seeds: map[string]string{}}
	if r.code != wantCode {
		c.t.Fatalf(".ci/run %s: exit code %d, want %d\n%s", args, r.code, wantCode, out)
	}
	for line := range strings.FieldsSeq(c.shell(`sort "$OUTSIDE/log"`)) {
		step, seed, _ := strings.Cut(line, "=")
		r.seeds[step] = seed
		if !strings.HasPrefix(step, "install") {
			r.ran = append(r.ran, step)
		}
	}
	return r
}

func (r ciRun) wantRan(t *testing.T, steps ...string) {
	t.Helper()
	if !slices.Equal(r.ran, steps) {
		t.Errorf("ran %q, want %q\n%s", r.ran, steps, r.output)
	}
}

// wantRows checks rows of the final table, each given as a step and its result.
func (r ciRun) wantRows(t *testing.T, rows ...string) {
	t.Helper()
	_, table, _ := strings.Cut(r.output, "\nSTEP ")
	for _, row := range rows {
		if !regexp.MustCompile(`(?m)^` + strings.ReplaceAll(row, " ", " +") + ` `).MatchString(table) {
			t.Errorf("the table lacks the row %q\n%s", row, r.output)
		}
	}
}

func TestCIAllReportsEveryProblemAndRepeatsOnlyThose(t *testing.T) {
	const failsInTheMiddle = `test -e "$OUTSIDE/fixed"; echo continued`
	c := newCheckout(t, map[string]string{
		"lint":   failsInTheMiddle,
		"seeded": failsInTheMiddle, // runs in the background
		"image":  `(test -e "$OUTSIDE/fixed" || skipped 'a program is missing'); echo the rest`,
	})
	first := c.run("all", 1)
	first.wantRows(t, "lint FAILED", "seeded FAILED", "image SKIPPED", "model ok", "release ok")
	for step := range strings.FieldsSeq(c.run("list all", 0).output) {
		if !slices.Contains(first.ran, step) {
			t.Errorf("%s did not run", step)
		}
	}

	repeat := c.run("all", 1)
	repeat.wantRan(t, "image", "lint", "seeded")
	repeat.wantRows(t, "lint FAILED", "seeded FAILED", "image SKIPPED", "release ok")
	if _, ran := repeat.seeds["install_servers"]; !ran {
		t.Error("the repeat did not install programs")
	}

	c.shell(`touch "$OUTSIDE/fixed"`)
	c.run("all", 0).wantRan(t, "image", "lint", "seeded")
	c.run("all", 0).wantRan(t)
	c.shell(`echo 2 >tracked`)
	c.run("all", 0).wantRan(t, first.ran...)
}

func TestCIAllRemembersPassesByContent(t *testing.T) {
	c := newCheckout(t, nil)
	c.run("all lint", 0).wantRan(t, "lint")
	for _, tc := range []struct {
		change string
		want   []string
	}{
		{"touch tracked", nil},
		{"echo 1 >ignored", nil},
		{"echo 2 >tracked", []string{"lint"}},
		{"git add tracked", nil},
		{"git commit -qm second", nil},
		{"echo 1 >untracked", []string{"lint"}},
		{"rm untracked", nil},
		{"chmod +x tracked", []string{"lint"}},
		{"rm tracked", []string{"lint"}},
	} {
		c.shell(tc.change)
		if got := c.run("all lint", 0).ran; !slices.Equal(got, tc.want) {
			t.Errorf("after %s: ran %q, want %q", tc.change, got, tc.want)
		}
	}
}

func TestCIAllFailsIfFilesChangeDuringTheRun(t *testing.T) {
	c := newCheckout(t, map[string]string{"lint": "echo 2 >tracked"})
	c.run("all format lint tests", 1)
	c.shell("git checkout -q tracked")
	c.run("all format tests", 0).wantRan(t, "tests")
}

func TestCIAllAcceptsOnlyNamedSkips(t *testing.T) {
	c := newCheckout(t, map[string]string{"race": "skipped something", "image": "skipped something; false"})
	c.run("all race", 1)
	c.run("all race --allow-skip long", 1)
	c.run("all race --allow-skip race", 0).wantRows(t, "race skipped")
	c.run("all race", 1) // an accepted skip is not a pass
	c.run("all image --allow-skip image", 1).wantRows(t, "image FAILED")
	for _, args := range []string{"all --allow-skip", "all --allow-skip typo", "all typo", "all fuzz", "typo", "list typo"} {
		c.run(args, 2).wantRan(t)
	}
}

func TestCIGateStopsAtTheFirstFailureAndRemembersNothing(t *testing.T) {
	c := newCheckout(t, map[string]string{
		"compile": `test ! -e "$OUTSIDE/background"; echo continued`,
		"tests":   `echo output of the tests; test ! -e "$OUTSIDE/foreground"; echo continued`,
		"demo":    "skipped something",
	})
	c.run("all lint tests", 0)
	for range 2 {
		c.run("", 0).wantRan(t, "chaos", "compile", "demo", "format", "generated", "integration", "lint", "python", "race", "race_build", "tests")
	}

	c.shell(`touch "$OUTSIDE/foreground"`)
	failed := c.run("", 1)
	failed.wantRan(t, "compile", "format", "generated", "lint", "tests")
	failed.wantRows(t, "tests FAILED")
	if !strings.Contains(failed.output, "output of the tests") {
		t.Errorf("the output of the step is missing:\n%s", failed.output)
	}
	c.run("tests lint", 1).wantRan(t, "tests")

	c.shell(`touch "$OUTSIDE/background"`)
	failed = c.run("", 1)
	failed.wantRows(t, "compile FAILED")
	if slices.Contains(failed.ran, "lint") {
		t.Errorf("the gate continued after a background step failed:\n%s", failed.output)
	}
}

func TestCISeeds(t *testing.T) {
	c := newCheckout(t, nil)
	if r := c.run("search model", 0); r.seeds["model"] == "" || !strings.Contains(r.output, "GODWIT_TEST_SEED="+r.seeds["model"]) {
		t.Errorf("the search used the seed %q, want the one that it printed:\n%s", r.seeds["model"], r.output)
	}
	c.env = append(c.env, "GODWIT_TEST_SEED=7")
	if seed := c.run("search model", 0).seeds["model"]; seed != "7" {
		t.Errorf("the search used the seed %q, want 7", seed)
	}
	if seed, ran := c.run("all model", 0).seeds["model"]; !ran || seed != "" {
		t.Errorf("all: model ran: %t, with the seed %q; want it to run with the default seed", ran, seed)
	}
}
