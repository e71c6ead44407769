package systemtest

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"godwit/cmd/godwit/internal/cli"
	"godwit/internal/speedtest"
	"godwit/transfer/errcode"
)

var (
	quotedCommand = regexp.MustCompile(`'godwit ([^']*)'`)
	// advisedFlag matches a flag, and the word after it.
	advisedFlag = regexp.MustCompile(` --([a-z0-9-]+)(?:[ =](\w+))?`)
)

func noVariables(string) (string, bool) { return "", false }

// checkAdvice fails unless each command in an advice exists, and cmd accepts all other flags with
// their values.
func checkAdvice(t *testing.T, cmd *cobra.Command, advice string) {
	t.Helper()
	for _, m := range quotedCommand.FindAllStringSubmatch(advice, -1) {
		if strings.Contains(m[1], "--help") {
			continue
		}
		if why := wrongCommand(cmd.Root(), strings.Fields(m[1])); why != "" {
			t.Errorf("the advice of %s, %q, names a command that is not valid: %s", cmd.CommandPath(), advice, why)
		}
	}
	for _, m := range advisedFlag.FindAllStringSubmatch(quotedCommand.ReplaceAllString(advice, ""), -1) {
		switch flag := cmd.Flag(m[1]); {
		case flag == nil:
			t.Errorf("%s: %s: there is no flag --%s", cmd.CommandPath(), advice, m[1])
		case flag.Value.Type() != "bool" && m[2] != "" && flag.Value.Set(m[2]) != nil:
			t.Errorf("%s: %s: --%s refuses %q", cmd.CommandPath(), advice, m[1], m[2])
		}
	}
	if strings.Contains(advice, "overwrite") && !strings.Contains(advice, "replace") {
		t.Errorf("%s: %s: the advice does not say what is replaced", cmd.CommandPath(), advice)
	}
}

func TestHintsNameOnlyWhatTheCommandAccepts(t *testing.T) {
	speedtest.Full(t)
	a := &cli.App{Lookup: noVariables}
	root := newRoot(a)
	commands := []*cobra.Command{root}
	for i := 0; i < len(commands); i++ {
		cmd := commands[i]
		commands = append(commands, cmd.Commands()...)
		for _, name := range cli.ForeignFlags() {
			typed := "--" + name
			if len(name) == 1 {
				typed = "-" + name
			}
			if wrongCommand(cmd, []string{typed}) == "" {
				continue
			}
			if err := cmd.ParseFlags([]string{typed}); err != nil {
				_, advice, _ := strings.Cut(a.FlagError(cmd, err).Error(), ";")
				checkAdvice(t, cmd, advice)
			}
		}
	}
	for _, name := range cli.ForeignCommands() {
		if wrongCommand(root, []string{name}) == "" {
			t.Errorf("there is a hint for %s, which is a command", name)
		}
		checkAdvice(t, root, new(cli.App).UnknownCommand(root, name).Error())
	}
}

func TestAdviceOfErrorCodesFitsTheCommand(t *testing.T) {
	// The advice of these codes is for the operator, or follows only from the flag or command that it names.
	special := []errcode.Code{errcode.Egress, errcode.RemoteInUse, errcode.NoRanges, errcode.NoLength}
	var out strings.Builder
	a := &cli.App{Lookup: noVariables, Stderr: &out}
	root := newRoot(a)
	for _, path := range []string{"get", "put", "cp", "mv", "sync", "ls", "rm", "check", "sync run", "transfer watch"} {
		a.Command, _, _ = root.Find(strings.Fields(path))
		for _, info := range errcode.Codes() {
			if !slices.Contains(special, info.Code) {
				out.Reset()
				a.ReportError(&errcode.Error{Code: info.Code})
				checkAdvice(t, a.Command, out.String())
			}
		}
	}
}

