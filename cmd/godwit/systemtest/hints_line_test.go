package systemtest

import (
	"strings"
	"testing"
)

func TestOneMessageNamesAllForeignFlags(t *testing.T) {
	t.Chdir(t.TempDir())
	t.Setenv("GODWIT_DATA_DIR", t.TempDir())
	// The parts of a command line are separated by spaces, and "~" is a space within one. Each line of the message
	// must contain its part of want.
	for line, want := range map[string][]string{
		"sync -avz -e ssh A B":                             {"-a; this flag is not needed", "-z: ", "-e: SFTP is built in"},
		"sync -avze ssh --bwlimit=2M A B":                  {"-a; ", "-z: ", "-e: ", "--bwlimit: use --limit-rate 2M ("},
		"sync -n -az A B":                                  {"use --dry-run", "-a: ", "-z: "},
		"sync -a -n -H A B":                                {"-a; ", "-n: use --dry-run", "-H: "},
		"ls -lh A":                                         {"-l; ", "-h: use --human"},
		"sync -a -u ann:sesame -H X:sesame A B":            {"-a; "},
		"sync --exclude -z -a A B -- -t":                   {"-a; "},
		"put --retry 2 --max-time 9 A URL":                 {"use --retries 2", "--max-time: use --timeout 9"},
		"get --retry many URL":                             {"use --retries 5"},
		"get -nc -t3 -U My~Agent --wait 1 URL":             {"use --retries 3,", "-nc: use --if-exists skip", "--header 'User-Agent: My Agent'", "--wait: see "},
		"get -r --accept .csv --reject a,b URL":            {"--include '*.csv'", "--exclude PATTERN"},
		"get -m URL":                                       {"--max-time 10m"},
		"get --output-document it's --dir=a;b URL":         {`--out 'it'\''s'`, "--directory-prefix 'a;b'"},
		"cp --profile dev --acl private --region eu A B":   {"AWS_PROFILE=dev", "'x-amz-acl: private'", "AWS_REGION=eu"},
		"get --http-user ann --http-password --sesame URL": {"--user ann:PASSWORD", "--user USER:PASSWORD"},
		"get --http-user ann:sesame --post-data sesame":    {"--user USER:PASSWORD", "--data-raw TEXT"},
		"get --all-proxy http://a:sesame@b -dsesame URL":   {"--proxy URL", "-d: "},
		"get --referer http://a/?sesame -e robots=off URL": {"'Referer: URL'", "'Referer: URL'"},
	} {
		args := strings.Fields(strings.ReplaceAll(line, "URL", "http://127.0.0.1:1/"))
		for i := range args {
			args[i] = strings.ReplaceAll(args[i], "~", " ")
		}
		var out strings.Builder
		code := run(t.Context(), args, nil, &out, &out)
		got := strings.Split(strings.TrimSpace(out.String()), "\n")
		if code != 2 || len(got) != len(want) || strings.Contains(out.String(), "sesame") {
			t.Errorf("%s: exit code %d, want %d lines and no password:\n%s", line, code, len(want), &out)
			continue
		}
		for i := range want {
			if !strings.Contains(got[i], want[i]) {
				t.Errorf("%s: %q lacks %q", line, got[i], want[i])
			}
		}
	}
}