func TestFlagsOfOtherPrograms(t *testing.T) {
	t.Chdir(t.TempDir())
	t.Setenv("GODWIT_DATA_DIR", t.TempDir())
	root := newRoot(&cli.App{})
	for line, want := range map[string]string{
		"sync -n A B":                    "use --dry-run",
		"sync A B -n":                    "use --dry-run",
		"sync -n --delete A B":           "use --dry-run",
		"sync -n A B --server URL":       "use --dry-run",
		"sync -n team A B":               "requires --server",
		"sync -avz A B":                  "locally or with SFTP\n  -z: 'godwit sync' has no equivalent\n",
		"sync -avzn A B":                 "\n  -z: 'godwit sync' has no equivalent\n  -n: use --dry-run\n",
		"sync -psesame A B":              "unknown flag: -p; use --perms if both folders are local or on SFTP, otherwise omit it\n",
		"sync -a A URL":                  "Add --perms locally or with SFTP",
		"sync -l A URL":                  "kept between local folders",
		"sync --bwlimit 700 A B":         "--limit-rate 700K (",
		"sync --transfers 4 A B":         "use --host-connections",
		"cp --tpslimit 10 A B":           "use --request-rate",
		"ls --tpslimit 10 A":             "use --request-rate",
		"sync -u A B":                    "use --update",
		"sync -H A B":                    "hard links is not supported",
		"sync -x A B":                    "one file system is not supported",
		"sync -c A B":                    "use --compare checksum",
		"sync --dryrun A B --dry-run":    "--dry-run is already set",
		"sync --remove-source-files A B": "use --remove-source",
		"sync A B --failed":              "'godwit sync run NAME --failed'",
		"sync retry n":                   "'godwit sync run n --failed'",
		"serve --listen 127.0.0.1:1":     "use --api-addr",
		"sync B":                         "missing destination",
		"get -nc URL":                    "use --if-exists skip",
		"get -r -np URL":                 "this flag is not needed",
		"get -nd URL":                    "this wget flag is not supported",
		"get -nv URL":                    "use --no-progress",
		"get -n URL":                     "netrc",
		"copy -v A B":                    "'godwit cp'",
		"get -s16 URL":                   "use --connections",
		"get -s 16 URL":                  "use --connections",
		"get -k 1M URL":                  "part size",
		"get --accept csv URL":           "; with -r, use --include",
		"get --accept csv -r URL":        "; use --include",
		"get --post-data a -r URL":       "no equivalent",
		"get -u ann:pw --nonsense URL":   "--help-all",
		"put -i .ssh/id_rsa A URL":       "use --key",
		"cp -P 2222 A B":                 "sftp://USER@HOST:PORT/PATH",
		"cp -r --checksum A B":           "--compare checksum",
		"cp -P A B":                      "progress",
		"cp -o Port=2222 A B":            "use --ssh-option",
		"mv -n A B":                      "--if-exists skip",
		"rm -rf A":                       "use --yes",
		"ls --include x A":               "quoted wildcard",
		"ls A B":                         "quote the wildcard",
		"ls --summarize A":               "use --total",
		"ls --human-readable A":          "use --human",
		"check --download A B":           "use --content",
		"move A B":                       "'godwit mv'",
		"purge -v --dry-run A":           "'godwit rm -r'",
		"s3 cp --recursive A B":          `run the command without "s3"`,
		"du A":                           "--total",
		"mode":                           `"mode"; see `,
	} {
		args := strings.Fields(strings.ReplaceAll(line, "URL", "http://127.0.0.1:1/"))
		var out strings.Builder
		if code := run(t.Context(), args, nil, &out, &out); code != 2 || !strings.Contains(out.String(), want) {
			t.Errorf("%s: exit code %d and %q, want %q", line, code, out.String(), want)
		}
		cmd, _, _ := root.Find(args[:1])
		_, advice, _ := strings.Cut(out.String(), ";")
		if !strings.Contains(advice, "already set") {
			checkAdvice(t, cmd, advice)
		}
	}
}

func TestLookalikesLeaveValidCommands(t *testing.T) {
	t.Chdir(t.TempDir())
	t.Setenv("GODWIT_NAMESPACE", "team")
	for name, content := range map[string]string{"list.pem": "http://127.0.0.1:1/a\n", "key.pem": "-----BEGIN KEY-----\n"} {
		if err := os.WriteFile(name, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for line, valid := range map[string]bool{
		"-i list.pem":                 true,
		"-i http://127.0.0.1:1/a.pem": true,
		"-i key.pem URL":              false,
		"URL -s 16":                   true,
		"URL -k 4K":                   true,
		"-i list.pem -s 16":           true,
		"URL -s 16 folder/":           false,
		"-x 127.0.0.1:1 URL":          true,
		"-n team URL":                 true,
		"-n  URL":                     true, // an empty value
		"-n other URL":                false,
	} {
		a := &cli.App{Lookup: os.LookupEnv, Args: strings.Split("get "+line, " ")}
		get, _, _ := newRoot(a).Find(a.Args[:1])
		if err := get.ParseFlags(a.Args[1:]); err != nil {
			t.Fatal(err)
		}
		if err := a.CheckLookalikes(get, false); (err == nil) != valid {
			t.Errorf("get %s: %v", line, err)
		}
	}
}

func TestAdviceFitsAMove(t *testing.T) {
	for line, want := range map[string]string{
		"sync":                 "ignore-size inplace",
		"sync --remove-source": "",
		"sync --archive-dir=a": "",
		"mv":                   "",
		"mv -r":                "",
	} {
		var out strings.Builder
		a := &cli.App{Lookup: noVariables, Stderr: &out, Args: strings.Fields(line)}
		a.Command, _, _ = newRoot(a).Find(a.Args[:1])
		a.ReportError(&errcode.Error{Code: errcode.SourceChanged})
		a.ReportError(&errcode.Error{Code: errcode.UploadRename})
		var flags []string
		for _, m := range advisedFlag.FindAllStringSubmatch(out.String(), -1) {
			flags = append(flags, m[1])
		}
		if strings.Join(flags, " ") != want {
			t.Errorf("the advice for %q names the flags %q, want %q:\n%s", line, strings.Join(flags, " "), want, out.String())
		}
	}
}
